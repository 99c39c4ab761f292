"""The digests of a call's state show each change, and nothing that is harmless."""

import subprocess
import sys
import textwrap
import types

import pytest

from lull._traces.state import StateReader, changed_name

IMPORTS = """
import collections, dataclasses, decimal, enum, functools, itertools, logging, os, pathlib, random
import re, sys, threading, typing, warnings
import numpy as np
"""


@pytest.fixture
def load(monkeypatch):
    def load(setup, body):
        module = types.ModuleType("model")
        module.__file__ = "/project/model.py"
        monkeypatch.setitem(sys.modules, "model", module)
        exec(f"{IMPORTS}{textwrap.dedent(setup)}\ndef call():\n    {body}", vars(module))
        return module

    return load


def change_by(function, arguments=()):
    before = StateReader().read(function, arguments)
    function(*arguments)
    after = StateReader().read(function, arguments)
    return changed_name(before.variables, after.variables) or changed_name(
        before.settings, after.settings
    )


CHANGES = [
    ("rows = []", "rows.append(1)", "model.rows"),
    ("", "global late; late = None", "model.late"),
    ("", "globals()['late'] = 1", "model.late"),
    ("gone = 1", "global gone; del gone", "model.gone"),
    ("totals = np.zeros(100_000)", "np.add.at(totals, [99_999], 1)", "model.totals"),
    ("grid = np.zeros((9, 9))[::2, ::2]", "grid[4, 4] = 1", "model.grid"),
    ("cells = np.array([[], None], object)", "cells[0].append(1)", "model.cells"),
    ("class A: count = 0", "A.count += 1", "model.A.count"),
    ("class A: pass", "A.count = 1", "model.A.count"),
    ("class A: __slots__ = ['x']\na = A()", "a.x = 1", "model.a"),
    ("class A(dict): pass\na = A()", "a[1] = 1", "model.a"),
    ("def f(seen=[]): seen.append(1)", "f()", "model.f()"),
    ("import colorsys", "colorsys.calls = 1", "colorsys.calls"),
    ("import colorsys\ncolorsys.count = 0", "colorsys.count += 1", "colorsys.count"),
    ("def f(): pass", "f.calls = 1", "model.f()"),
    ("ids = itertools.count()", "next(ids)", "model.ids"),
    ("ids = (n for n in range(9))", "next(ids)", "model.ids"),
    ("order = collections.OrderedDict(a=1, b=2)", "order.move_to_end('a')", "model.order"),
    ("local = threading.local()", "local.x = 1", "model.local"),
    ("lock = threading.Lock()", "lock.acquire()", "model.lock"),
    ("A, B = object(), object()\nmode = A", "global mode; mode = B if mode is A else A", "model"),
    ("rng = random.Random(1)", "rng.random()", "the random generator in model.rng"),
    ("kit = [np.random.default_rng(1)]", "kit[0].random()", "the random generator in model.kit"),
    ("rng = np.random.default_rng(1)", "rng.spawn(1)", "the random generator in model.rng"),
    ("rng = np.random.RandomState(1)", "rng.rand()", "the random generator in model.rng"),
    *(
        (f"@functools.{cache}\ndef f(n): return []\nf(1)", "f(1).append(1)", "a cached result of f")
        for cache in ("cache", "lru_cache(4)")
    ),
    (
        "class A:\n    @functools.cached_property\n    def rows(self): return []\na = A(); a.rows",
        "a.rows.append(1)",
        "the cached rows",
    ),
    ("import pandas as pd\ndf = pd.DataFrame({'a': [1, 2]})", "df.loc[1, 'a'] = 5", "model.df"),
    ("import pandas as pd\ndf = pd.DataFrame()", "df.source = 'a'", "model.df"),
    ("", "os.environ['PYTEST_CURRENT_TEST'] = 'other'", "os.environ"),
    ("", "warnings.simplefilter('error', FutureWarning)", "the filters of warnings"),
]

