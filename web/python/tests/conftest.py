"""Runs scripts as a user would, with `lull.map` connected straight to a donor's engine."""

import contextlib
import functools
import importlib.metadata
import itertools
import json
import os
import pathlib
import subprocess
import sys
import textwrap
import types

import pytest
from open_gateway import OpenGateway
from stub_gateway import StubGateway

import lull
from lull._checking import sample_check
from lull._jobs.open_job import job_registry
from lull._shipping.local_packages import LocalPackage
from lull._traces.file_watch import _writable_descriptors
from lull._transport.runtimes import _DENO_FLAGS
from lull._transport.typed_json import dump_fields

pytest_plugins = ["step_records"]

HERE = pathlib.Path(__file__).parent
SCIENTIFIC_PACKAGES = {"numpy", "pandas", "scipy", "scikit_learn", "matplotlib"}
# No test may download from the internet.
os.environ.update(PYTHON_MIRROR="off", REGISTRY_NPM="off", REGISTRY_PYPI="off", PIP_NO_INDEX="1")


@pytest.fixture(autouse=True)
def no_pip_for_the_environments_packages(monkeypatch):
    """Without an index, pip would fail anew for every job that mentions NumPy."""
    wheel = LocalPackage.wheel

    def unless_in_environment(package, *lacking):
        is_in_environment = package._distribution.locate_file("").is_relative_to(sys.prefix)
        return None if is_in_environment and not package.is_portable else wheel(package, *lacking)

    monkeypatch.setattr(LocalPackage, "wheel", unless_in_environment)


@pytest.fixture(autouse=True)
def no_reports_of_earlier_tests(monkeypatch):
    monkeypatch.setattr(lull._transport.sole_copies, "_uncollected", {})
    # As in a script that has shown all of its links.
    monkeypatch.setattr(lull._progress.job_links, "_numbers", itertools.count(100))


@pytest.fixture(autouse=True)
def no_trace_from_the_runners_log(monkeypatch):
    """If the tests' output is redirected, all of pytest's processes write to that file."""
    runners = _writable_descriptors()
    monkeypatch.setattr(
        "lull._traces.file_watch._writable_descriptors",
        lambda: {k: v for k, v in _writable_descriptors().items() if k not in runners},
    )


@pytest.fixture(autouse=True)
def forget_checks():
    sample_check._check_histories.clear()


@contextlib.contextmanager
def node(program, deno=None):
    """Yields a function that sends it a request, and returns the response."""
    command = [deno, "run", *_DENO_FLAGS, program] if deno else ["node", "--import", "tsx", program]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
    # Except for the donor's wheels, if they are not cached yet.
    env = {name: value for name, value in os.environ.items() if name != "PIP_NO_INDEX"}
    with subprocess.Popen(command, cwd=HERE.parents[2], env=env, **pipes) as process:

        def request(**fields):
            process.stdin.write(dump_fields(fields) + b"\n")
            process.stdin.flush()
            return json.loads(process.stdout.readline())

        yield request
        # It would not see the end of its input while an idle forked worker has the pipe too.
        process.terminate()


@pytest.fixture(scope="session")
def pyodide():
    """The engine that browsers run, in Node."""
    with node("worker/engines/testing/stdio-donor.ts") as request:
        yield request


@pytest.fixture(scope="session")
def gateway_process():
    with node("web/terminal/testing/stdio-gateway.ts", os.environ.get("GATEWAY_DENO")) as request:
        yield request


@pytest.fixture(scope="session")
def with_wheels(pyodide):
    """The same, with the real NumPy, pandas, SciPy, scikit-learn and Matplotlib."""
    return functools.partial(pyodide, withWheels=True)


def use_gateway(monkeypatch, url):
    monkeypatch.setenv("LULL_GATEWAY", url)
    monkeypatch.delenv("LULL_URL", raising=False)
    monkeypatch.setattr(lull._transport.gateway, "_gateways", {})


@pytest.fixture
def network(pyodide, monkeypatch):
    stub = StubGateway(pyodide)
    use_gateway(monkeypatch, "stub")
    monkeypatch.setattr(lull._transport.gateway, "_send", stub.send)
    return stub


@pytest.fixture
def scientific(network, with_wheels):
    network.donor = with_wheels
    for name in SCIENTIFIC_PACKAGES:
        network.add_site_package(name, importlib.metadata.version(name))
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
def install(tmp_path, monkeypatch):
    """Puts a distribution into a site-packages folder, as pip does; or as Debian does."""
    folder = tmp_path / "site-packages"
    folder.mkdir()
    monkeypatch.syspath_prepend(folder)

    def install(name, files, requires=(), record=True, from_index=False, version="1.0", python=""):
        info = f"{name}-{version}.dist-info"
        metadata = [f"Name: {name}", f"Version: {version}", f"Requires-Python: {python}"]
        metadata += [f"Requires-Dist: {requirement}" for requirement in requires]
        files = {**files, f"{info}/METADATA": "\n".join(metadata), f"{info}/direct_url.json": "{}"}
        if from_index:
            del files[f"{info}/direct_url.json"]
        if record:
            files[f"{info}/RECORD"] = "".join(f"{path},,\n" for path in [*files, "../../bin/tool"])
        for path, text in files.items():
            (folder / path).parent.mkdir(exist_ok=True, parents=True)
            (folder / path).write_text(textwrap.dedent(text))

    return install


@pytest.fixture
def open_gateway(gateway_process, pyodide, monkeypatch):
    with OpenGateway(gateway_process, pyodide) as gateway:
        use_gateway(monkeypatch, gateway.url)
        monkeypatch.setenv("PYTHONPATH", str(HERE.parent))
        yield gateway
        # Idle jobs must not outlive their gateway.
        job_registry._end_all()
        job_registry.clear()


@pytest.fixture
def scientific_gateway(open_gateway, with_wheels):
    open_gateway.donor = with_wheels
    for name in SCIENTIFIC_PACKAGES:
        open_gateway.call("addSitePackage", name)
    return open_gateway


@pytest.fixture
def manual(open_gateway):
    open_gateway.donor = None
    return open_gateway


@pytest.fixture
def start(tmp_path):
    def start(source, *flags):
        (tmp_path / "main.py").write_text(textwrap.dedent(source))
        env = {**os.environ, "PYTHONPATH": str(pathlib.Path(__file__).parents[1])}
        pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
        command = [sys.executable, *flags, "main.py", "--seed"]
        return subprocess.Popen(command, cwd=tmp_path, env=env, **pipes)

    return start


@pytest.fixture(autouse=True)
def without_other_test_modules(request, monkeypatch):
    """A local pool hashes the user's modules, and every collected test file counts as one."""
    used = {getattr(value, "__module__", None) for value in vars(request.module).values()}
    for name in list(sys.modules):
        if name.startswith("test_") and name not in used:
            monkeypatch.delitem(sys.modules, name)
