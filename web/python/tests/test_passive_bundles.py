"""A worker bundles its own code and state for donors, and is left as it was."""

import base64
import json
import os
import pathlib
import subprocess
import sys
import textwrap

import pytest

from lull._transport.typed_json import load_typed

HERE = pathlib.Path(__file__).parent
STATEFUL = """
    import collections, dataclasses, enum, functools, multiprocessing, sys
    from passive_bundling import job_for, natively_loaded

    Point = collections.namedtuple("Point", "x y")
    Mode = enum.Enum("Mode", "FAST SLOW")
    @dataclasses.dataclass
    class Model:
        weights: list = dataclasses.field(default_factory=list)
        scale = 1
        @property
        def total(self): return sum(self.weights) * self.scale
    double, triple = lambda n: 2 * n, lambda n: 3 * n

    def initialize(offset):
        global model, shift, square
        model, Model.scale = Model([1, 2]), 10
        def shift(n): return n + offset
        square = functools.partial(lambda n, power: n**power, power=2)
    def work(n):
        numbers = model.total, shift(n), square(n), double(n), triple(n)
        return repr([numbers, Point(1, 2), Mode.FAST.name, Model(), isinstance(model, Model)])
    def report(): return job_for(work, 3)
    def everything(): return initialize, work

    if __name__ == "__main__":
        if sys.argv[1] == "loky":
            from joblib.externals.loky import get_reusable_executor
            print(get_reusable_executor(1).submit(lambda: initialize(5) or report()).result())
        elif sys.argv[1] == "loader":
            initialize, work = natively_loaded(everything)()
            initialize(5)
            print(job_for(work, 3))
        else:
            with multiprocessing.get_context(sys.argv[1]).Pool(1, initialize, [5]) as pool:
                print(pool.apply(report))
"""
HOOKS = """
    import copyreg, itertools, sys, threading
    from passive_bundling import job_for

    sys.hooks_run = []
    def hook(name):
        def run(*_):
            getattr(sys, "hooks_run", []).append(name)
            if name in ("__iter__", "items"): return iter(())
            raise AttributeError(name)
        return run
    def hooked(base, name, *content, wrap=lambda one: one):
        value = type("Hooked", (base,), {name: wrap(hook(name))})(*content)
        object.__setattr__(value, "tag", name)
        return value
    names = "__getstate__ __setstate__ __reduce__ __reduce_ex__ __getattr__ __getattribute__"
    values = [hooked(object, name) for name in [*names.split(), "__next__", "__fspath__"]]
    values.append(hooked(object, "size", wrap=property))
    values += [hooked(dict, "items", {1: 2}), hooked(list, "__iter__", [3])]
    values += [hooked(tuple, "__getnewargs__", [4]), hooked(object, "registered")]
    copyreg.pickle(type(values[-1]), hook("registered"))
    first, lazy, unused = values[0], values[5], [iter([1]), threading.Lock()]
    unused.append(hooked(object, "__class__", wrap=property))

    class Work:
        __getattr__, default = hook("__getattr__"), lazy
        def __call__(self, given):
            tags = [object.__getattribute__(one, "tag") for one in [*values, *given]]
            are_shared = first is values[0], lazy is self.default
            return repr([tags, values[-4:-1], are_shared, len(unused)])
    print(job_for(Work(), values))
    assert next(unused[0]) == 1
"""


@pytest.fixture
def job_of(tmp_path):
    def run(source, *arguments, python=sys.executable, files=()):
        for name, text in {**dict(files), "main.py": source}.items():
            (tmp_path / name).parent.mkdir(exist_ok=True)
            (tmp_path / name).write_text(textwrap.dedent(text))
        env = {**os.environ, "PYTHONPATH": os.pathsep.join(map(str, [HERE, HERE.parent]))}
        command = [python, "-B", "main.py", *arguments]
        return json.loads(subprocess.check_output(command, cwd=tmp_path, env=env, timeout=120))

    return run


def on_donor(pyodide, job):
    item = {"lull:python": base64.b64decode(job["item"])}
    semantics = {"version": 5, "seed": "0" * 64, "seeded": False}
    [line] = pyodide(code=job["code"], args=None, shared=[], semantics=semantics, items=[(0, item)])
    return load_typed(json.dumps(line))


@pytest.mark.parametrize(
    ("process", "python"),
    [
        *((process, sys.executable) for process in ("fork", "spawn", "loky", "loader")),
        *((process, os.environ.get("OLDEST_PYTHON")) for process in ("spawn", "loader")),
    ],
)
def test_donors_get_what_an_initializer_has_made(pyodide, job_of, process, python):
    job = job_of(STATEFUL, process, python=python or sys.executable)
    assert "(30, 8, 9, 6, 9)" in job["expected"] and not job["obstacle"]
    assert on_donor(pyodide, job).get("value") == job["expected"]


@pytest.mark.parametrize("python", [sys.executable, os.environ.get("OLDEST_PYTHON")])
def test_no_method_of_the_users_classes_runs(pyodide, job_of, python):
    job = job_of(HOOKS, python=python or sys.executable)
    assert job["hooks"] == []
    assert on_donor(pyodide, job).get("value") == job["expected"]


@pytest.mark.parametrize("statement", ["import late", "from package import late"])
def test_a_module_that_is_not_loaded_stays_so_and_fails_its_call(pyodide, job_of, statement):
    source = f"""
        import package
        from passive_bundling import job_for
        def work():
            try: {statement}
            except ImportError: return "fallback"
        def never():
            import mailbox, yaml
            yaml.nodes.limit = 1
        print(job_for(lambda: work() if never else None))
    """
    job = job_of(source, files=dict.fromkeys(["late.py", "package/late.py"], ""))
    assert {"late", "package.late", "mailbox", "yaml"}.isdisjoint(job["imported"])
    assert "import yaml" in job["code"] and "import late" not in job["code"].partition("load(")[0]
    assert "late is installed on your machine" in on_donor(pyodide, job)["error"]["message"]


def initialized(job_of, setting, expression):
    return job_of(f"""
        import decimal, logging, multiprocessing, os
        from passive_bundling import job_for
        def initialize():
            global np
            {setting}
        def read(): return repr({expression})
        def report(): return job_for(lambda: read())
        if __name__ == "__main__":
            with multiprocessing.get_context("spawn").Pool(1, initialize) as pool:
                print(pool.apply(report))
    """)


@pytest.mark.parametrize(
    ("setting", "expression", "message"),
    [
        ("os.environ['ALPHA'] = '5'", "os.environ.get('ALPHA')", "environment variable ALPHA"),
        ("logging.basicConfig(filename='log', filemode='w')", "logging.error(1)", "FileHandler"),
    ],
)
def test_a_call_that_needs_unsent_state_fails(pyodide, job_of, setting, expression, message):
    job = initialized(job_of, setting, expression)
    assert message in on_donor(pyodide, job)["error"]["message"]


def test_settings_travel_or_keep_calls_from_donors(pyodide, job_of):
    job = initialized(job_of, "decimal.getcontext().prec = 3", "decimal.Decimal(1) / 3")
    assert on_donor(pyodide, job).get("value") == job["expected"] == "Decimal('0.333')"
    jobs = [
        initialized(job_of, f"import numpy as np\n            np.{call}", "np.pi")
        for call in (
            "seterr(all='ignore')",
            "seterr(all='raise')",
            "set_printoptions(formatter={})",
        )
    ]
    assert [bool(job["obstacle"]) for job in jobs] == [False, True, True]
