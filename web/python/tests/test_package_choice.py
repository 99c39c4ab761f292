"""Tests whether donors get this environment's version of a package, or the site's."""

import datetime
import io
import queue
import struct
import zipfile
import zoneinfo

import dateutil.tz
import pytest
from compare import assert_like_loop

import lull
from lull._shipping import local_packages, package_choice, site_index
from lull._shipping.package_choice import local_wheels, version_refusals
from lull._shipping.site_index import SiteIndex
from lull._shipping.specifiers import satisfies


@pytest.fixture(autouse=True)
def new_process(monkeypatch):
    monkeypatch.setattr(package_choice, "_announced", set())
    local_packages._package_at.cache_clear()


def site_with(compiled=(), pure=(), ask=None):
    """Describes a site with these packages, each given as "name version requirement..."."""
    entries = {
        line.split()[0]: (line in compiled, *line.split()[1:]) for line in (*compiled, *pure)
    }
    listing = [
        dict(name=name, version=version, compiled=is_compiled, imports=[name], depends=[])
        for name, (is_compiled, version, *_) in entries.items()
    ]
    return SiteIndex(listing, ask or (lambda name: list(entries[name][2:])))


def sent(modules, site):
    return sorted(name.partition("-")[0] for name in local_wheels(modules.split(), [], site))


def stall(name):
    raise lull.LullError(f"The site could not download {name}.")


def test_pure_packages_win_with_all_they_require_and_need_no_download(install):
    install("shell", {"shell.py": ""}, ["paint[wide]", "unused; extra == 'docs'"])
    install("paint", {"paint.py": ""}, ["widths; extra == 'wide'"])
    for name in ("widths", "unused"):
        install(name, {f"{name}.py": ""})
    site = site_with(pure=["shell 2", "paint 1.0"], ask=stall)
    assert sent("shell", site) == ["paint", "shell", "widths"]


def test_the_sites_compiled_package_gets_the_users_pure_ones_that_it_accepts(install, capsys):
    install("frame", {"frame.so": ""}, version="2.3.1")
    install("grid", {"grid.so": ""}, version="2.4.0")
    install("dates", {"dates.py": ""}, version="2.9")
    install("loops", {"loops.py": ""}, version="1.2")
    site = site_with(["frame 3.0.2 grid dates>=2.8 loops>=1.3", "grid 2.4.3"], ["loops 1.5"])
    assert sent("frame", site) == sent("frame", site) == ["dates"]
    assert capsys.readouterr().err.splitlines() == [
        "lull: sending dates 2.9 from your Python environment",
        "lull: donors run the site's frame 3.0.2 (you have 2.3.1), "
        "loops 1.5 (you have 1.2, but frame needs >=1.3)",
    ]


def test_a_package_that_cannot_work_on_donors_yields_with_those_that_need_it(install, capsys):
    install("server", {"server.py": ""}, ["models>=2", "plain", "dated"])
    install("models", {"models.py": ""}, ["kernel==2.0"], version="2.0")
    install("kernel", {"kernel.so": ""}, version="2.0")
    install("plain", {"plain.py": ""}, ["kernel<1; os_name == 'nt'", "kernel>=1"])
    install("dated", {"dated.py": ""}, python="<3.13")
    pure = ["server 0.9 models plain dated", "models 1.0 kernel", "plain 3", "dated 2"]
    assert sent("server", site_with(["kernel 1.0"], pure)) == ["plain"]
    assert "models 1.0 (you have 2.0, which needs kernel==2.0)" in capsys.readouterr().err
    assert sent("server", site_with(["kernel 1.0"])) == ["dated", "models", "plain", "server"]


def test_a_package_whose_compiled_code_is_elsewhere_gets_the_sites_build(install, capsys):
    install("frames", {"frames.py": ""}, ["engine"], version="2.0")
    install("engine", {"engine.py": ""}, ["runtime"])
    install("runtime", {"runtime.so": ""})
    install("trees", {"trees.py": "ctypes.cdll.LoadLibrary(path)"}, version="3.0")
    assert sent("frames trees", site_with(["frames 1.0", "trees 2.0"])) == []
    assert capsys.readouterr().err.endswith(
        "frames 1.0 (you have 2.0, which needs the compiled runtime), "
        "trees 2.0 (you have 3.0, whose compiled library is installed separately)\n"
    )
    assert sent("trees", site_with(pure=["trees 2.0"])) == ["trees"]
    with pytest.warns(lull.LullWarning, match="engine needs runtime"):
        assert sent("frames", site_with(["frames 1.0 runtime"])) == ["engine", "frames"]


def test_a_release_that_fails_on_the_donors_python_yields(install, capsys):
    install("six", {"old_six.py": ""}, version="1.15.0")
    install("dates", {"dates.py": ""}, ["six"])
    assert sent("dates", site_with(pure=["six 1.17.0"])) == ["dates"]
    assert "six 1.17.0 (you have 1.15.0, which fails on Python 3.14)" in capsys.readouterr().err


