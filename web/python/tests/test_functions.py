"""`lull.map(fn, items)` runs the function object that it was given, or says why it cannot."""

import argparse
import ast
import asyncio
import base64
import functools
import gc
import linecache
import pathlib
import random
import re
import sys
import threading
import types

import pytest
from compare import assert_like_loop

import lull
from lull._shipping.source import find_definition

CASES = {
    "a helper called run": """
        def run(x): return 1 / x
        def fn(x):
            try: return run(x)
            except Exception: return None
        items = [2, 0]
    """,
    "mutual recursion, submodules and multi-line strings": r'''
        import os.path, statistics as st, xml.dom.minidom
        from math import sqrt
        def outer():
            def even(n): return n == 0 or odd(n - 1)
            def odd(n): return n != 0 and even(n - 1)
            def fn(x, more=1):
                text = """é\\
          b"""
                tag = xml.dom.minidom.parseString("<a/>").firstChild.tagName
                return even(x), text, st.mean([1, x]), sqrt(x), os.path.basename("a/b"), tag, more
            return fn
        fn = outer()
    ''',
    "a partial of a built-in": "import functools\nfn = functools.partial(pow, exp=70)",
    "a decorator that supplies an argument": """
        import functools
        def scaled(f): return functools.wraps(f)(lambda *a: f(*a, 10))
        @scaled
        def fn(x, scale): return x * scale
    """,
    "dataclasses": """
        import sys
        from dataclasses import *
        from typing import ClassVar, Optional
        @dataclass(order=True)
        class A:
            x: float
            scale: InitVar[int] = 2
            tags: list[str] = field(default_factory=lambda: ["t"], repr=False)
            count: ClassVar[int] = 4
            def __post_init__(self, scale): self.x *= scale
        @dataclass
        class B(A):
            parent: Optional["A"] = None
        @dataclass(frozen=True, **({"slots": True} if sys.version_info >= (3, 10) else {}))
        class Key:
            n: int = 0
            def weight(self): return WEIGHTS[self]
        WEIGHTS = {Key(1): 5, Key(): 6}
        def fn(b):
            return b, B(1.0, 3), asdict(b), repr(b), A(1) < A(2), b.count, Key(), Key(1).weight(), [
                f.type is float for f in fields(b)]
        items = [B(1.5, parent=A(2))]
    """,
    "named tuples and typed dicts": """
        from typing import NamedTuple, TypedDict
        from urllib.parse import urlsplit
        class P(NamedTuple):
            x: int
            y: float = 2.0
            def norm(self): return self.x + self.y
        class Q(P):
            def norm(self): return -super().norm()
        class Row(TypedDict):
            a: int
        def fn(p): return p._replace(x=9), p.norm(), P(1), repr(p), Row(a=1), urlsplit("//a/b")
        items = [P(1), Q(2, 3.0)]
    """,
    "enums": """
        from enum import *
        class Planet(Enum):
            EARTH = (6, 2)
            HOME = (6, 2)
            MARS = (1, 4)
            def __init__(self, mass, radius): self.mass, self.radius = mass, radius
            @property
            def ratio(self): return self.mass / self.radius
            @classmethod
            def _missing_(cls, value): return cls.MARS
        class Mode(str, Enum): FAST = "f"
        class Bits(Flag): A = auto(); B = auto()
        BOTH = Bits.A | Bits.B
        def fn(p): return p, p is Planet.HOME, p.ratio, Planet(0), Mode("f") + "x", BOTH, ~Bits.A
        items = list(Planet)
    """,
    "descriptors, slots, generics and abstract classes": """
        import abc, functools, typing
        T = typing.TypeVar("T")
        class Sized(typing.Protocol):
            def size(self): ...
        class Shape(abc.ABC, typing.Generic[T]):
            @abc.abstractmethod
            def size(self): ...
            @functools.cached_property
            def double(self): return 2 * self.size()
        @functools.total_ordering
        class Square(Shape[int], Sized):
            __slots__ = ("__side",)
            class Unit: name = "m"
            def __init__(self, side): self.__side = side
            def size(self): return self.__side**2
            def __lt__(self, other): return self.size() < other.size()
            def __repr__(self): return f"{self.__side} {self.Unit.name}"
            unit = staticmethod(lambda: Square(1))
        def fn(s): return s, s.double, s > s.unit(), Shape.__abstractmethods__, isinstance(s, Shape)
        items = [Square(3)]
    """,
    "registries filled by class creation": """
        NAMES = []
        class Meta(type):
            def __init__(cls, name, *rest, **options): NAMES.append(name)
        class Base(metaclass=Meta):
            registry = []
            def __init_subclass__(cls, key): cls.registry.append((key, cls))
        class A(Base, key="a"): pass
        class B(Base, key="b"): pass
        class Other: pass
        class Hidden(Other): pass
        def fn(x): return B.registry, NAMES, len(Base.__subclasses__()), Other.__subclasses__()
    """,
    "instances as keys of a global that their methods use": """
        class Node:
            def __init__(self, n): self.n = n
            def cost(self): return COSTS[self]
            def __hash__(self): return hash(self.key())
            def __eq__(self, other): return self.key() == other.key()
            def key(self): return self.n
        COSTS = {Node(2): "two", Node(3): "three"}
        def fn(x): return Node(x).cost()
    """,
    "identity shared by the items and the function": """
        class City: pass
        MISSING, bern, basel = object(), City(), City()
        SIZES = {bern: 1, basel: 2}
        def fn(x): return SIZES.get(x, MISSING), x is MISSING
        items = [basel, MISSING, City()]
    """,
    "functions, classes and library objects as items": """
        import argparse, functools, math, operator, re
        class Twice(int): pass
        def fn(pair): return pair[0](pair[1])
        items = [(math.sqrt, 4), (lambda x: -x, 1), (Twice, 2), (re.compile("a+").findall, "baa"),
                 (functools.partial(fn), (str, 2.0)), (vars, argparse.Namespace(a=Twice(1))),
                 (operator.itemgetter(1), "ab"), (list, {1: 2}.items())]
    """,
    "standard decorators": """
        import contextlib, functools, logging
        log = logging.getLogger("mine")
        @functools.singledispatch
        def size(x): return 1
        @size.register
        def _(x: list): return sum(size(y) for y in x)
        @contextlib.contextmanager
        def scope(): yield 5
        def fn(x):
            with scope() as n: return size([x, [x, x]]) * n, log.name
    """,
    "exceptions and subclasses of containers": """
        import collections
        class Failed(ValueError):
            def __init__(self, a, b): super().__init__(f"{a}/{b}"); self.a = a
        class Config(dict): __getattr__ = dict.__getitem__
        class Tally(collections.Counter): pass
        def fn(x): return Failed(x, 2), KeyError(x), OSError("gone"), Config(a=x), Tally("aab")
    """,
    "objects whose __dict__ has another name": """
        class Params(dict):
            def __init__(self, **given): super().__init__(given); self.__dict__ = self
        class Borg:
            state = {}
            def __init__(self): self.__dict__ = self.state
        DEFAULTS, borg = Params(beta=1), Borg()
        def fn(p):
            p["beta"], DEFAULTS["gamma"], Borg().last = 7, 8, 9
            seen = p.beta, DEFAULTS.gamma, borg.last
            del p["beta"], DEFAULTS["gamma"], borg.last
            return seen
        items = [Params(alpha=1), Params()]
    """,
    "virtual subclasses": """
        import abc, collections.abc, numbers
        class Scalar(abc.ABC): pass
        Scalar.register(int)
        @Scalar.register
        @numbers.Real.register
        @collections.abc.Sequence.register
        class Mine: pass
        BASES = Scalar, numbers.Number, collections.abc.Sized
        def fn(x): return [isinstance(x, c) for c in BASES]
        items = [1, 2.0, Mine()]
    """,
    "partial methods": """
        import functools
        class Scale:
            def apply(self, a, b, more=0): return a * b + more
            triple = functools.partialmethod(apply, 3, more=1)
        def fn(x): return Scale().triple(x)
    """,
    "eval and globals": """
        from math import sin
        k = 4
        def model_a(x): return x + k
        def fn(text): return eval(text), globals()["model_" + "abc"[len(text) * 0]](1)
        items = ["sin(0) + k"]
    """,
    "time zone rules": """
        from datetime import *
        from zoneinfo import ZoneInfo
        def fn(t): return str(t + timedelta(200)), t.astimezone(ZoneInfo("Asia/Tokyo"))
        items = [datetime(2024, 1, 1, 0, 30, tzinfo=ZoneInfo("Europe/Berlin"))]
    """,
    "annotations that name a library which donors lack": """
        import pandas
        def fn(x: pandas.Series) -> pandas.DataFrame: return x
    """,
    "a long chain of calls": "def f0(x): return x\n"
    + "".join(f"def f{i + 1}(x): return f{i}(x) + 1\n" for i in range(60))
    + "fn = f60",
    "the order of class attributes": """
        class Params: rate, kind, size = 0.5, int, [1]
        def fn(x): return [name for name in vars(Params) if name[0] != "_"]
    """,
    "lookups through sys.modules, calendars, and the text of enums": """
        import datetime, enum, sys, time
        ALPHA, Mode, Level = 5, enum.Enum("M", {"A": "a"}, type=str), enum.IntEnum("L", "LOW")
        def fn(x):
            return (getattr(sys.modules[__name__], "ALPHA", 0), time.gmtime(x),
                    datetime.date(2024, 1, x).isocalendar(), f"{Mode.A} {Level.LOW} {Level.LOW!s}")
    """,
    "a large global": "TABLE = list(range(200_000))\ndef fn(x): return TABLE[-x]",
}


