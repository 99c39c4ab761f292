import json
import os
import pathlib
import sys
from unittest import mock

import pytest

import lull
from lull._files.output_writer import OutputWriter
from lull._files.quarantine import quarantined_path

CASES = pathlib.Path(__file__).parents[2] / "client/node/testing/output-cases.json"
TABLE = json.loads(CASES.read_bytes())


@pytest.fixture
def cwd(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    for name in TABLE["files"] + TABLE["executables"]:
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch(0o644 if name in TABLE["files"] else 0o755)
    for name, target in TABLE["links"].items():
        (tmp_path / name).symlink_to(target)
    for name, path in TABLE["variables"].items():
        monkeypatch.setenv(name, str(tmp_path / path))
    return tmp_path


@pytest.mark.parametrize("case", TABLE["cases"], ids=lambda case: case["name"])
def test_the_outputs_of_every_client(cwd, case):
    """Pools, `lull.map` and `lull map --outputs` all use this writer."""
    out = cwd / case["output"]
    for path in case["paths"]:
        try:
            with mock.patch.object(sys, "platform", case.get("platform", sys.platform)):
                OutputWriter().write([(0, path, b"0", False)], [str(out)])
        except lull.LullError:
            assert case["is"] == "refused", path
        else:
            assert case["is"] != "refused", path
            file = out / (path if case["is"] == "written" else quarantined_path(path))
            assert (file.read_text(), file.stat().st_mode & 0o111) == ("0", 0)
        is_in_place = (out / path).exists() and (out / path).read_text() == "0"
        assert is_in_place == (case["is"] == "written"), path


def test_calls_may_append_only_to_a_script_that_they_created(cwd):
    first = OutputWriter()
    for writer, data in ((first, b"0"), (first, b"1"), (OutputWriter(), b"01")):
        writer.write([(0, "chart5.js", data, True)], [str(cwd)])
    assert (cwd / "chart5.js").read_text() == "01"


def test_an_absolute_path_is_refused(tmp_path):
    with pytest.raises(lull.LullError, match="which is refused"):
        OutputWriter().write([(0, str(tmp_path / "a"), b"0", False)], [str(tmp_path)])


def test_what_is_named_beside_the_working_folder_is_written(cwd):
    paths = ["package.json", "report/plot.js"]
    outputs = [str(cwd / name) for name in (".", "package.json", "report")]
    OutputWriter().write([(0, path, b"0", False) for path in paths], outputs)
    assert [(cwd / path).read_text() for path in paths] == ["0", "0"]


def test_an_imported_archive_and_a_short_name_are_quarantined(cwd, monkeypatch):
    paths = ["modules.zip", "PACKAG~1.JSO"]
    for path in paths:
        (cwd / path).touch()
    monkeypatch.syspath_prepend(cwd / "modules.zip")
    with mock.patch("os.listdir", return_value=["package.json"]):
        OutputWriter().write([(0, path, b"0", True) for path in paths], [str(cwd)])
    assert [(cwd / path).read_text() for path in paths] == ["", ""]


def test_a_quarantined_file_costs_no_result_and_no_other_file(network, script, tmp_path, capsys):
    main = script("""
        from pathlib import Path
        def fn(name): return Path(name).write_text("new") + Path(name + ".csv").write_text("1")
    """)
    assert lull.map(main.fn, ["lull.cmd", "data"], outputs=["."]) == [4, 4]
    assert {"lull.cmd.csv", "data", "data.csv"} < set(os.listdir())
    assert (tmp_path / quarantined_path("lull.cmd")).read_text() == "new"
    assert "'lull.cmd' could be run or loaded here" in capsys.readouterr().err


@pytest.mark.parametrize("is_appended", [False, True])
@pytest.mark.parametrize("has_modes", [False, True])
def test_a_table_with_mode_777_is_no_program(tmp_path, monkeypatch, is_appended, has_modes):
    def refuse(*_):
        raise PermissionError(1, "Operation not permitted")

    table = tmp_path / "a.csv"
    table.write_text("old")
    table.chmod(0o777)
    if not has_modes:
        monkeypatch.setattr(os, "chmod", refuse)
    OutputWriter().write([(0, "a.csv", b"new", is_appended)], [str(tmp_path)])
    assert table.read_text() == ("oldnew" if is_appended else "new")
    if has_modes:
        assert table.stat().st_mode & 0o777 == 0o666
