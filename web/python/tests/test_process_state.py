"""What differs between the script's process and a donor's gives the local answer, or a message."""

import csv
import fractions
import hashlib
import statistics
import string
import sys
from unittest import mock

import dask
import pytest

import lull
from lull._shipping.bundle import Bundle


def test_each_interpreter_has_its_own_process_id(network, script, capsys):
    network.workers = 2
    fn = script("from os import getpid\ndef fn(_): return getpid()").fn
    first, second, again = lull.map(fn, range(3))
    assert first == again != second and capsys.readouterr().err == ""
    with pytest.raises(lull.LullError, match=r"os.getpid\(\) is the same"):
        lull.map(fn, range(2), seed=1)


def test_a_repeatable_call_may_print_or_log_its_process_id(network, script):
    main = script("""
        import logging, os
        def fn(n):
            print(f"worker {os.getpid()} has {n}")
            logging.info("worker %d", os.getpid())
            return n
    """)
    assert lull.map(main.fn, range(2), seed=1) == [0, 1]


@pytest.mark.parametrize("options", [{}, {"strict": False}])
def test_only_the_users_code_gets_the_wide_maxsize(network, script, options):
    main = script("""
        import sys as system
        def fn(n):
            import gzip
            return system.maxsize if n else gzip.GzipFile(fileobj=gzip.io.BytesIO()).read()
    """)
    assert lull.map(main.fn, range(2), **options) == [b"", sys.maxsize]
    assert lull.map(lambda n: hash(n), [2**70], **options) == [hash(2**70)]


def test_a_variable_that_a_library_misses_is_refused(network, script):
    with mock.patch.dict("os.environ", LINES="50"):
        fn = script("""
            import os, shutil
            os.environ.update(COLUMNS="200", API_TOKEN="secret")
            def fn(_): return shutil.get_terminal_size().columns
        """).fn
        with pytest.raises(lull.LullError, match="variable COLUMNS"):
            lull.map(fn, range(2))
    assert "API_TOKEN" not in network.jobs[0]["code"]


def test_translations_installed_as_built_ins_are_reported(script):
    with mock.patch("gettext.install"):
        fn = script("import gettext\ngettext.install('x')\ndef fn(x): return _(x)").fn
        assert "effect of `gettext.install" in Bundle(fn, []).obstacle


def test_library_settings_are_repeated_or_refused(open_gateway, script, monkeypatch, request):
    for module, name in [(statistics, "mean"), (string, "digits"), (csv.excel, "doublequote")]:
        monkeypatch.setattr(module, name, getattr(module, name))
    limit = csv.field_size_limit(sys.maxsize)
    request.addfinalizer(lambda: csv.field_size_limit(limit))
    source = """
        import csv, settings, statistics as stats, string
        stats.mean = stats.median
        string.digits = "secret"
        def fn(): return stats.mean([1, 2, 9]), csv.excel.doublequote, csv.field_size_limit()
        def later(): return string.digits
    """
    main = script(source, {"settings.py": "from csv import excel\nexcel.doublequote = False"})
    with lull.Pool() as pool:
        assert pool.apply(main.fn) == (2, False, 2**31 - 1)
        with pytest.raises(lull.LullError, match="effect of `string.digits = .*initializer"):
            pool.apply(main.later)


GAUGE = """
    import contextvars, functools, threading
    ALIASES, _unit, _cache = {}, "m", {}
    _digits, _local = contextvars.ContextVar("digits"), threading.local()
    class Reader:
        handlers = {}
        @classmethod
        def accept(cls, name): cls.handlers = {**cls.handlers, name: len}
    class StrictReader(Reader): pass
    class Options: __slots__ = ("limit",)
    options = Options()
    @functools.singledispatch
    def show(value): return _cache.setdefault(value, str(value))
    def alias(name): ALIASES[name] = _unit
    def imperial():
        global _unit
        _unit = "ft"
    def precision(digits): return _digits.set(digits)
    def quietly(): _local.is_quiet = True
"""


