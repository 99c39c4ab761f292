"""Packages of the user's environment, and what the sandbox's Python does differently."""

import ctypes
import dataclasses
import io
import itertools
import json
import pathlib
import runpy
import sys
import textwrap
import zipfile

import joblib
import numpy as np
import pandas as pd
import pytest
from compare import assert_like_loop

import lull
from lull._checking.cross_check import mismatches
from lull._shipping import local_packages


def wheels_of(job):
    return {wheel.name: wheel.bytes() for wheel in job.get("packages", ())}


def test_pure_packages_travel_with_their_data_and_requirements(network, script, install):
    code = """
        import importlib.metadata, importlib.resources, tiny
        def scale(x):
            factor = int((importlib.resources.files("units") / "factor.txt").read_text())
            return tiny.double(x) * factor, importlib.metadata.version("my-units")
    """
    requires = ["Tiny (>=1)", "pytest; extra == 'test'", "absent; os_name == 'nt'"]
    install("My.Units", {"units/__init__.py": code, "units/factor.txt": "10"}, requires)
    install("tiny", {"tiny.py": "def double(x): return 2 * x"}, record=False)
    main = script("from units import scale\ndef fn(x): return scale(x)")
    assert_like_loop(main.fn, [1, 2])
    wheels = wheels_of(network.jobs[0])
    assert list(wheels) == ["my_units-1.0-py3-none-any.whl", "tiny-1.0-py3-none-any.whl"]
    names = zipfile.ZipFile(io.BytesIO(wheels["my_units-1.0-py3-none-any.whl"])).namelist()
    assert not [name for name in names if "direct_url" in name or "bin/" in name]


def test_an_edited_package_is_packed_again(network, install):
    for value in (1, 20):
        install("edited", {"edited.py": f"VALUE = {value}"})
        assert lull.map("import edited\ndef run(_): return edited.VALUE", [0]) == [value]


def test_an_idle_job_is_not_reused_after_its_package_was_edited(open_gateway, install, script):
    read = script("def read():\n    import reedited\n    return reedited.VALUE").read
    for value in (1, 20):
        install("reedited", {"reedited.py": f"VALUE = {value}"})
        assert joblib.Parallel(2, backend="lull")([joblib.delayed(read)()]) == [value]


def test_a_change_to_a_librarys_requirement_is_refused(network, install, script):
    install("tables", {"tables.py": "import scales"}, ["scales"])
    install("scales", {"scales.py": "UNITS = []"})
    fn = script("import scales, tables\nscales.UNITS.append('m')\ndef fn(_): return dir(tables)").fn
    with pytest.raises(lull.LullError, match="without the effect of `scales.UNITS.append"):
        lull.submit(fn, [0])


def test_compiled_packages_come_from_the_site_or_stay(network, install):
    install("wrapper", {"wrapper.py": ""}, ["on-site", "native"])
    install("on_site", {"on_site.so": ""})
    install("native", {"native/__init__.py": "", "native/fast.so": ""})
    network.add_site_package("on_site", "1.0")
    with pytest.warns(lull.LullWarning, match="wrapper needs native, which is compiled"):
        lull.submit("import native, on_site, wrapper\ndef run(x): pass", [1])
    assert list(wheels_of(network.jobs[0])) == ["wrapper-1.0-py3-none-any.whl"]


def test_a_compiled_requirement_fails_only_the_calls_that_use_it(open_gateway, install, script):
    install("front", {"front.py": "import core\ndef run(x): return x or core.N"}, ["core"])
    install("core", {"core/__init__.py": "N = 1", "core/fast.so": ""})
    run = script("from front import run").run
    with pytest.warns(lull.LullWarning, match="front needs core"), lull.Pool() as pool:
        assert pool.apply(run, [2]) == 2
        with pytest.raises(lull.ItemError, match="cannot import core"):
            pool.apply(run, [0])


def test_a_class_that_a_library_makes_at_run_time_is_made_again(network, install, script):
    code = """
        import copyreg
        class Meta(type): pass
        def create(name): return globals().setdefault(name, Meta(name, (list,), {}))
        copyreg.pickle(Meta, lambda cls: (create, (cls.__name__,)))
    """
    install("maker", {"maker.py": code})
    main = script("import maker\nmaker.create('Row')\ndef fn(x): return len(maker.Row([x]))")
    assert_like_loop(main.fn, [2])


