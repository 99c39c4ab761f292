"""Runs scripts as a user would, with `lull.map` connected straight to a donor's engine."""

import contextlib
import io
import json
import os
import pathlib
import subprocess
import sys
import textwrap
import types

import pytest
from open_gateway import OpenGateway

import lull
from lull._calls.open_job import job_registry
from lull._typed_json import dump_fields, load_typed

HERE = pathlib.Path(__file__).parent
# No test may download from the internet.
os.environ["PYTHON_MIRROR"] = "off"


@contextlib.contextmanager
def node(program):
    """Yields a function that sends it a request, and returns the response."""
    command = ["node", "--import", "tsx", program]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    with subprocess.Popen(command, cwd=HERE.parents[2], **pipes) as process:

        def request(**fields):
            process.stdin.write(dump_fields(fields) + b"\n")
            process.stdin.flush()
            return json.loads(process.stdout.readline())

        yield request


@pytest.fixture(scope="session")
def pyodide():
    """The engine that browsers run, in Node."""
    with node("worker/engines/testing/stdio-donor.ts") as request:
        yield request


@pytest.fixture(scope="session")
def gateway_process():
    with node("web/terminal/testing/stdio-gateway.ts") as request:
        yield request


def desktop(**job):
    """The same worker package in CPython, since Pyodide's NumPy and pandas need a download."""
    command = [os.environ.get("DONOR_PYTHON", sys.executable), "-B", HERE / "desktop_donor.py"]
    env = {**os.environ, "PYTHONPATH": str(HERE.parent)}
    return json.loads(subprocess.check_output(command, input=dump_fields(job), env=env))


class Network:
    """Stands in for the gateway, and deals the items out to `workers` fresh interpreters."""

    def __init__(self, donor):
        self.donor, self.workers, self.jobs = donor, 1, []
        self.site_packages = set()

    def has(self, feature):
        return feature == "encodedValues"

    def is_private(self):
        return True

    def put(self, data, name):
        return {"name": name, "data": data}

    def request(self, method, path, body=None):
        if path.startswith("/python-packages/"):
            return path.rpartition("/")[2] in self.site_packages
        if method == "GET":
            return {"state": "running", "others": 1, "reason": ""}
        self.jobs.append(load_typed(body))
        return {"id": len(self.jobs) - 1}

    def open(self, method, path):
        number = int(path.split("/")[2])
        spec = self.jobs[number]
        inputs = spec["inputs"]
        items = list(enumerate(range(*inputs["range"]) if "range" in inputs else inputs))
        semantics = {"version": 3, "seed": f"{int(spec.get('seed', 1000 + number)):08x}" * 8}
        semantics["seeded"] = "seed" in spec
        files = [("data", path, file) for path, file in spec["shared"].items()]
        files += [("package", wheel["name"], wheel) for wheel in spec.get("packages", ())]
        shared = [{"role": role, "path": path, "content": it["data"]} for role, path, it in files]
        job = dict(code=spec["code"], args=spec.get("args"), shared=shared, semantics=semantics)
        parts = [self.donor(**job, items=items[i :: self.workers]) for i in range(self.workers)]
        results = sorted(sum(parts, []), key=lambda result: result["index"])
        return io.BytesIO("".join(json.dumps(result) + "\n" for result in results).encode())


@pytest.fixture
def network(pyodide, monkeypatch):
    network = Network(pyodide)
    monkeypatch.setattr(lull._submit, "current_gateway", lambda: network)
    return network


@pytest.fixture
def scientific(network):
    network.donor = desktop
    return network


@pytest.fixture
def script(tmp_path, monkeypatch):
    """Runs source as __main__, beside other files, and returns the module."""
    monkeypatch.syspath_prepend(tmp_path)
    monkeypatch.chdir(tmp_path)

    def run(source, files=()):
        for name, text in {**dict(files), "main.py": source}.items():
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_text(textwrap.dedent(text), encoding="utf-8")
        main = types.ModuleType("__main__")
        monkeypatch.setitem(sys.modules, "__main__", main)
        exec(compile(textwrap.dedent(source), str(tmp_path / "main.py"), "exec"), vars(main))
        return main

    before = set(sys.modules)
    yield run
    for name in set(sys.modules) - before:
        if list(tmp_path.glob(f"{name.partition('.')[0]}*")):
            del sys.modules[name]


@pytest.fixture
def open_gateway(gateway_process, pyodide, monkeypatch):
    with OpenGateway(gateway_process, pyodide) as gateway:
        monkeypatch.setenv("LULL_GATEWAY", gateway.url)
        monkeypatch.setenv("PYTHONPATH", str(HERE.parent))
        monkeypatch.delenv("LULL_URL", raising=False)
        monkeypatch.setattr(lull._gateway, "_gateways", {})
        yield gateway
        # Idle jobs must not outlive their gateway.
        job_registry._end_all()
        job_registry.clear()


@pytest.fixture
def manual(open_gateway):
    open_gateway.donor = None
    return open_gateway
