"""The files of `lull.map`. test_call_files.py has the rules that it shares with pools."""

import pathlib

import pytest

import lull

SCRIPT = """
import os, pathlib, sqlite3

def convert(path, task):
    (task.args / path.name).write_text(path.read_text().upper())
    with open("out/list", "a") as file:
        print(path.name, file=file)
    return path.name

def run(source, task):
    return eval(source, {"os": os, "pathlib": pathlib, "sqlite3": sqlite3, "task": task})
"""


@pytest.fixture
def main(script, tmp_path, monkeypatch):
    monkeypatch.setenv("XDG_DATA_HOME", str(tmp_path / "home"))
    return script(SCRIPT, {"data/a": "one", "data/b": "two", "out/list": "old\n", "run.ini": ""})


def test_outputs_are_written_once_and_in_input_order(network, main):
    network.workers, out = 2, pathlib.Path("out").absolute()
    paths = [pathlib.Path("data/b"), pathlib.Path("data/a").absolute()]
    job = lull.submit(main.convert, paths, args=out, shared=["data"], outputs=["out"])
    assert list(job) == job.results() == ["b", "a"]
    files = {file.name: file.read_text() for file in out.iterdir()}
    assert files == {"a": "ONE", "b": "TWO", "list": "old\nb\na\n"}


def test_another_process_collects_outputs_only_if_it_names_them(network, main):
    job = lull.submit(main.run, ["pathlib.Path('out/new').write_text('x')"], outputs=["out"])
    with pytest.warns(match="To save them"):
        assert lull.job(job.id).results() == [1]
    with pytest.raises(lull.ItemError, match="in their order: out"):
        lull.job(job.id, outputs=["data", "out"]).results()
    assert not pathlib.Path("out/new").exists()
    assert lull.job(job.id, outputs=["out"]).results() == [1]
    assert pathlib.Path("out/new").read_text() == "x"


def test_with_outputs_a_difference_fails_the_item(network, main):
    items = ["1", "open('stray', 'w').close()", "os.path.exists('run.ini')"]
    first, stray, unshared = lull.map(main.run, items, outputs=["out"], return_exceptions=True)
    assert first == 1 and "outputs=" in str(stray) and "shared=" in str(unshared)


def test_outputs_need_neither_mirror_nor_strict(network, main):
    items = ["os.getcwd()", "pathlib.Path('out/new').write_text('x')", "os.path.exists('run.ini')"]
    cwd, *others = lull.map(main.run, items, outputs=["out"], mirror=False, strict=False)
    assert cwd != str(pathlib.Path.cwd()) and others == [1, False]
    assert pathlib.Path("out/new").read_text() == "x"


def test_a_checkpoint_that_would_lose_an_output_is_skipped(network, main, capsys):
    steps = "task.checkpoint(0)", "open('out/x', 'a').close()"
    lull.map(main.run, [f"len([{a}, {b}])" for a, b in (steps, steps[::-1])], outputs=["out"])
    assert "item 1: Lull: checkpoints are skipped" in capsys.readouterr().err


def test_a_module_finds_its_data_by_its_own_path(network, script, monkeypatch):
    source = """
        from pathlib import Path
        def fn(name): return (Path(__file__).resolve().parent / name).read_text()
    """
    main = script("from reader import fn", {"reader.py": source, "data": "x", "far/away": ""})
    monkeypatch.chdir("far")
    assert lull.map(main.fn, ["data"], shared=["../data"], mirror=True) == ["x"]
