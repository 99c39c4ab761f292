"""Names of a file that are equal for the caller are equal on donors."""

import os
import tempfile
from pathlib import Path

import pytest

import lull
from lull._files import other_names
from lull._protocol import caller_platform

pytestmark = pytest.mark.filterwarnings("error::lull.LullWarning")
LINKS = {
    "work/data": "../disk/samples",
    "work/out": "../disk/results",
    "work/log": "../disk/log",
    "work/one": "../disk/single",
    "work/unnamed": "data",
    "disk/samples/latest": "a",
    "disk/samples/leak": "../private",
    "entrance": "work",
    "far/away": "../disk",
}


@pytest.fixture(autouse=True)
def files(tmp_path, monkeypatch):
    for folder in ("work/own", "disk/samples", "disk/results", "far"):
        (tmp_path / folder).mkdir(parents=True)
    for name in ("disk/samples/a", "disk/single", "disk/private", "work/own/\xe9"):
        (tmp_path / name).write_text(ascii(name))
    for name, target in LINKS.items():
        (tmp_path / name).symlink_to(target)
    monkeypatch.chdir(tmp_path / "entrance")
    monkeypatch.setenv("PWD", str(tmp_path / "entrance"))


def copy(paths):
    source, target = paths
    os.makedirs(os.path.dirname(target) or ".", exist_ok=True)
    with tempfile.NamedTemporaryFile(delete=False) as file:
        file.write(Path(source).read_bytes())
    os.replace(file.name, target)
    return os.path.realpath(source).removeprefix("C:").replace(os.sep, "/")


@pytest.mark.parametrize("drive", [None, "C:"])
def test_links_lead_to_the_same_files(network, tmp_path, monkeypatch, capsys, drive):
    platform = caller_platform.CallerPlatform(drive=drive)
    monkeypatch.setattr(caller_platform, "current_platform", lambda: platform)
    copies = {
        "data/a": "out/0",
        os.path.realpath("data/a"): os.path.realpath("out/1"),
        f"{tmp_path}/entrance/own/\xe9": f"{tmp_path}/entrance/out/2",
        "unnamed/latest": "../disk/results/3",
        "../disk/single": "log",
    }
    real = lull.map(copy, copies.items(), shared=["data", "one", "own"], outputs=["out", "log"])
    assert real == [os.path.realpath(source) for source in copies]
    assert all(Path(a).read_text() == Path(b).read_text() for a, b in copies.items())
    assert "left out: leak." in capsys.readouterr().err


@pytest.mark.parametrize(("mirror", "advice"), [(True, "through a link"), (False, "mirror=True")])
def test_a_name_that_donors_lack_is_reported_as_that(open_gateway, mirror, advice):
    cases = [("../far/away/samples/a", "r"), ("../far/away/results/a", "w"), ("data/leak", "r")]
    with lull.Pool(shared="data", outputs="out", mirror=mirror) as pool:
        results = pool.imap(lambda case: open(*case).close(), cases)
        for message in (advice, advice, "exists here but not on donors"):
            with pytest.raises(lull.LullError, match=message):
                next(results)
    assert "disk/private" not in open_gateway.jobs[0].spec["code"]


def test_the_rules_of_macos(network, monkeypatch):
    with monkeypatch.context() as macos:
        macos.setattr(other_names, "_is_one_entry", lambda *_: True)
        copies = [("OWN/E\u0301", "NEW/b"), ("Data/A", "Out/c")]
        lull.map(copy, copies, shared=["own", "data"], outputs=["new", "out"])
    assert Path("new/b").read_text() == Path("own/\xe9").read_text()
    assert Path("out/c").read_text() == Path("data/a").read_text()
    assert lull.map(os.path.exists, ["OWN"], shared="own", outputs=[]) == [os.path.exists("OWN")]


def test_the_donors_own_temporary_folder_can_become_a_link(network):
    layout = {"cwd": "/private/tmp/work", "outputs": [], "links": [["/tmp", "/private/tmp"]]}
    code = f"""
import lull_worker, os, tempfile
lull_worker.record_effects(**{layout})
def run(_):
    tempfile.mkstemp()
    return os.path.samefile("/tmp/work", ".")
"""
    assert lull.map(code, [0], runtime="python") == [True]
