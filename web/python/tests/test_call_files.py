"""Calls read and write the user's files, and donors can touch no others."""

import os
import pathlib
import shutil

import pytest
from open_gateway import encoded, sent

import lull
from lull._files.output_writer import OutputWriter
from lull._protocol.effects import WITH_EFFECTS

SCRIPT = """
import configparser, glob, logging, os, pathlib, shutil, sqlite3, tempfile, zipfile

def run(source):
    return eval(source, {m.__name__: m for m in (configparser, glob, os, pathlib, shutil, sqlite3)})

def convert(path):
    name = os.path.basename(path)
    with tempfile.TemporaryDirectory() as scratch:
        os.mkdir(f"{scratch}/new")
        shutil.copy(path, f"{scratch}/new/copy")
        os.rename(f"{scratch}/new", f"out/{name}")
    with zipfile.ZipFile(f"out/zips/{name}.zip", "w") as archive:
        archive.writestr(zipfile.ZipInfo(name), pathlib.Path(path).read_text())
    with open("out/list", "a") as file:
        print(name, file=file)
    logger = logging.getLogger("convert")
    if not logger.handlers:
        logger.addHandler(logging.FileHandler("log"))
    logger.error(name)
"""


@pytest.fixture
def main(script, tmp_path, monkeypatch):
    module = script(SCRIPT, {"far/c": "three"})
    for folder in ("data", "out/zips"):
        (tmp_path / "work" / folder).mkdir(parents=True)
    monkeypatch.chdir(tmp_path / "work")
    for name in ("data/a", "data/b", "data/.key", "out/list", "run.ini"):
        pathlib.Path(name).write_text(f"{name}\n")
    return module


def files_in(folder):
    return {str(p): p.read_bytes() for p in pathlib.Path(folder).rglob("*") if p.is_file()}


@pytest.mark.filterwarnings("error::lull.LullWarning")
def test_files_are_read_by_their_usual_paths_and_outputs_come_back(open_gateway, main):
    with lull.Pool(shared=["data", "../far"], outputs=["out", "log"]) as pool:
        pool.map(main.convert, [pathlib.Path("data/a"), os.path.abspath("data/b"), "../far/c"])
        files = files_in(".")
    assert [files[f"out/{name}/copy"] for name in "abc"] == [b"data/a\n", b"data/b\n", b"three"]
    assert main.zipfile.ZipFile("out/zips/c.zip").read("c") == b"three"
    assert sorted(files["out/list"].split()) == [b"a", b"b", b"c", b"out/list"]
    assert sorted(files["log"].split()) == [b"a", b"b", b"c"]
    assert not any(b".key" in content for _, content in open_gateway.objects)


def test_an_output_keeps_a_date_that_was_copied_or_set(open_gateway, main):
    for path in ("data/a", "run.ini"):
        os.utime(path, (0, 1_556_971_200.5))
    touch = "pathlib.Path('out/{0}').write_text('x'), os.utime('out/{0}', (0, 7))".format
    sources = [
        "shutil.copy2('data/a', 'out/a')",
        touch("b"),
        f"{touch('c')}, open('out/c', 'w').close()",
    ]
    with lull.Pool(shared=["data", "run.ini"], outputs=["out"]) as pool:
        pool.map(main.run, sources, chunksize=1)
        pool.apply(shutil.copy2, [pathlib.Path("run.ini"), "out/d"])
    a, b, c, d = (os.path.getmtime(f"out/{name}") for name in "abcd")
    assert (a, b, d) == (1_556_971_200.5, 7, a)
    assert c > a


def test_what_would_differ_from_a_local_run_is_an_error(open_gateway, main):
    cases = {
        "configparser.ConfigParser().read('run.ini')": "run.ini.*shared=",
        "list(os.walk('../far'))": "far.*shared=",
        "os.path.exists('data/.key')": "key.*shared=",
        "os.path.exists('out/list') or open('out/list', 'w').close()": "do not see the files in",
        "open('out/list', 'a').close() or open('out/list').read()": "do not see the files in",
        "[file.tell() for file in [open('out/list', 'a')]]": "do not see the files in",
        "os.listdir('out')": "do not see the files in",
        "sqlite3.connect('out/list').close()": "do not see the files in",
        "shutil.copy('data/a', 'copy')": "copy.*outputs=",
        "open('../far/d', 'w')": "far/d.*outputs=",
        "os.symlink('../run.ini', 'out/link')": "out/link",
        "os.remove('data/b')": "removed or renamed data/b",
    }
    before = files_in("..")
    with lull.Pool(shared="data", outputs="out") as pool:
        assert pool.apply(main.run, ["os.path.exists('nowhere')"]) is False
        results = pool.imap(main.run, cases)
        for message in cases.values():
            with pytest.raises(lull.LullError, match=message):
                next(results)
    assert files_in("..") == before


def test_no_refusal_advises_sharing_credentials(open_gateway, main):
    os.rename("data/.key", "data/.env")
    cases = ["os.listdir('data')", "os.path.exists('data/.env')", "os.path.exists('run.ini')"]
    with lull.Executor(shared=["data"]) as pool:
        errors = [str(pool.submit(main.run, case).exception()) for case in cases]
    said = [("data/.env" in error, "shared=" in error) for error in errors]
    assert said == [(True, False), (True, False), (False, True)]
    assert all("strict=False" in error for error in errors[:2])


def test_without_mirror_an_absolute_path_has_only_its_last_name(open_gateway, main):
    far = os.path.abspath("../far")
    with lull.Executor(shared=[far]) as pool:
        assert pool.submit(main.run, "os.path.exists('far/c')").result()
        with pytest.raises(lull.LullError, match="know by another path"):
            pool.submit(main.run, f"os.path.exists('{far}/c')").result()
    assert os.getcwd() not in open_gateway.jobs[0].spec["code"]