@pytest.fixture
def using_gauge(script, tmp_path, monkeypatch):
    (tmp_path / "site-packages").mkdir()
    monkeypatch.syspath_prepend(tmp_path / "site-packages")
    source = "import gauge\n{}\ndef fn(x): return gauge.show(x)"
    yield lambda line: Bundle(script(source.format(line), {"site-packages/gauge.py": GAUGE}).fn, [])
    del sys.modules["gauge"]


def test_a_standard_module_is_reported_if_a_library_uses_it(script, monkeypatch):
    monkeypatch.setattr(fractions.Fraction, "__float__", fractions.Fraction.__float__)
    main = script("""
        import fractions, math, statistics
        fractions.Fraction.__float__ = lambda _: 0.0
        def root(x): return math.sqrt(x)
        def mean(x): return statistics.mean(x)
    """)
    assert not Bundle(main.root, []).obstacle
    assert "fractions.Fraction" in Bundle(main.mean, []).obstacle


def test_a_patched_class_of_an_item_is_reported(monkeypatch):
    monkeypatch.setattr(fractions.Fraction, "__str__", lambda _: "a third")
    assert "the change to fractions.Fraction" in Bundle(str, [fractions.Fraction(1, 3)]).obstacle


@pytest.mark.parametrize("replacement", [mock.Mock(), lambda values: 0])
def test_an_indirect_patch_is_reported(script, replacement):
    fn = script("import statistics\ndef fn(x): return statistics.mean(x)").fn
    with mock.patch("statistics.mean", replacement):
        assert "to statistics.mean" in Bundle(fn, []).obstacle


@pytest.mark.parametrize(
    "line",
    [
        "gauge.alias('metre')",
        "for change in [gauge.imperial]: change()",
        "token = gauge.precision(3)",
        "from gauge import quietly; quietly()",
        "gauge.StrictReader.accept('tide')",
        "options = gauge.options; options.limit = 'a'",
        "@gauge.show.register\ndef _(value: int): return hex(value)",
        "def test(monkeypatch): monkeypatch.setattr(target=gauge, name='_unit', value='ft')",
    ],
)
def test_a_change_is_reported_whatever_its_name(using_gauge, line):
    assert "afresh, without the effect of `" in using_gauge(line).obstacle


def test_a_failed_search_for_changes_is_an_obstacle(using_gauge):
    failure = mock.patch("lull._shipping.library_settings._changes_in", side_effect=RecursionError)
    with failure:
        assert "failed to find (RecursionError" in using_gauge("").obstacle


def test_donors_get_the_dialects_that_a_module_has_registered(network, script, request):
    main = script(
        "import csv, formats\ndef fn(x): return next(csv.reader([x], 'lab'))",
        {"formats.py": "import csv\ncsv.register_dialect('lab', delimiter=';')"},
    )
    request.addfinalizer(lambda: csv.unregister_dialect("lab"))
    assert lull.map(main.fn, ["1;2"]) == [["1", "2"]]


def test_one_change_does_not_hide_another(using_gauge):
    bundle = using_gauge("gauge.options.limit = 'a'\ngauge.ALIASES['metre'] = 'm'")
    assert all(name in str(bundle.unsent_settings()) for name in ("options.limit", "ALIASES"))


def test_ordinary_use_and_repeated_settings_are_not_reported(using_gauge, script):
    assert not using_gauge("gauge.show(1)\ngauge.options.limit = 3").obstacle
    main = script("""
        import numpy as np, matplotlib as mpl
        np.loadtxt(__import__("io").StringIO("1"))
        def style(): mpl.rcParams["font.size"] = 3; mpl.rc("font", size=3)
        def fn(x): return np.sqrt(x), mpl.__name__
    """)
    assert not Bundle(main.fn, []).obstacle


@pytest.mark.filterwarnings("error::RuntimeWarning")
def test_map_sends_filters_that_raise(network, script):
    fn = script("import warnings\ndef fn(_): warnings.warn('overflow', RuntimeWarning)").fn
    with pytest.raises(lull.ItemError, match="overflow"):
        lull.map(fn, [0])