HARMLESS = [
    ("", "random.random(), np.random.rand(), warnings.warn('x'), decimal.Decimal(1) / 3"),
    ("from random import random as draw\nfrom numpy.random import rand", "draw(), rand()"),
    ("@functools.cache\ndef f(n): return [n]\nf(0)", "f(1)"),
    ("@functools.lru_cache(1)\ndef f(n): return [n]\nf(0)", "f(1)"),
    ("class A:\n    @functools.cached_property\n    def x(self): return [self]\na = A()", "a.x"),
    ("@functools.singledispatch\ndef f(x): pass", "f(1)"),
    ("lock, log = threading.RLock(), logging.getLogger('a')", "with lock: log.debug('x')"),
    ("path, word = pathlib.Path('a/b'), re.compile('a')", "hash(path), word.match(str(path))"),
    ("class F(enum.Flag): A = 1; B = 2", "F.A | F.B, ~F.A"),
    ("@dataclasses.dataclass\nclass A: x: typing.Optional[list[int]] = None", "repr(A())"),
    ("class A(typing.NamedTuple): x: int\na = A(1)", "a._replace(x=2)"),
    ("f = np.vectorize(lambda x: x, otypes=[float])", "f([1, 2])"),
    ("a = np.ma.array([1, 2], mask=[0, 1]); t = np.array(['2020'], 'M8[D]')", "a.filled(), t"),
    ("deep = []\nfor _ in range(20_000): deep = [deep]\ndeep.append(deep)", "deep"),
    ("wide = ()\nfor _ in range(200): wide = wide, wide", "wide"),
    (
        """
        import pandas as pd
        df = pd.DataFrame({"a": [1, 2], "s": ["x", "y"], "t": pd.date_range("2020", periods=2)})
        df["b"], df["c"] = [3, 4], df.s.astype("category")
        by = df.set_index(["a", "s"]); column = df.set_index("t").b
        """,
        "df.a, df.values, df.groupby('s').b.sum(), df.take([0]), by.loc[1], column['2020'], df.T",
    ),
    (
        """
        from scipy import interpolate, sparse, spatial, special, stats
        m, tree, law = sparse.eye(3).tocsr(), spatial.KDTree(np.eye(3)), stats.norm(1)
        curve, erf = interpolate.CubicSpline([0, 1, 2], [0, 1, 0]), special.erf
        """,
        "m @ m, m.has_sorted_indices, tree.query([0, 0, 1]), law.rvs(), curve(1), erf(1)",
    ),
    (
        """
        from sklearn.ensemble import RandomForestClassifier
        forest = RandomForestClassifier(2).fit(np.eye(2), [0, 1])
        from sklearn.neighbors import KDTree
        tree = KDTree(np.eye(2))
        """,
        "forest.predict(np.eye(2)), tree.query(np.eye(2))",
    ),
]


@pytest.mark.parametrize(("setup", "body", "name"), CHANGES)
def test_a_change_is_named(load, setup, body, name):
    assert name in change_by(load(setup, body).call)


@pytest.mark.filterwarnings("ignore:x")
@pytest.mark.parametrize(("setup", "body"), HARMLESS)
def test_caches_and_reads_are_no_change(load, setup, body):
    assert change_by(load(setup, body).call) == ""


def test_the_function_and_its_arguments_have_digests_of_their_own(load):
    module = load("import functools\ndef add(a, b): a.append(b)", "pass")
    function, shared = module.functools.partial(module.add, []), []
    reader = StateReader()
    before = reader.read(function, ([shared],))
    function(1)
    shared.append(1)
    after = reader.read(function, ([shared],))
    assert before.function != after.function and before.arguments != after.arguments
    assert id(shared) in before.argument_ids and before.definitions == [module.add]


def test_arguments_share_only_what_can_change(load):
    module = load("class Row(dict): pass", "pass")
    rows = [(module.Row(a=[module.np.float32(n)]), {n}, sum, module.Row, {}) for n in range(2)]
    first, second = (StateReader().read(None, [row]).argument_ids for row in rows)
    assert not first & second and {id(rows[0][0]["a"]), id(rows[0][1])} <= first


def test_digests_are_kept_until_they_are_forgotten_and_ignored_objects_have_none(load):
    module = load("rows, rng = [], random.Random()", "rows.append(rng.random())")
    reader = StateReader({id(module.rng)})
    before = reader.read(module.call, ()).variables
    module.call()
    assert reader.read(module.call, ()).variables == before
    reader.forget()
    after = reader.read(module.call, ()).variables
    assert [name for name in before if before[name] != after[name]] == ["model.rows"]


def test_none_of_the_users_code_runs(load):
    hooks = "__getstate__ __reduce__ __reduce_ex__ __getattribute__ __eq__ __iter__ __len__"
    setup = f"""
        ran = []
        def hook(*_): ran.append(1)
        bases = object, list, dict, random.Random, ValueError, collections.deque
        classes = [type("A", (base,), dict.fromkeys({hooks.split()}, hook)) for base in bases]
        values = [cls.__new__(cls) for cls in classes]
        ran.clear()
        """
    module = load(setup, "values")
    StateReader().read(module.call, ())
    assert module.ran == []


def test_a_script_and_its_spawned_worker_have_the_same_state(tmp_path):
    script = f"""{IMPORTS}
import multiprocessing
sys.path.append({sys.modules["lull"].__path__[0]!r} + "/..")
from lull._traces.state import StateReader, changed_name
class Color(enum.Enum): RED = "red"; BLUE = "blue"
@dataclasses.dataclass(frozen=True)
class Point: name: str
WORDS, MISSING = {{*"abcdef", Point("a"), Point("b"), *Color}}, object()
def call(word): return word in WORDS or word in {{"x", "y", "z"}} or MISSING
def read(_=None):
    state = StateReader().read(call, (Point("c"),))
    return state.variables, state.function, state.arguments, len(state.definitions)
if __name__ == "__main__":
    with multiprocessing.get_context("spawn").Pool(1) as pool:
        assert pool.apply(read) == read()
"""
    (tmp_path / "script.py").write_text(script)
    subprocess.run([sys.executable, "-B", "script.py"], cwd=tmp_path, check=True)
