"""Packages of the user's environment, and what the sandbox's Python does differently."""

import ctypes
import dataclasses
import io
import itertools
import textwrap
import zipfile

import numpy as np
import pandas as pd
import pytest
from compare import assert_like_loop

import lull
from lull._cross_check import mismatches, spread
from lull._shipping import local_packages


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Puts a distribution into a site-packages folder, as pip does; or as Debian does."""
    folder = tmp_path / "site-packages"
    folder.mkdir()
    monkeypatch.syspath_prepend(folder)

    def install(name, files, requires=(), record=True):
        info = f"{name}-1.0.dist-info"
        metadata = [f"Name: {name}", "Version: 1.0", *(f"Requires-Dist: {r}" for r in requires)]
        files = {**files, f"{info}/METADATA": "\n".join(metadata), f"{info}/direct_url.json": "{}"}
        if record:
            files[f"{info}/RECORD"] = "".join(f"{path},,\n" for path in [*files, "../../bin/tool"])
        for path, text in files.items():
            (folder / path).parent.mkdir(exist_ok=True)
            (folder / path).write_text(textwrap.dedent(text))

    return install


def wheels_of(job):
    return {wheel["name"]: wheel["data"] for wheel in job.get("packages", ())}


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


def test_the_site_supplies_what_it_has_and_compiled_packages_stay(network, install):
    install("wrapper", {"wrapper.py": ""}, ["on-site", "native"])
    install("on_site", {"on_site.py": ""})
    install("native", {"native/__init__.py": "", "native/fast.so": ""})
    network.site_packages = {"on_site"}
    with pytest.warns(lull.LullWarning, match="wrapper needs native, which is compiled"):
        lull.submit("import native, on_site, wrapper\ndef run(x): pass", [1])
    assert list(wheels_of(network.jobs[0])) == ["wrapper-1.0-py3-none-any.whl"]


def test_a_compiled_function_needs_only_its_own_library(network, script):
    main = script("from numpy.random import seed, rand\ndef fn(x): seed(x); return rand()")
    lull.submit(main.fn, [1])
    assert "def _requirements():\n    import numpy\n\n" in network.jobs[0]["code"]


def test_a_package_from_conda_or_pip_runs_in_the_sandbox(network, script):
    main = script("""
        def fn(text):
            from dateutil import parser
            return parser.parse(text)
    """)
    assert_like_loop(main.fn, ["5 March 2024 7pm"])


def test_time_zones_that_items_name_work_without_the_site(network, script, monkeypatch):
    monkeypatch.setattr(local_packages, "_packages_providing", lambda module: [])
    main = script("""
        from datetime import datetime
        from zoneinfo import ZoneInfo
        def fn(key): return datetime(2024, 7, 1, tzinfo=ZoneInfo(key)).isoformat()
    """)
    assert_like_loop(main.fn, ["Asia/Kolkata", "America/Argentina/Salta", "UTC"])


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
        ([1], [1, 2], "result is [1]"),
        (pd.DataFrame({"a": [1]}, dtype="i4"), pd.DataFrame({"a": [1]}), None),
        (pd.Series([1], ["x"]), pd.Series([1], ["y"]), "result['index'][0] is 'x'"),
    ],
)
def test_cross_check_compares_values_not_types(remote, local, found):
    sentences = mismatches(lambda item, task: local, None, {0: (None, remote)})
    assert [found in sentence for sentence in sentences] == ([] if found is None else [True])


def test_cross_check_passes_over_what_varies_and_reports_local_errors():
    clock = itertools.count(1e9, 0.001)

    def noisy(item, task):
        return {"at": next(clock), "n": 1 // item}

    with pytest.warns(lull.LullWarning, match=r"Item 0: result\['at'\] changes from run to run"):
        found = mismatches(
            noisy, None, {n: (x, {"at": 0, "n": 1}) for n, x in enumerate([1, 2, 0])}
        )
    assert found[0] == "Item 1: result['n'] is 1 on donors, but 0 here."
    assert found[1].startswith("Item 2 has a result on donors, but here it raises ZeroDivision")
    assert [spread(10, 3), spread(10, 1), spread(2, 5)] == [[0, 5, 9], [9], [0, 1]]