def test_mirror_alone_gives_donors_the_absolute_paths(open_gateway, main):
    checks = [f"os.path.exists('{path}')" for path in (os.path.abspath("data/a"), "../far/c")]
    with lull.Executor(shared=["data", "../far"], mirror=True) as pool:
        assert list(pool.map(main.run, checks)) == [True, True]


def test_an_output_does_not_travel_as_an_argument(open_gateway, main):
    with lull.Pool(outputs="out") as pool, pytest.raises(lull.LullError, match="do not see"):
        pool.apply(os.path.getsize, [pathlib.Path("out/list")])


def test_the_script_and_its_calls_share_a_log_file(open_gateway, main, script, monkeypatch):
    logger, handler = main.logging.getLogger("common"), main.logging.FileHandler("log", "w")
    monkeypatch.setattr(main.logging.root, "handlers", [])
    monkeypatch.setattr(logger, "handlers", [handler])
    source = "import logging\ndef log(): logging.getLogger('common').error('donor')"
    with lull.Pool(outputs="log") as pool:
        pool.apply(script(source).log)
    logger.error("script")
    handler.close()
    assert pathlib.Path("log").read_text() == "donor\nscript\n"


def test_a_later_call_sees_shared_output_once_the_pool_was_idle(open_gateway, main):
    with lull.Pool(shared="out", outputs="out") as pool:
        pool.apply(main.run, ["pathlib.Path('out/list').write_text('new')"])
        assert pool.apply(main.run, ["pathlib.Path('out/list').read_text()"]) == "new"


def deliver_effects(gateway, pool, *effects):
    results = [pool.apply_async(abs, [0]) for _ in effects]
    lines = (encoded(at, {WITH_EFFECTS: (0, one)}) for at, one in enumerate(effects))
    gateway.deliver(sent(gateway, len(effects)), *lines)
    return results


def test_calls_that_replace_one_file_are_reported(manual, main):
    write = {"written": [(0, "list", b"new", False)]}
    with lull.Pool(outputs="out") as pool, pytest.warns(match="Several calls wrote"):
        for result in deliver_effects(manual, pool, write, write):
            result.get()


def test_a_call_whose_files_have_changed_runs_again(open_gateway, main):
    increment = "(p := pathlib.Path('out/list')).write_text(p.read_text() + '+')"
    with lull.Pool(shared="out", outputs="out") as pool:
        pool.map(main.run, [increment] * 3)
    assert files_in("out") == {"out/list": b"out/list\n+++"}


def test_an_unshared_file_is_reported_unasked_and_later_calls_get_a_new_job(manual, main, capsys):
    with lull.Pool() as pool:
        results = deliver_effects(manual, pool, {"missing": ["run.ini"]})
        results[0].wait()
        pool.apply_async(abs, [0])
        manual.until(lambda: len(manual.jobs) == 2)
    assert not results[0].successful()
    assert capsys.readouterr().err.count("looked for run.ini") == 1


def test_a_hostile_donor_can_write_nothing_else(manual, main):
    os.symlink("../data", "out/folder")
    os.symlink("../run.ini", "out/link")
    os.symlink("../absent", "out/dangling")
    os.link("data/a", "out/hard")
    os.mkfifo("out/pipe")
    for name, content in {"tool": b"", "a.pl": b"#!", "a.out": b"\x7fELF", "run.sh": b"ls"}.items():
        pathlib.Path("out", name).touch(0o755)
        pathlib.Path("out", name).write_bytes(content)
    names = ["../run.ini", "zips/../../x", os.path.abspath("x"), "..\\x", "a\0", "a\x1b[2J", "a//b"]
    names += ["a/" * 600 + "b", b"x", None]
    protected = ["folder/a", "link", "dangling", "hard", "pipe", "tool", ".git/config", "random.PY"]
    protected += ["a.pl", "a.out", "run.sh"]
    attacks = [[(0, name, b"x", appends)] for name in names for appends in (False, True)]
    attacks += [[(2, "x", b"", False)], [(0, "x", 2**40, False)], [(0, "x", b"", False)] * 100_000]
    attacks += [[(1, "", b"x", True)], [[0, "aliased", bytes(10_000), True]] * 300]
    before = files_in("..")
    with lull.Pool(outputs=["out", "out/hard"]) as pool:
        harmless = (0, "first", b"x", False)
        effects = ({"written": [harmless, *attack]} for attack in attacks)
        for result in deliver_effects(manual, pool, *effects, {"missing": ["a/" * 10**6]}):
            result.wait()
            assert not result.successful()
    assert files_in("..") == before
    writes = [(0, name, b"x", appends) for name in protected for appends in (False, True)]
    OutputWriter().write(writes, [os.path.abspath("out"), os.path.abspath("out/hard")])
    assert list(files_in("out/lull-quarantine").values()) == [b"xx"] * len(protected)
    shutil.rmtree("out/lull-quarantine")
    assert files_in("..") == before


def test_a_failed_write_keeps_the_old_file(manual, main, monkeypatch):
    def full(*_):
        raise OSError(28, "No space left on device")

    monkeypatch.setattr(os, "replace", full)
    with lull.Pool(outputs="out") as pool, pytest.raises(lull.LullError, match="No space left"):
        deliver_effects(manual, pool, {"written": [(0, "list", b"new", False)]})[0].get()
    assert files_in("out") == {"out/list": b"out/list\n"}
