"""A local result is reused while all that its call has used is unchanged, and never after that."""

import bz2
import contextlib
import functools
import gzip
import multiprocessing
import os
import pathlib
import py_compile
import sqlite3
import sys

import pytest
from test_local import no_site, pytestmark  # noqa: F401
from test_local_resume import run, text

import lull

SOURCE = """
    import contextlib, functools, glob, importlib.util, os, runpy, sqlite3, sys, time
    from pathlib import Path
    def load(path):
        spec = importlib.util.spec_from_file_location("loaded", path)
        spec.loader.exec_module(module := importlib.util.module_from_spec(spec))
        return module
    def query(sql, name="data.db"):
        with contextlib.closing(sqlite3.connect(name, uri=True)) as connection, connection:
            return connection.execute(sql).fetchall()
    def attached(sql):
        return sqlite3.connect("").execute("ATTACH 'data.db' AS d").execute(sql).fetchall()
    @functools.cache
    def cached(): return os.getenv("ALPHA")
    def work(item): return %s, time.time_ns()
"""


def set_variable(value):
    os.environ["ALPHA"] = str(value)


def add_variable(value):
    os.environ[f"ALPHA{value}"] = ""


def write_code(value):
    # The file's size differs too, because Python trusts bytecode of the same size and second.
    pathlib.Path("plugin.py").write_text(f"import os\nALPHA = {value}{' ' * value}")
    py_compile.compile("plugin.py")


def write_database(value):
    with contextlib.closing(sqlite3.connect("data.db")) as connection, connection:
        connection.execute("CREATE TABLE IF NOT EXISTS settings (alpha)")
        connection.execute("INSERT INTO settings VALUES (?)", [value])


def create_file(value):
    pathlib.Path(f"flag{value}").touch()


def move_link(value):
    pathlib.Path(f"version{value}").write_text(str(value))
    pathlib.Path("current").unlink(missing_ok=True)
    pathlib.Path("current").symlink_to(f"version{value}")


def set_argument(value):
    sys.argv[1:] = [str(value)]


USES = [
    ("sys.argv[1]", set_argument),
    ("Path('current').read_text()", move_link),
    ("os.environ['ALPHA']", set_variable),
    ("cached()", set_variable),
    ("os.path.expandvars('$ALPHA')", set_variable),
    ("dict(os.environ)['ALPHA']", set_variable),
    ("'ALPHA2' in os.environ", add_variable),
    ("[name for name in os.environ if name.startswith('ALPHA')]", add_variable),
    ("load('plugin.py').ALPHA", write_code),
    ("runpy.run_path('plugin.py')['ALPHA']", write_code),
    ("__import__('nigulp'[::-1]).ALPHA", write_code),
    ("query('SELECT * FROM settings')", write_database),
    ("query('SELECT * FROM settings', 'file:data.db?mode=ro')", write_database),
    ("attached('SELECT * FROM settings')", write_database),
    ("Path('flag2').exists()", create_file),
    ("glob.glob('flag2')", create_file),
    ("os.path.getsize('plugin.py')", write_code),
]


@pytest.fixture(autouse=True)
def own_environment(monkeypatch):
    monkeypatch.setattr(sys, "argv", ["main.py"])
    before = dict(os.environ)
    yield
    os.environ.clear()
    os.environ.update(before)


@pytest.mark.parametrize("use, change", USES)
def test_what_a_call_has_read_counts(script, use, change):
    main = script(SOURCE % use)
    change(1)
    first = run(main.work)
    # Another terminal has other values for these variables.
    os.environ.update(OLDPWD="elsewhere", SSH_TTY="other")
    assert run(main.work) == first
    change(2)
    second = run(main.work)
    assert [value for value, _ in second] == [main.work(0)[0]] * 2 != [first[0][0]] * 2


def test_what_an_initializer_has_read_counts(script):
    main = script("""
        import os
        def begin():
            global alpha
            alpha = os.environ["ALPHA"]
        def work(_): return alpha
    """)
    for value in "12":
        set_variable(value)
        assert run(main.work, initializer=main.begin) == [value] * 2


@pytest.mark.parametrize(
    "setup, use",
    [
        ("cached()", "cached()"),
        ("import string; string.alpha = os.getenv('ALPHA')", "string.alpha"),
        ("import string; string.alpha = lambda v=os.getenv('ALPHA'): v", "string.alpha()"),
    ],
)
def test_what_a_fork_has_from_the_script_counts(script, monkeypatch, setup, use):
    monkeypatch.setattr("string.alpha", None, raising=False)

    def run_with(value):
        set_variable(value)
        return run(script(f"{SOURCE % use}    {setup}").work)

    first = run_with(1)
    assert run_with(1) == first and [value for value, _ in run_with(2)] == ["2"] * 2


@pytest.mark.parametrize(
    "use",
    [
        "subprocess.check_output(['cat', 'in.txt'])",
        "os.popen('cat in.txt').read()",
        # This stands for any compiled library that is not known to leave its files to Python.
        "zmq.has('ipc') and item",
    ],
)
def test_an_unwatched_input_counts_only_if_it_is_shared(script, capsys, use):
    main = script(SOURCE % use + "    import subprocess, zmq", {"in.txt": "1"})
    assert run(main.work) != run(main.work)
    assert "whose input it cannot watch" in capsys.readouterr().err
    first = run(main.work, shared=["in.txt"])
    assert run(main.work, shared=["in.txt"]) == first
    pathlib.Path("in.txt").write_text("2")
    second = run(main.work, shared=["in.txt"])
    assert first != second != run(main.work)