def test_the_sites_compiled_package_gets_no_later_major_version(install, capsys):
    install("frame", {"frame.so": ""}, version="3.0")
    install("dates", {"dates.py": ""}, version="4.0")
    install("holidays", {"holidays.py": ""}, version="2027.1")
    site = site_with(["frame 3.0 dates holidays"], ["dates 2.9", "holidays 2026.1"])
    assert sent("dates", site) == ["dates"]
    assert sent("frame", site) == ["holidays"]
    assert "(you have 4.0, which is too new for the site's frame)" in capsys.readouterr().err


def test_a_given_wheel_gets_the_users_pure_packages_too(install):
    install("tool", {"tool.so": ""}, ["helper", "binary"])
    install("helper", {"helper.py": ""})
    install("binary", {"binary.so": ""})
    wheels = local_wheels(["tool"], ["tool-2-py3-none-any.whl"], site_with(pure=["helper 2"]))
    assert list(wheels) == ["helper-1.0-py3-none-any.whl"]


def test_an_editable_requirement_is_left_to_the_site(install):
    install("linked", {"__editable___linked_finder.py": ""})
    assert sent("native", site_with(["native 1 linked"], ["linked 2"])) == []


def test_a_slow_download_is_explained_and_a_stalled_one_changes_no_version(install, monkeypatch):
    install("slow", {"slow.so": ""})
    notices = queue.Queue()
    monkeypatch.setattr(site_index, "notify", notices.put)
    monkeypatch.setattr(site_index, "_PATIENT_SECONDS", 0)

    def ask(name):
        assert notices.get(timeout=60) == "waiting for the site to download slow from its mirror"
        stall(name)

    with pytest.raises(lull.LullError, match="could not download slow"):
        sent("slow", site_with(["slow 2"], ask=ask))


TRIED = "try:\n from .{} import f\nexcept ImportError:\n {}"


@pytest.mark.parametrize(
    ("files", "travels"),
    [
        ({"fast.py": ""}, True),
        ({"a.py": TRIED.format("fast", "f = abs")}, True),
        ({"a.py": TRIED.format("b", "pass"), "b.py": "from quick import fast"}, True),
        ({"a.py": TRIED.format("fast", "pass"), "tests/b.py": "import quick.fast"}, True),
        ({}, False),
        ({"a.py": TRIED.format("fast", "raise")}, False),
        ({"a.py": TRIED.format("fast", "pass"), "b.py": "import quick.fast"}, False),
        ({"a.py": TRIED.format("fast", "pass"), "libcore.so": ""}, False),
        ({"__init__.py": "from .b import *", "b.py": "from . import fast"}, False),
    ],
)
def test_a_package_travels_if_its_compiled_modules_are_optional(install, files, travels):
    files = {"__init__.py": "", "fast.cpython-312-x86_64-linux-gnu.so": "", **files}
    install("quick", {f"quick/{name}": text for name, text in files.items()})
    assert sent("quick", site_with(["quick 0.9"])) == ["quick"] * travels
    assert sent("quick", site_with(["quick 1.0"])) == []


def test_pyyaml_runs_without_its_compiled_module(network, script):
    main = script("import yaml\ndef fn(text): return yaml.safe_load(text), yaml.__version__")
    assert_like_loop(main.fn, ["a: [1, 2.5]"])


@pytest.mark.parametrize(
    ("source", "travels"),
    [
        ("def fn(text): return yaml.safe_load(text)", True),
        ("def fn(text): return yaml.load(text, yaml.CSafeLoader)", False),
        ("Loader = yaml.CSafeLoader\ndef fn(text): return yaml.load(text, Loader)", False),
    ],
)
def test_a_job_that_uses_a_compiled_module_gets_the_sites_build(network, script, source, travels):
    network.add_site_package("pyyaml", "6.0")
    lull.submit(script(f"import yaml\n{source}").fn, [""])
    assert ("packages" in network.jobs[0]) == travels


@pytest.fixture
def system_zone(tmp_path, monkeypatch):
    """Puts Vancouver five hours ahead for `zoneinfo`, and six in the system's folder."""
    header = b"TZif" + bytes(16) + struct.pack(">6l", 0, 0, 0, 0, 1, 4)
    for folder, hours in ("conda", 5), ("system", 6):
        (tmp_path / folder / "America").mkdir(parents=True)
        (tmp_path / folder / "America/Vancouver").write_bytes(
            header + struct.pack(">lbb4s", 3600 * hours, 0, 0, b"X")
        )
    monkeypatch.setattr(local_packages, "SYSTEM_FOLDERS", (tmp_path / "system",))
    zoneinfo.reset_tzpath([tmp_path / "conda"])
    yield "America/Vancouver"
    zoneinfo.reset_tzpath()


def test_the_sites_pandas_runs_with_the_users_zones_and_dateutil(
    scientific_gateway, script, system_zone
):
    main = script("""
        import pandas as pd
        def fn(zone):
            noon = pd.Timestamp("2026-12-15 12:00", tz="UTC")
            hours = [noon.tz_convert(prefix + zone).hour for prefix in ("", "dateutil/")]
            from importlib.metadata import distribution
            return hours, distribution("python-dateutil").read_text("WHEEL")
    """)
    with lull.Pool() as pool:
        hours, wheel = pool.apply(main.fn, [system_zone])
    assert hours == [17, 18]
    assert "Generator: lull" in wheel