def test_a_dask_task_that_changes_its_object_is_refused(open_gateway, script):
    tally = script("class Tally:\n    def add(self, amount): self.count = amount").Tally()
    with pytest.raises(lull.LullError, match=r"add\(\) changed its object"):
        dask.delayed(tally.add)(1).compute(scheduler="lull")


def test_deep_recursion_succeeds_or_raises(open_gateway, script):
    main = script("""
        import functools, sys
        @functools.cache
        def cached(n): return n and cached(n - 1) + 1
        def summed(n): return n and sum(map(summed, [n - 1])) + 1
        def run(name, n):
            sys.setrecursionlimit(10**6)
            return {"cached": cached, "summed": summed}[name](n)
    """)
    with lull.Executor() as pool:
        deep, after = [pool.submit(main.run, name, 50_000) for name in ("summed", "cached")]
    assert (type(deep.exception()), after.result()) == (RecursionError, 50_000)


def test_ordinary_library_code_gives_the_local_answer(open_gateway, script):
    main = script("""
        import hashlib, itertools, xml.dom.minidom
        class Problem:
            def __init__(self): self.check, self.bounds = self.read, itertools.repeat(3)
            def read(self): return self.bounds
        def fn(problem):
            problem.bounds = next(problem.bounds)
            tag = getattr(xml, "dom").minidom.parseString("<tide/>").firstChild.tagName
            return problem, tag, hashlib.pbkdf2_hmac("sha1", b"a", b"b", 3, 50)
    """)
    with lull.Executor() as pool:
        problem, tag, key = pool.submit(main.fn, main.Problem()).result()
    assert (problem.check(), problem.check.__self__, tag) == (3, problem, "tide")
    assert key == hashlib.pbkdf2_hmac("sha1", b"a", b"b", 3, 50)


def test_the_log_takes_bytes(network, capsys):
    code = "import sys\ndef run(text): sys.stdout.buffer.write(text.encode(sys.stdout.encoding))"
    lull.map(code, ["é"])
    assert capsys.readouterr().err == "lull: item 0: é\n"


def test_a_package_installed_beside_the_script_is_a_library(script):
    files = {
        "units/__init__.py": "",
        "units-1.dist-info/RECORD": "units/__init__.py,,",
        "mine.py": "",
    }
    script("import mine, units", files)
    assert [lull._base.modules.is_own_module(name) for name in ("mine", "units")] == [True, False]


def test_a_crash_while_an_item_loads_never_becomes_a_result(network, script):
    main = script("""
        import ctypes
        def crash(): ctypes.CFUNCTYPE(None)(123456789)()
        class Fatal:
            def __reduce__(self): return crash, ()
    """)
    *crashed, last = lull.map(repr, [main.Fatal(), main.Fatal(), 1], return_exceptions=True)
    assert all("Python itself crashed" in str(error) for error in crashed) and last == "1"


FORMULAS = """
import math

class Namespace:
    def __getitem__(self, name): return {"x": 3}[name]

def squared(x): return x * x
OFFSET = 1
model_matrix = lambda formula: getattr(__import__("builtins"), "eval")(formula, {}, Namespace())
def unsent(_): return model_matrix("x + OFFSET")
def sent(_): return sorted({"math", "squared", "OFFSET"} & set(sent.__globals__)), FORMULA
FORMULA = "y ~ math.log(squared(x))"
"""


def test_what_a_formula_calls_is_sent(network, script, monkeypatch):
    main = script(FORMULAS)
    assert lull.map(main.sent, [0])[0][0] == []
    monkeypatch.setitem(sys.modules, "patsy", sys)
    assert lull.map(main.sent, [0])[0][0] == ["math", "squared"]


def test_another_name_in_a_formula_raises_with_a_hint(open_gateway, script):
    main = script(FORMULAS)
    with lull.Pool() as pool, pytest.raises(NameError) as raised:
        pool.apply(main.unsent, [0])
    assert "`_ = OFFSET`" in str(raised.value.__cause__)
    with pytest.raises(lull.ItemError, match="(?s)NameError.*`_ = OFFSET`"):
        lull.map(main.unsent, [0])