def test_a_library_that_only_the_script_uses_does_not_count(script):
    main = script(
        SOURCE % "numpy.sqrt(4), platform.processor()" + "    import numpy, platform, zmq"
    )
    assert run(main.work) == run(main.work)


def test_the_time_zone_and_cached_lines_count(script):
    main = script(
        SOURCE % "linecache.getline('in.txt', 1)" + "    import linecache", {"in.txt": "1"}
    )
    main.work(0)
    first = run(main.work)
    os.environ["TZ"] = "Pacific/Chatham"
    assert run(main.work) != first
    pathlib.Path("in.txt").write_text("2")
    assert run(main.work)[0][0] == "2\n"


def test_a_connection_in_a_cache_keeps_calls_from_being_saved(script, capsys):
    setup = "    connect = functools.cache(lambda: sqlite3.connect(':memory:'))\n    connect()"
    main = script(SOURCE % "bool(connect())" + setup)
    assert run(main.work) != run(main.work)
    assert "an object in the cache of" in capsys.readouterr().err


def test_rows_are_inserted_again_into_an_emptied_table(script):
    main = script(SOURCE % "query(f'INSERT INTO results VALUES ({item})')")
    main.query("CREATE TABLE results (value)")
    for _ in range(2):
        main.query("DELETE FROM results")
        assert run(main.work, [1, 2]) == run(main.work, [1, 2])
        assert main.query("SELECT * FROM results") == [(1,), (2,)]


def test_an_unregistered_module_is_refused_with_a_remedy_that_works(script, monkeypatch):
    write_code(1)
    main = script(SOURCE % "plugin.ALPHA" + "    plugin = load('plugin.py')")
    with pytest.raises(lull.LullError, match=r'sys.modules\["loaded"\] = module'):
        run(main.work)
    monkeypatch.setitem(sys.modules, "loaded", main.plugin)
    assert run(main.work)[0][0] == 1


def test_rows_in_the_write_ahead_log_count(script):
    main = script(SOURCE % "query('SELECT * FROM settings')")
    # An open connection keeps the log from being merged into the database.
    with contextlib.closing(sqlite3.connect("data.db")) as connection:
        connection.execute("PRAGMA journal_mode = WAL").execute("SELECT * FROM sqlite_master")
        write_database(1)
        run(main.work)
        write_database(2)
        second = run(main.work)
    assert second[0][0] == [(1,), (2,)] and run(main.work) == second


def test_no_row_is_inserted_twice(script):
    main = script(SOURCE % "query(f'INSERT INTO results SELECT {item} * max(alpha) FROM settings')")

    def create():
        write_database(5)
        main.query("CREATE TABLE results (value)")

    create()
    for items in ([1], [1, 2]):
        run(main.work, items)
    write_database(7)
    with pytest.raises(lull.LullError, match="the database data.db has changed"):
        run(main.work, [1, 2])
    assert main.query("SELECT * FROM results") == [(5,), (10,)]


@pytest.mark.parametrize(
    "use, first, second",
    [
        ("list(item)", lambda: zip([1], [2]), lambda: zip([3], [2])),
        ("list(item)", lambda: map(abs, range(1)), lambda: map(abs, range(2))),
        ("list(item['in'])", lambda: {"in": iter({1: 2})}, lambda: {"in": iter({2: 2})}),
        ("len(item(b''))", lambda: gzip.compress, lambda: bz2.compress),
        (
            "len(item())",
            *(functools.partial(functools.partial, m.compress, b"") for m in (gzip, bz2)),
        ),
    ],
)
def test_arguments_of_odd_types_are_told_apart(script, use, first, second):
    main = script(SOURCE % use)
    saved = run(main.work, [first()])
    assert run(main.work, [second()])[0][0] == main.work(second())[0] != saved[0][0]
    assert run(main.work, [first()]) == saved


def test_the_version_of_a_passed_function_counts(script, install, tmp_path):
    main = script(SOURCE % "item()")
    for version in "12":
        for old in tmp_path.glob("site-packages/*.dist-info"):
            old.rename(old.with_suffix(""))
        install("tool", {"tool.py": f"def f(): return {version * int(version)}"}, version=version)
        sys.modules.pop("tool", None)
        assert run(main.work, [__import__("tool").f])[0][0] == int(version * int(version))
    del sys.modules["tool"]


def test_a_call_without_a_fingerprint_runs_again_or_is_refused(script, capsys):
    main = script(SOURCE % "item[1] and Path('log').open('a').write(item[1])")
    with multiprocessing.Manager() as manager:
        shared = manager.list()
        assert run(main.work, [(shared, "")]) != run(main.work, [(shared, "")])
        assert "does not save calls of work() that use a ListProxy" in capsys.readouterr().err
        run(main.work, [(shared, "a")])
        with pytest.raises(lull.LullError, match="it uses a ListProxy"):
            run(main.work, [(shared, "a")])
    assert text("log") == "a"