@pytest.mark.parametrize(
    ("imports", "is_pytz"), [(["pandas"], True), (["pandas", "tzdata"], False)]
)
def test_the_sites_pandas_gets_the_zones_of_the_users_older_one(install, imports, is_pytz):
    install("pandas", {"older_pandas.so": ""}, version="2.3")
    install("pytz", {"pytz/zoneinfo/Europe/Berlin": "of pytz"})
    (wheel,) = local_wheels(imports, [], site_with(["pandas 3.0"])).values()
    rules = zipfile.ZipFile(io.BytesIO(wheel)).read("tzdata/zoneinfo/Europe/Berlin")
    assert (rules == b"of pytz") == is_pytz


def test_the_sites_older_dateutil_gets_the_rules_of_the_users_newer_one(install):
    install("frame", {"frame.so": ""})
    install("python_dateutil", {"later_dateutil.py": ""}, version="4.0")
    site = site_with(["frame 1.0 python_dateutil"], ["python_dateutil 2.9"])
    (wheel,) = local_wheels(["frame"], [], site).values()
    start = datetime.datetime(1950, 1, 1, tzinfo=datetime.timezone.utc)
    times = [start + datetime.timedelta(hours=hours) for hours in range(0, 750_000, 251)]
    for key in ("UTC", "America/Vancouver", "Australia/Lord_Howe", "Europe/Berlin"):
        with zipfile.ZipFile(io.BytesIO(wheel)).open(f"tzdata/system/{key}") as file:
            theirs, ours = dateutil.tz.tzfile(file), zoneinfo.ZoneInfo(key)
        assert [f"{time.astimezone(theirs):%c %z %Z}" for time in times] == [
            f"{time.astimezone(ours):%c %z %Z}" for time in times
        ]


@pytest.mark.parametrize(
    ("specifier", "accepted", "refused"),
    [
        (">=2.8.2", "2.9.0.post0 2.8.2 10", "2.8.1 2.8.2rc1"),
        ("(<2.8, >=2.0.0)", "2 2.7.9", "2.8 1.26"),
        ("~=1.4.2", "1.4.9", "1.5 1.4.1"),
        ("==1.*,!=1.3.*", "1.0 1.30", "2.0 1.3.1"),
        ("==2.41", "2.41.0 2.41+local", "2.41.5"),
    ],
)
def test_specifiers(specifier, accepted, refused):
    versions = f"{accepted} {refused}".split()
    assert [one for one in versions if satisfies(one, specifier)] == accepted.split()


@pytest.mark.parametrize(
    ("mine", "theirs", "accepted", "is_refused"),
    [
        ("2.2", "3.0", [], True),
        ("4.0", "3.0", [], True),
        ("0.24", "1.8", [], True),
        ("2.2", "3.0", ["fast==3.*"], False),
        ("2.2", "4.0", ["fast==3.*"], True),
        ("3.1", "3.0", [], False),
        ("0.13", "0.14", [], False),
        ("2024.1", "2026.1", [], False),
        ("17.0", "22.0", [], False),
    ],
)
def test_another_major_version_is_refused(install, mine, theirs, accepted, is_refused):
    install("fast", {"fast.so": ""}, version=mine)
    install("wrapper", {"wrapper.py": ""}, ["fast"])
    install("plots", {"plots.so": ""}, ["fast"])
    site = site_with([f"fast {theirs}", "plots 1.0 fast"])
    refusals = version_refusals(["fast", "plots", "wrapper"], [], site, set(), accepted)
    assert [*refusals] == ["fast", "wrapper"] * is_refused


@pytest.fixture
def older_numpy(scientific_gateway, monkeypatch):
    monkeypatch.setattr(local_packages.package_named("numpy"), "version", "1.26.4")


def test_only_the_calls_that_use_another_major_version_fail(older_numpy, script):
    main = script("""
        import numpy as np
        def total(values): return int(np.sum(values))
        def lazy(n):
            if n:
                from numpy import sum
                return int(sum([n]))
        def rarely(n): return total([n]) if n else None
    """)
    remedy = r"numpy 2.* \(you have 1.26.4\).*packages=\['numpy==2.\*'\]"
    with lull.Pool() as pool:
        with pytest.raises(lull.LullError, match=remedy):
            pool.map(len, [main.np.ones(2)])
        for function in (main.lazy, main.rarely):
            with pytest.raises(lull.LullError, match=remedy):
                pool.map(function, [1])
            assert pool.map(function, [0]) == [None]
    text = "import numpy as np\ndef run(n): return n and np.pi"
    unused, used = lull.map(text, [0, 1], return_exceptions=True)
    assert unused == 0 and "you have 1.26.4" in str(used)
    assert lull.map(main.total, [[200, 100]], packages=["numpy==2.*"]) == [300]
