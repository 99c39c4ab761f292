"""A run continues in the other mode and in a later release, or is refused before any change."""

import os
import pathlib
import subprocess
import sys

import pytest
from front_ends import executor, lull_map, pool, restart
from past_clients import client_of

import lull
from lull._resume.saved_results import _resume_folders

pytestmark = pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")

SCRIPT = """
import bz2, gzip, os, sys, time, lull
%(imports)s
WORDS = {"a", "b"}
def note(n, *others):
    with open("out/log", "a") as log:
        print(%(row)s, file=log)
    return time.time_ns(), len(WORDS)
def double(path):
    text = open(path).read()
    with open(path, "w") as file:
        file.write(text * 2)
options = dict(resume="saved", shared=["out"], outputs=["out"], %(options)s)
with lull.Pool(**options) as pool:
    pool.map(double, ["out/a", "out/b"])
    for n in (1, 2, 3):
        print(%(call)s, flush=True)
        if n == 2 and os.path.exists("power-cut"):
            os._exit(0)
"""
LOCAL = {"options": "local=True, processes=1"}
MAP = {"call": "lull.map(note, [n], resume='saved', outputs=['out'])"}
PACKAGE = {"imports": "from dateutil import parser", "row": "parser.parse(f'2020-01-0{n}').day"}


@pytest.fixture
def run(tmp_path, tmp_path_factory):
    for name in ("out/a", "out/b"):
        (tmp_path / name).parent.mkdir(exist_ok=True)
        (tmp_path / name).write_text("x")

    def run(release, **parts):
        """An earlier release is killed after two rows. Returns the output, and the files."""
        defaults = {"imports": "", "row": "n", "options": "", "call": "pool.map(note, [n])"}
        (tmp_path / "main.py").write_text(SCRIPT % {**defaults, **parts})
        (signal := tmp_path / "power-cut").touch()
        if release == "today":
            signal.unlink()
        env = {**os.environ, "PYTHONPATH": str(client_of(release, tmp_path_factory.getbasetemp()))}
        command = [sys.executable, "-B", "main.py"]
        done = subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True)
        assert done.returncode == 0 or "resume= cannot continue" in done.stderr, done.stderr
        files = [file.read_text() for file in sorted(tmp_path.glob("out/*"))]
        return "refused" if done.returncode else done.stdout, files

    return run


@pytest.mark.parametrize(
    "release, parts",
    [
        ("0.4.0", {}),
        ("0.4.0", MAP),
        ("0.5.0", {}),
        ("0.5.0", MAP),
        ("0.5.0", LOCAL),
        ("format 21", {}),
        ("format 21", LOCAL),
    ],
)
def test_a_run_of_an_earlier_release_continues(open_gateway, run, release, parts):
    before, _ = run(release, **parts)
    after, files = run("today", **parts)
    assert after.startswith(before) and files == ["xx", "xx", "1\n2\n3\n"]
    assert run("today", **parts) == (after, files)


@pytest.mark.parametrize(
    "release, parts, outcome",
    [("0.4.0", {}, "refused"), ("0.4.0", MAP, "refused"), ("0.5.0", {}, "continued")],
)
def test_a_run_with_a_package_appends_no_row_twice(
    open_gateway, with_wheels, run, release, parts, outcome
):
    open_gateway.donor = with_wheels
    open_gateway.call("addSitePackage", "python_dateutil")
    run(release, **PACKAGE, **parts)
    printed, files = run("today", **PACKAGE, **parts)
    is_refused = outcome == "refused"
    assert (printed == "refused", files[2]) == (is_refused, "1\n2\n" if is_refused else "1\n2\n3\n")


@pytest.mark.parametrize(
    "before, after",
    [
        ({}, {"row": "-n"}),
        ({}, LOCAL),
        ({**LOCAL, "row": "os.getenv('ALPHA', n)"}, {}),
        ({**LOCAL, "call": "pool.starmap(note, [(n, gzip.compress)])"}, {}),
        ({**LOCAL, "call": "pool.starmap(note, [(n, iter([]))])"}, {}),
    ],
)
def test_a_run_of_0_5_0_that_cannot_be_trusted_is_refused(open_gateway, run, before, after):
    _, files = run("0.5.0", **before)
    assert run("today", **{**before, **after}) == ("refused", files)


@pytest.mark.parametrize("front_end", [lull_map, pool, executor])
@pytest.mark.parametrize("begins_locally", [True, False])
def test_either_mode_continues_the_others_run(
    open_gateway, script, capsys, front_end, begins_locally
):
    main = script(
        """
        import collections, pathlib, time
        Stamp = collections.namedtuple("Stamp", "time")
        def work(n):
            print(n)
            pathlib.Path(f"out/{n}").write_text("x")
            with open("out/log", "a") as log: log.write(str(n))
            return Stamp(time.time_ns())
        """,
        {"out/log": ""},
    )

    def run(count, is_local):
        restart()
        options = {"local": True, "processes": 1} if is_local else {}
        with front_end(resume="saved", outputs=["out"], **options) as map:
            return map(main.work, range(count))

    first = run(2, begins_locally)
    pathlib.Path("out/0").unlink()
    capsys.readouterr()
    if front_end is lull_map:
        # The items of `lull.map` count as different calls in each mode.
        with pytest.raises(lull.LullError, match="has changed out/log already"):
            run(3, not begins_locally)
        return
    second = run(3, not begins_locally)
    assert second[:2] == first and type(second[0]) is main.Stamp
    assert sorted(capsys.readouterr().out.split()) == [*"012"]
    assert run(3, begins_locally) == second
    assert pathlib.Path("out/0").exists()
    assert sorted(pathlib.Path("out/log").read_text()) == [*"012"]


@pytest.mark.parametrize("options", [{}, {"local": True, "processes": 1}])
@pytest.mark.parametrize("mode", "aw")
def test_what_another_script_has_written_is_new_input(open_gateway, script, options, mode):
    main = script(
        f"""
        import functools, pathlib
        def prepare(text):
            with open("out/table", "{mode}") as table: table.write(text)
        @functools.cache
        def load(): return pathlib.Path("out/table").read_text()
        def analyse(_): return load()[-1]
        """,
        {"out/table": ""},
    )

    def run(function, items):
        for folder in _resume_folders.values():
            folder.history.finish()
        restart()
        with pool(resume="saved", shared=["out"], outputs=["out"], **options) as map:
            return map(function, items)

    for text in "12":
        run(main.prepare, [text])
        assert run(main.analyse, [0, 1]) == [text, text]