def test_a_compiled_package_is_downloaded_for_pyodide_in_the_local_version(
    network, install, tmp_path, monkeypatch, capsys
):
    lock = pathlib.Path(__file__).parents[3] / "node_modules/pyodide/pyodide-lock.json"
    tag = f"cp314-cp314-pyemscripten_{json.loads(lock.read_text())['info']['abi_version']}_wasm32"
    for name, version in [("quick", "1.0"), ("quick", "2.0"), ("private", "1.0")]:
        [content] = donor_wheel(name, version, f"import tiny\nBUILD = {version}").values()
        (tmp_path / f"{name}-{version}-{tag}.whl").write_bytes(content)
    monkeypatch.setenv("PIP_FIND_LINKS", str(tmp_path))
    source = "import tiny\nBUILD = 1.0"
    install("quick", {"quick.py": source, "_quick.so": ""}, ["tiny"], from_index=True)
    install("private", {"private.py": source, "_private.so": ""})
    install("tiny", {"tiny.py": ""})
    code = "import quick\ndef run(_): return quick.BUILD\ndef unused(): import private"
    assert lull.map(code, [0]) == [1.0]
    assert list(wheels_of(network.jobs[0])) == [f"quick-1.0-{tag}.whl", "tiny-1.0-py3-none-any.whl"]
    assert "sending quick 1.0 for Pyodide, downloaded with pip" in capsys.readouterr().err


def test_a_compiled_function_needs_only_its_own_library(network, script):
    main = script("from numpy.random import seed, rand\ndef fn(x): seed(x); return rand()")
    lull.submit(main.fn, [1])
    assert "def _requirements():\n    import numpy\n\n" in network.jobs[0]["code"]


def test_a_module_whose_source_runs_on_donors_asks_for_its_imports(network, script, tmp_path):
    source = "import numpy, threading\nlock = threading.Lock()\ndef unused(): import pandas"
    (tmp_path / "locked.py").write_text(source)
    main = script("import locked\ndef fn(x): return locked.lock.locked()")
    with pytest.warns(lull.LullWarning, match="run the source of locked"):
        lull.submit(main.fn, [1], shared=["locked.py"])
    assert "():\n    try:\n        import numpy\n" in network.jobs[0]["code"]


def test_a_package_from_conda_or_pip_runs_in_the_sandbox(network, script):
    main = script("""
        def fn(text):
            from dateutil import parser
            return parser.parse(text)
    """)
    assert_like_loop(main.fn, ["5 March 2024 7pm"])


def test_time_zones_that_items_name_work_without_the_site(network, script, monkeypatch):
    monkeypatch.setattr(local_packages, "package_named", lambda name: None)
    main = script("""
        from datetime import datetime
        from zoneinfo import ZoneInfo
        def fn(key): return datetime(2024, 7, 1, tzinfo=ZoneInfo(key)).isoformat()
    """)
    assert_like_loop(main.fn, ["Asia/Kolkata", "America/Argentina/Salta", "UTC"])


def donor_wheel(name, version, source):
    info = {"METADATA": f"Metadata-Version: 2.1\nName: {name}\nVersion: {version}\n"}
    files = {f"{name}.py": textwrap.dedent(source).encode()}
    return dict([local_packages._make_wheel(name, version, files, info)])


def test_an_optional_import_of_a_library_fails_with_a_remedy_that_works(network, script, install):
    code = """
        def plot():
            try:
                import charts.bars
            except ImportError:
                raise ImportError("Plotting needs an extra.") from None
            return "plotted"
    """
    install("frames", {"frames.py": code}, ["charts; extra == 'plot'"])
    install("charts", {"charts/__init__.py": "", "charts/bars.py": ""})
    main = script("""
        import frames
        def fn(_): return frames.plot()
        def corrected(_):
            import charts
            return frames.plot()
    """)
    with pytest.raises(lull.ItemError, match="Plotting needs an extra") as raised:
        lull.map(main.fn, [1])
    assert "Add `import charts` inside your function" in str(raised.value)
    assert "pip install" not in str(raised.value)
    assert lull.map(main.corrected, [1]) == ["plotted"]


def test_threadpoolctl_lists_libraries_without_a_warning(network):
    source = "from pyodide_js._module import LDSO\nLDSO.loadedLibsByName.as_object_map()"
    code = """import warnings
def run(_):
    with warnings.catch_warnings(record=True) as caught:
        import threadpoolctl
    return len(caught)"""
    assert lull.map(code, [1], packages=donor_wheel("threadpoolctl", "3.6.0", source)) == [0]