@pytest.mark.parametrize("case", CASES)
def test_same_answer_as_a_loop(network, script, case):
    main = script(CASES[case])
    assert_like_loop(main.fn, getattr(main, "items", [2, 3]))


def test_scientific_functions(scientific, script):
    main = script("""
        import numpy as np, pandas as pd, scipy.optimize, scipy.sparse
        from numpy import sqrt, float32
        from scipy.special import gamma
        from scipy.stats import norm, ttest_1samp
        from sklearn import base, datasets, model_selection, svm
        search = model_selection.GridSearchCV(svm.SVC(), {"C": [0.1, 10]}, cv=2)
        iris = datasets.load_iris(return_X_y=True)
        table = pd.DataFrame({"kind": ["cat", "dog", "cat"], "x": [1.5, 2.0, 4.0]})
        limit, shifted, half = 1.7, norm(1), np.vectorize(lambda x: x / 2)
        def fn(v):
            return (table.groupby("kind").mean(), table.query("x > @limit").describe(), sqrt(v * 2),
                    float32(1), gamma(v), norm.cdf(v), shifted.cdf(v), half(v), np.fft.fft(v),
                    scipy.optimize.minimize(lambda x: (x - 1) @ (x - 1), v).x.round(4),
                    ttest_1samp(v, 2), base.clone(search).fit(*iris).cv_results_["mean_test_score"],
                    scipy.sparse.csr_array(np.diag(v)), scipy.sparse.coo_matrix(np.diag(v)))
    """)
    assert_like_loop(main.fn, main.np.array([[1.5, 2.5]]))


