"""Without a site, a table gives the rows, warnings and errors that a job would."""

import pathlib

import pytest

import lull
from lull._options.inputs import Inputs
from lull._transport import tables
from lull._transport.command import LullCommand

ECHO = "def run(row, task): return row"


@pytest.fixture
def table(tmp_path, monkeypatch):
    monkeypatch.chdir(pathlib.Path(__file__).parents[3])
    command = ["node", "--import", "tsx", "web/terminal/main.ts"]
    monkeypatch.setattr(tables, "find_command", lambda: LullCommand(command))
    lines = ["$name;2;1;ok;zip;mixed", "é;1,5;-0;true;1;1", "b;2;;false;2;2", "c;;3;;3;3"]
    lines += ["d;-0,0;900719925474099;true;4;4", "e;1e30;5;true;5;five"]
    (path := tmp_path / "rows.csv").write_text("\n".join(lines), encoding="utf-8")
    return path


def test_rows_and_warnings_are_the_same(table, open_gateway):
    description = {"table": table, "header": 1, "types": {"zip": "text", "ok": "boolean"}}
    with pytest.warns() as there:
        expected = lull.map(ECHO, **description)
    with pytest.warns() as here:
        assert repr(tables.read_table(description)) == repr(expected)
    assert [str(one.message) for one in here] == [str(one.message) for one in there]


def test_an_error_is_the_same(table, open_gateway):
    description = {"table": table}
    with pytest.raises(lull.LullError) as there:
        lull.map(ECHO, **description)
    with pytest.raises(lull.LullError) as here:
        tables.read_table(description)
    assert (str(here.value), here.value.code) == (str(there.value), there.value.code)


def test_a_large_table_is_refused_before_anything_starts(tmp_path):
    with open(tmp_path / "large.csv", "wb") as file:
        file.truncate(2**26 + 1)
    with pytest.raises(lull.LullError, match="at most 64 MiB"):
        Inputs(None, {"table": file.name})


@pytest.mark.parametrize("command", [None, LullCommand(["node", "absent.mjs"])])
def test_missing_software_is_named(table, monkeypatch, command):
    monkeypatch.setattr(tables, "find_command", lambda: command)
    with pytest.raises(lull.LullError, match="table= needs Lull's command line"):
        tables.read_table({"table": table})
