"""Donors treat paths and text files as the caller's machine does."""

import ntpath
import os
import pathlib
import types

import pytest
import windows_cases
from windows_cases import ANSWERS, OUTPUTS, evaluate

import lull
from lull._base import paths
from lull._protocol import caller_platform
from lull._protocol.caller_platform import CallerPlatform


@pytest.fixture
def call_from(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    windows_cases.create_files()

    def choose(*platform):
        monkeypatch.setattr(caller_platform, "current_platform", lambda: CallerPlatform(*platform))

    return choose


@pytest.mark.parametrize("drive", ["C:", r"\\server\share"])
def test_the_rules_of_windows(network, call_from, drive):
    call_from("cp1252", drive)
    # Only a drive letter has two characters.
    sources = [source for source in ANSWERS if drive == "C:" or "[2:]" not in source]
    answers = lull.map(evaluate, sources, shared=["data"], outputs=["out"])
    assert dict(zip(sources, answers)) == {source: ANSWERS[source] for source in sources}
    assert windows_cases.take_outputs() == OUTPUTS


def test_the_next_job_has_its_own_rules(network, call_from):
    source = "os.path.join('a', 'b'), os.path.exists('DATA'), open('data/B.TXT').encoding.lower()"
    answers = []
    for platform in (("cp932", "C:"), (), ("iso8859-1",)):
        call_from(*platform)
        answers += lull.map(evaluate, [source], shared=["data"])
    assert answers == [
        ("a\\b", True, "cp932"),
        ("a/b", False, "utf-8"),
        ("a/b", False, "iso8859-1"),
    ]


def test_a_pool_sends_paths_and_reports_what_is_not_shared(open_gateway, call_from, capsys):
    call_from("cp1252", "C:")

    def describe(path):
        print("\xe9")
        return isinstance(path, pathlib.WindowsPath), str(path), path.read_text(), path.parent

    with lull.Pool(shared=["data/a.txt", "data/Sub"]) as pool:
        answer = pool.apply(describe, [pathlib.Path("data/Sub/c.txt")])
        assert answer == (True, "data\\Sub\\c.txt", "c", pathlib.Path("data/Sub"))
        with pytest.raises(lull.LullError, match=r"data/B\.TXT, which exists here but not on"):
            pool.apply(os.path.exists, ["data\\B.TXT"])
    assert capsys.readouterr().out == "\xe9\n"


def test_numpy_writes_text_as_on_windows(scientific, call_from):
    call_from("cp1252", "C:")

    def convert(path):
        import numpy as np

        np.savetxt("out\\t", np.loadtxt(path, delimiter=","), "%d", header="\xe9")

    lull.map(convert, ["data\\_D.csv"], shared=["data"], outputs=["out"])
    assert windows_cases.take_outputs() == {"t": b"# \xe9\r\n1\r\n2\r\n"}


@pytest.mark.soak_only
def test_libraries_find_their_own_files(scientific, call_from):
    call_from("cp1252", "C:")

    def analyse(path):
        import matplotlib.pyplot as plt
        import pandas as pd
        from scipy import io, stats
        from sklearn.datasets import load_iris

        pd.read_csv(path, header=None).to_csv("out\\t", index=False)
        io.savemat("out\\m.mat", {"points": stats.qmc.Sobol(2).random(2)})
        plt.title("$x^2$")
        plt.savefig("out\\p.png")
        return load_iris().data.shape

    assert lull.map(analyse, ["data\\_d.csv"], shared=["data"], outputs=["out"]) == [(150, 4)]
    outputs = windows_cases.take_outputs()
    assert (sorted(outputs), outputs["t"]) == (["m.mat", "p.png", "t"], b"0,1\r\n1,2\r\n")


def test_the_client_compares_paths_as_windows_does(monkeypatch):
    monkeypatch.setattr(paths, "os", types.SimpleNamespace(name="nt", path=ntpath, sep="\\"))
    assert paths.is_within("c:\\OUT\\a", "C:\\out")
    assert not paths.is_within("C:\\outer", "C:\\out")
    assert paths.relative_path("C:\\a\\b\\c", "C:\\a") == "b/c"
    assert paths.relative_path("D:\\a", "C:\\a") == "D:/a"
    known = {paths.drive_of(r"\\Host\share\work")}
    assert paths.is_safe_to_look_up("//host/share/a", known)
    assert not paths.is_safe_to_look_up("//other/share/a", known)