def test_figures_follow_the_scripts_style_and_return_as_images(scientific, script):
    main = script("""
        import io, matplotlib.pyplot as plt, PIL.Image
        def fn(height):
            plt.bar([0], [height])
            plt.savefig(png := io.BytesIO())
            return PIL.Image.open(png), PIL.Image.open(png).quantize(4)
    """)
    with main.plt.style.context(["ggplot", {"figure.figsize": (2, 1)}]):
        for remote, local in zip(lull.map(main.fn, [3])[0], main.fn(3)):
            assert (remote.mode, remote.size) == (local.mode, (200, 100))
            assert len({one.convert("RGB").getpixel((100, 50)) for one in (remote, local)}) == 1


MODULES = {
    "config.py": "BETA = 1\nTOKEN = 'hun' + 'ter2'",
    "model/__init__.py": "from .a import first",
    "model/a.py": """
        import config, pandas
        from . import b
        def first(x): return b.second(x - 1) if x else config.BETA
        def plot(): return pandas.DataFrame()
    """,
    "model/b.py": """
        def second(x):
            from .a import first
            import late.value
            return first(x) + late.value.N
    """,
    "late/value.py": "N = 10",
    "kernels.py": "def k2(x): return x\ndef k3(x): return -x",
}


def test_local_modules_travel_in_their_current_state(network, script):
    source = """
        import config, kernels, model
        config.BETA = 3
        def fn(x): return model.first(x), getattr(kernels, f"k{x}")(x)
    """
    assert_like_loop(script(source, MODULES).fn, [2, 3])
    code = network.jobs[0]["code"]
    sent = code.encode() + base64.b64decode(code.rpartition('data="""')[2].partition('"')[0])
    assert b"BETA" in sent
    for private in ("hunter2", "pandas", str(pathlib.Path.cwd())):
        assert private.encode() not in sent