def test_a_parallel_that_prefers_threads_runs_locally_unless_it_names_lull(open_gateway):
    calls = [joblib.delayed(eval)("__import__('sys').platform", {})]
    with joblib.parallel_config(backend="lull"):
        assert joblib.Parallel(prefer="threads")(calls) == [sys.platform]
        assert joblib.Parallel(prefer="threads", backend="lull")(calls) == ["emscripten"]
        assert joblib.Parallel()(calls) == ["emscripten"]


@pytest.mark.parametrize("module", ["numpy", "pandas", "scipy"])
def test_the_operators_checks_expect_the_native_answers(module):
    program = pathlib.Path(__file__).parents[1] / "package_checks" / f"check_{module}.py"
    _, checks = runpy.run_path(str(program))["run"](0)
    actual, expected = zip(*checks.values())
    assert actual == expected


def test_asyncio_run(network, script):
    main = script("""
        import asyncio
        async def after(seconds, log):
            await asyncio.sleep(seconds)
            log.append(seconds)
        async def work(x):
            log = []
            await asyncio.gather(after(0.02, log), after(0, log))
            try:
                await asyncio.wait_for(asyncio.Event().wait(), 0.01)
            except asyncio.TimeoutError:
                return log, await asyncio.to_thread(abs, x)
        def fn(x): return asyncio.run(work(x))
        def stuck(_): asyncio.run(asyncio.Event().wait())
        async def later(x):
            await asyncio.sleep(0)
            return x
    """)
    assert_like_loop(main.fn, [-1, -2])
    with pytest.raises(lull.ItemError, match="would wait forever"):
        lull.map(main.stuck, [1])
    assert lull.map(main.later, [1]).cross_check() == [1]


def overflowing(n):
    return {"n": n, "sum": ctypes.c_long(sum(range(n))).value}


def test_cross_check_finds_what_32_bits_get_wrong(network):
    assert lull.map(overflowing, [10, 1000]).cross_check()[0] == {"n": 10, "sum": 45}
    message = r"^Item 2: result\['sum'\] is 704982704 on donors, but 4999950000 here\.$"
    with pytest.raises(lull.LullError, match=message) as raised:
        lull.map(overflowing, [10, 1000, 100_000]).cross_check(2)
    assert (raised.value.code, len(raised.value.results)) == ("mismatch", 3)


@dataclasses.dataclass
class Fit:
    values: object


@pytest.mark.parametrize(
    ("remote", "local", "found"),
    [
        (np.arange(3, dtype="i4"), np.arange(3), None),
        (np.int32(704982704), np.arange(100_000).sum(), "result is 704982704"),
        (Fit(np.array([[1, -2]])), Fit(np.array([[1, 2**32 - 2]])), "result['values'][0][1] is -2"),
        ([0.1 + 0.2, np.nan, 1e-17, None], (0.3, float("nan"), 0.0, None), None),
        (2**60, 2**60 + 1, "result is"),
        ([1], [1, 2], "len(result) is 1"),
        ([1, 2], [2, 1], "result[0] is 1"),
        (1.0, 1.00005, "result is 1.0"),
        (b"a", b"b", "result is b'a'"),
        ([0] * 20_001, [0] * 20_000 + [1], "result[20000]"),
        (pd.DataFrame({"a": [1]}, dtype="i4"), pd.DataFrame({"a": [1]}), None),
        (pd.Series([1], ["x"]), pd.Series([1], ["y"]), "result['index']['values'][0] is 'x'"),
    ],
)
def test_cross_check_compares_values_not_types(remote, local, found):
    sentences = mismatches(lambda item, task: local, None, {0: (None, remote)})
    assert [found in sentence for sentence in sentences] == ([] if found is None else [True])


def test_cross_check_passes_over_what_varies_and_reports_local_errors(capsys):
    clock = itertools.count(1e9, 0.001)

    def noisy(item, task):
        return {"at": next(clock), "n": 1 // item}

    found = mismatches(noisy, None, {n: (x, {"at": 0, "n": 1}) for n, x in enumerate([1, 2, 0])})
    assert "result['at'] of item 0: it changes from run to run" in capsys.readouterr().err
    assert found[0] == "Item 1: result['n'] is 1 on donors, but 0 here."
    assert found[1].startswith("Item 2 has a result on donors, but here it raises ZeroDivision")