def test_a_package_that_imports_by_computed_name(network, script):
    loader = "import importlib\ndef fn(x): return importlib.import_module(f'plugins.p{x}').N"
    files = {"plugins/__init__.py": loader, "plugins/p2.py": "N = 'two'"}
    files["plugins/.secrets.py"] = "KEY = 1"
    assert_like_loop(script("from plugins import fn", files).fn, [2])
    assert "plugins/.secrets.py" not in network.jobs[0]["shared"]


@pytest.mark.parametrize("name, items", [("f'model_{x}'", "ab"), ("x", ["model_a", "model_b"])])
def test_only_modules_that_a_computed_name_may_mean_are_sent(network, script, name, items):
    source = f"""
        import importlib, model_a
        model_a.N, names = 7, ["model_a", "model_b"]
        def fn(x): return importlib.import_module({name}).N
    """
    files = {"model_a.py": "N = 1", "model_b.py": "from config import BETA as N", **MODULES}
    assert_like_loop(script(source, files).fn, list(items))
    assert list(network.jobs[0]["shared"]) == ["model_b.py"]


def test_a_string_that_the_user_did_not_write_selects_no_module(network, script, monkeypatch):
    monkeypatch.setattr("sys.argv", ["main.py", "--model=chosen"])
    files = dict.fromkeys(["chosen.py", "keys.py", "other.py"], "N = 1")
    main = script("import importlib, keys\nfn = lambda x: importlib.import_module(x).N", files)
    value, *errors = lull.map(main.fn, ["chosen", "keys", "other"], return_exceptions=True)
    assert value == 1 and all("No module named" in str(error) for error in errors)


def test_a_function_may_have_moved_in_its_file(network, script):
    source = "add = lambda x: x + 1\nsub = lambda x: x - 1\ndef fn(x):\n return add(x), sub(x)"
    main = script("from edited import fn", {"edited.py": source})
    pathlib.Path("edited.py").write_text("# One.\n" + source.replace(":\n", ":\n # Two.\n"))
    assert_like_loop(main.fn, [2])


def test_a_function_of_a_test_module_does_not_need_pytest(network):
    def positive(x):
        assert x > 0

    lull.submit(positive, [1])
    assert "pytest" not in network.jobs[0]["code"]


def test_a_module_that_fails_to_import_stops_no_job(network, script):
    source = "def unused(): import broken\nfn = lambda x: x or unused()"
    assert lull.map(script(source, {"broken.py": "1 / 0"}).fn, [1]) == [1]


def test_import_module_with_a_literal_name(network, script):
    main = script(
        "import importlib\nfn = lambda x: importlib.import_module('config').BETA", MODULES
    )
    assert_like_loop(main.fn, [2])


def test_a_shared_module_recreates_what_cannot_be_pickled(network, script):
    module = """
        import sqlite3
        db, K = sqlite3.connect(":memory:"), 1
        def fn(x): return db.execute("select ? * ?", (x, K)).fetchone()
    """
    main = script("import store\nstore.K = 5", {"store.py": module})
    with pytest.raises(lull.ItemError, match="add store.py to shared="):
        lull.map(main.store.fn, [2])
    assert ":memory:" not in network.jobs[0]["code"]
    with pytest.warns(lull.LullWarning, match="store.db cannot be sent"):
        assert lull.map(main.store.fn, [2], shared=["store.py"]) == [(10,)]
    main.store.db.close()


def test_notebook_cells(network, script, monkeypatch):
    main = script("")
    cells = [
        "import math\nclass P: k = 1\ndef f(x): return math.floor(x) + P.k\nold = f",
        "def f(x): return -old(x)\nP.k = 7",
    ]
    for number, cell in enumerate(cells):
        name = f"<cell {number}>"
        monkeypatch.setitem(linecache.cache, name, (0, None, cell.splitlines(True), name))
        for statement in ast.parse(cell).body:
            exec(compile(ast.Module([statement], []), name, "exec"), vars(main))
    assert_like_loop(main.f, [2.5])


def test_the_task_args_and_files(network, script):
    main = script(
        """
        import lull
        async def fn(file, task): return task.index, task.args, lull.File("b", file.text() * 2)
    """
    )
    [(index, args, file)] = lull.map(main.fn, [lull.File("a.txt", "a")], args=(2.0, {1: 10**18}))
    assert repr((index, args, file.text())) == repr((0, (2.0, {1: 10**18}), "aa"))


def test_each_item_has_its_own_args_but_other_random_numbers(network, script):
    main = script(
        """
        import dataclasses
        @dataclasses.dataclass
        class Settings: seen: list
        def fn(n, task):
            task.args[0].seen.append(n)
            return type(task.args[0]) is Settings, task.args[0].seen, task.args[1].random()
    """
    )
    results = lull.map(main.fn, range(3), args=(main.Settings([9]), random.Random(1)))
    assert [result[:2] for result in results] == [(True, [9, n]) for n in range(3)]
    assert len({result[2] for result in results}) == 3


def test_a_path_is_the_same_path_with_its_file(network, script):
    source = """
        from pathlib import Path
        def fn(p):
            with open(p) as file: text = file.read()
            return p, str(p), repr(p), p.parent, p.with_suffix(".b"), text, p in {Path(p)}
    """
    main = script(source, {"x/s.fa": "one", "y/s.fa": "two"})
    paths = [pathlib.Path(name) for name in ("x/s.fa", "y/s.fa", "x/s.fa", "y/../x/s.fa")]
    paths.append(paths[0].absolute())
    assert lull.map(main.fn, paths, shared=["x", "y"]) == [main.fn(path) for path in paths]
    assert_like_loop(repr, [pathlib.PurePosixPath("x/s.fa"), pathlib.Path("missing")])


def test_files_of_items_are_removed_and_those_of_args_stay(network, script):
    source = """
        import lull, os
        def fn(p, task): return sorted(os.listdir(p.parent)), p.size, isinstance(p, lull.File)
    """
    main = script(source, {"d/a": "1", "d/b": "22", "d/c": ""})
    a, b, c = sorted(pathlib.Path("d").absolute().iterdir())
    results = lull.map(main.fn, [a, c, b], args=c, shared=["d"], strict=False)
    assert results == [(["a", "c"], 1, True), (["c"], 0, True), (["b", "c"], 2, True)]


def test_decimal_precision(network):
    import decimal

    with decimal.localcontext(decimal.Context(prec=50)):
        assert_like_loop(lambda x: 1 / decimal.Decimal(x), [7])


def test_a_traceback_names_the_users_file_and_line(network, script):
    with pytest.raises(lull.ItemError, match="Item 1: ZeroDivisionError") as raised:
        lull.map(script("\n\ndef fn(x):\n    return 1 / x[0]").fn, [(1,), (0,)])
    expected = f'last):\n  File "{pathlib.Path.cwd()}/main.py", line 4, in fn\n    return 1 / x[0]'
    assert expected in str(raised.value.__cause__)
    assert (raised.value.input, raised.value.results[0]) == ((0,), 1.0)


@pytest.mark.parametrize(
    "source, message",
    [
        ("def fn(a, b, c): pass", "has 3 required parameters"),
        ("exec('def fn(x): return x')", "whose source is not available"),
        ("def fn(x): return 1\nopen('main.py', 'w').write('def fn(x): return 1.0')", "has changed"),
        ("fn, items = id, [0, {'a': (x for x in ())}]", "items[1]['a'] is a generator"),
    ],
)
def test_refusals_name_the_cause(network, script, source, message):
    main = script(source)
    with pytest.raises(lull.LullError, match=re.escape(message)):
        lull.map(main.fn, getattr(main, "items", [1]))
    assert network.jobs == []


@pytest.mark.parametrize(
    "source, name",
    [
        ("class C:\n n = 0\n def __init__(s): type(s).n += 1\nfn = lambda x: C().n", "C.n"),
        ("def fn(x, seen=[]): seen.append(x)", "seen"),
        ("def outer(n):\n def fn(x): nonlocal n; n += x\n return fn\nfn = outer(0)", "n"),
        ("class C:\n def add(self, x): self.t = x\nfn = C().add", ".*t"),
    ],
)
def test_a_change_that_would_outlive_its_item_is_refused(network, script, source, name):
    with pytest.raises(lull.LullError, match=f"changed {name},"):
        lull.map(script(source).fn, [1])


def test_only_the_imports_of_the_function_itself_are_required(network, script):
    source = "class M:\n def plot(self): import seaborn\ndef fn(x):\n import numpy\n return M.plot"
    lull.submit(script(source).fn, [1])
    assert "\n    import numpy\n    try:\n        import seaborn\n" in network.jobs[0]["code"]


LIBRARIES = {
    "_pydecimal": "str(m.Decimal(x).ln(m.Context(prec=40)))",
    "argparse": "m.ArgumentParser('p').parse_known_args(['-x'])[1]",
    "configparser": "m.ConfigParser({'a': x, 'b': '%(a)s0'}).getint('DEFAULT', 'b')",
    "difflib": "list(m.ndiff(['abcd', 'e'], ['abce', 'e'] * x))",
    "fractions": "m.Fraction('1/3') ** x + 1",
    "ipaddress": "list(m.ip_network('192.0.2.0/24').subnets(x))",
    "plistlib": "m.loads(m.dumps({'a': [x, 2.0]}, fmt=m.FMT_BINARY))",
    "statistics": "m.stdev([1, x, 7.5]), m.NormalDist(x) * 2",
}


@pytest.mark.filterwarnings("ignore")
@pytest.mark.parametrize("name", LIBRARIES)
@pytest.mark.soak_only
def test_a_real_library_as_the_users_own_module(network, script, name):
    source = pathlib.Path(ast.__file__).with_name(f"{name}.py").read_text()
    main = script(f"import m\ndef fn(x): return {LIBRARIES[name]}", {"m.py": source})
    assert_like_loop(main.fn, [2])


def test_finds_the_source_of_real_code():
    modules = [argparse, ast, asyncio.base_events, functools, sys.modules["pandas.core.frame"]]
    files = {module.__file__ for module in modules}
    functions = [
        one
        for one in gc.get_objects()
        if type(one) is types.FunctionType and one.__code__.co_filename in files
    ]
    assert len(functions) > 400
    for function in functions:
        if function.__code__.co_name != "__annotate__":
            assert find_definition(function).name == function.__code__.co_name


def test_parsing_does_not_silence_the_warnings_of_other_threads(monkeypatch):
    def warn_meanwhile(_source):
        thread = threading.Thread(target=lull._base.errors.warn, args=["from another job"])
        thread.start()
        thread.join()

    with pytest.warns(lull.LullWarning, match="another job"), monkeypatch.context() as patch:
        patch.setattr(ast, "parse", warn_meanwhile)
        lull._shipping.definition.parse_quietly("")


def test_an_exit_is_explained(network):
    with pytest.raises(lull.ItemError, match=r"called sys.exit\(0\) instead of returning"):
        lull.map(lambda code: sys.exit(code), [0])


def test_a_fallback_that_only_donors_take_is_refused(network, script):
    main = script("""
        def fn(x):
            try:
                if x: import numpy
                import installed_nowhere
            except ImportError: pass
    """)
    passed, refused = lull.map(main.fn, [0, 1], return_exceptions=True)
    assert passed is None and "numpy is installed on your machine" in str(refused)


@pytest.mark.filterwarnings("error")
def test_updates_that_end_with_the_item_get_no_warning(network, script):
    main = script("""
        import operator
        memo = {}
        class Walker:
            def step(self): self.at += 1
        class Model:
            def __call__(self, x):
                self.total, found = 0, []
                self.total += x.pop()
                found.append(Walker()); x.append(1); operator.add(1, 2)
                memo[1] = 2
    """)
    lull.submit(main.Model(), [[1]])


def test_a_call_may_pickle_objects_whose_class_its_module_does_not_name(network, script):
    main = script(
        """
        import pickle
        from models import Point
        class Own: size = 2
        def fn(x): return pickle.loads(pickle.dumps((Point(1).x, Point(2), x)))[2].size
        """,
        {"models.py": "import dataclasses\n@dataclasses.dataclass\nclass Point: x: int"},
    )
    assert_like_loop(main.fn, [main.Own()])


def test_a_pool_sees_the_redefinition_of_a_class_that_came_with_an_argument(open_gateway, script):
    main = script("""
        class Own: size = 1
        class Other: size = 2
        def size_of(x): return x.size
        def make(): return lambda: Own.size
    """)
    with lull.Pool() as pool:
        assert pool.apply(main.size_of, [main.Own()]) == 1
        main.Own = main.Other
        assert pool.apply(main.make()) == 2
