"""With `resume=`, another run computes only what is missing, and never returns a stale result."""

import errno
import os
import pathlib
import random
import subprocess
import sys
import textwrap
import types
from unittest import mock

import dask
import joblib
import pytest
from front_ends import restart
from open_gateway import encoded, sent

import lull
from lull._files.file_session import FileSession
from lull._options.file_rules import FileRules
from lull._protocol.effects import WITH_EFFECTS
from lull._protocol.report import RAISED
from lull._resume.file_state import FileState
from lull._resume.journal import Journal
from lull._shipping.local_packages import _make_wheel
from lull._shipping.unseeded import is_unseeded
from lull._transport.typed_json import to_typed
from lull._values.msgpack import pack


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    random.seed()
    return tmp_path


class CountingDonor:
    """Runs no code. Each result is a new number, so a repeated one comes from the journal."""

    def __init__(self):
        self.count, self.effects = 0, {}

    def __call__(self, items, **_):
        return [self.line(index) for index, _ in items]

    def line(self, index):
        self.count += 1
        return encoded(index, {WITH_EFFECTS: (self.count, self.effects)})


@pytest.fixture
def donor(open_gateway):
    open_gateway.donor = CountingDonor()
    return open_gateway.donor


def with_executor(function, items, **options):
    with lull.Executor(resume="saved", **options) as pool:
        return list(pool.map(function, items))


def with_map(function, items, **options):
    return lull.map(function, items, resume="saved", **options)


def with_joblib(function, items):
    with joblib.parallel_config(backend="lull", resume="saved"):
        return joblib.Parallel()(joblib.delayed(function)(item) for item in items)


def with_dask(function, items):
    tasks = [dask.delayed(function)(item) for item in items]
    return sorted(dask.compute(*tasks, scheduler="lull", resume="saved"))


@pytest.fixture(params=[with_executor, with_map])
def rerun(request):
    """Maps as a new process would."""

    def run(function=abs, items=(0,), **options):
        restart()
        return request.param(function, items, **options)

    return run


@pytest.mark.parametrize("run", [with_executor, with_map, with_joblib, with_dask])
def test_equal_calls_stay_distinct_and_a_complete_run_needs_no_job(open_gateway, donor, run):
    first = [*run(abs, [0, 0]), *run(abs, [0])]
    assert len(set(first)) == 3
    restart()
    jobs = open_gateway.jobs
    assert [*run(abs, [0, 0]), *run(abs, [0])] == first
    assert (donor.count, open_gateway.jobs) == (3, jobs)


KILLED = """
import random, sys, types, lull
WORDS = {"a", "b", "c", frozenset("defg"), ("h", 1)}
def work(item):
    return item in WORDS, random.random()
items = [(n, set("wxyz"), types.MappingProxyType({0: set("stuv")})) for n in range(3)]
print(%s)
"""


@pytest.mark.parametrize(
    "call, size, printed",
    [
        ("lull.Pool(resume='saved').map(work, items)", 1, "[0, 1, 2]"),
        ("lull.map(work, items, resume='saved')", 3, "[[0], [1], [2]]"),
    ],
)
def test_a_killed_script_goes_on_with_other_hashes_and_lines(manual, folder, call, size, printed):
    def start(run):
        (folder / "main.py").write_text("\n" * run + KILLED % call)
        env = {**os.environ, "PYTHONHASHSEED": str(run)}
        return subprocess.Popen([sys.executable, "-B", "main.py"], env=env, stdout=subprocess.PIPE)

    def count_saved():
        return sum(file.read_text().count('"line"') for file in folder.rglob("*.calls"))

    with start(1) as process:
        manual.deliver(sent(manual, 3), encoded(1, [1]), encoded(2, [2]))
        manual.until(lambda: count_saved() == 2)
        process.kill()
    manual.until(lambda: manual.call("endGracePeriods") or manual.jobs[0].ended_by == "cancel")
    with start(2) as process:
        job = sent(manual, 1, job=1)
        manual.deliver(job, *(encoded(index, [0]) for index in range(3)))
        assert process.communicate(timeout=120)[0].decode().strip() == printed
    assert job.size == size


def test_whatever_may_change_a_result_computes_it_again(open_gateway, donor, rerun, script, folder):
    source = """
        import helper
        SCALE = {1}
        def work(item):
            return helper.shift(item) * max(SCALE)
    """

    def run(main=source, helper="x + 1", item=1, data="a", wheel=b"", **options):
        sys.modules.pop("helper", None)
        files = {"helper.py": f"def shift(x): return {helper}", "data/a": data}
        work = script(main, files).work
        os.utime(folder / "data/a", (0, 0))
        metadata = {"METADATA": "Metadata-Version: 2.1\nName: extra\nVersion: 1\n"}
        packages = dict([_make_wheel("extra", "1", {"extra.py": wheel}, metadata)])
        return rerun(work, [item], shared=["data"], strict=True, packages=packages, **options)[0]

    changes = [
        {},
        {"main": source.replace("*", "**")},
        {"main": source.replace("{1}", "{20}")},
        {"helper": "x + 10"},
        {"item": 1.0},
        {"data": "b"},
        {"wheel": b"#"},
        {"mirror": True},
    ]
    assert [run(**change) for change in changes] == [*range(1, 9)]
    assert run(name="other", priority=1, limits={"itemMs": 5000}) == 1
    open_gateway.call("upgradeSitePackage", "numpy")
    assert run() == 9


def test_a_map_is_keyed_by_its_seeds_args_and_table(donor, folder):
    donor.effects = {"drawn": ["random"]}

    def run(outer=None, table="x\n1\n", **options):
        restart()
        random.seed(outer)
        (folder / "t.csv").write_text(table)
        return with_map(lambda _: random.random(), None, table="t.csv", **options)

    changes = [{}, {"outer": 1}, {"outer": 2}, {"seed": 1}, {"args": 1}, {"table": "x\n2\n"}]
    assert [run(**change)[0] for change in changes] == [*range(1, 7)]
    assert run(outer=1).to_pandas().to_dict("records") == [{"x": 1, "result": 2}]


def test_only_an_untouched_generator_counts_as_unseeded():
    for seed in (0, 42, 1.5, "text", 2**200, None):
        random.seed(seed)
        assert is_unseeded("random") == (seed is None)
        random.random()
        assert not is_unseeded("random")
    code = """
        import numpy.random as r
        from lull._shipping.unseeded import is_unseeded
        assert is_unseeded("numpy.random")
        for change in (lambda: r.set_state(r.RandomState(1).get_state()), lambda: r.seed(1)):
            change()
            assert not is_unseeded("numpy.random")
    """
    command = [sys.executable, "-B", "-c", textwrap.dedent(code)]
    subprocess.run(command, cwd=pathlib.Path(__file__).parents[1], check=True)


def test_a_seeded_map_equals_an_uninterrupted_one(open_gateway, pyodide, script, folder):
    # The fixture tells jobs apart by their seeds.
    open_gateway.donor = lambda **span: pyodide(**{**span, "interpreter": span["code"]})
    work = script("""
        import os, random, sys
        class Node: pass
        A = B = {"x", node := Node()}
        node.owner = A
        def work(n, task):
            with open("log", "a") as log:
                print(n, file=log)
            facts = A is B is node.owner, len(A), sys._getframe().f_lineno
            return facts, random.random(), random.Random().random(), task.random(), task.index
    """).work
    options = {"seed": 7, "outputs": ["log"]}
    expected = lull.map(work, range(3), **options)
    (folder / "log").unlink()
    with_map(work, range(2), **options)
    restart()
    results = with_map(work, range(3), **options)
    assert results == expected
    assert (folder / "log").read_text() == "0\n1\n2\n"
    with pytest.raises(lull.ItemError, match="earlier run.*2 of 3"):
        lull.job(results.job.id, outputs=["copy"]).results()


def test_the_order_in_which_functions_are_first_mixed_does_not_matter(donor):
    first, second = (lambda n: n), (lambda n: -n)
    for calls in ([(first, 0), (first, 1), (second, 0)], [(first, 0), (second, 0), (first, 1)]):
        restart()
        with lull.Executor(resume="saved") as pool:
            for call in calls:
                pool.submit(*call)
    assert donor.count == 3


@pytest.mark.parametrize("shared", [[], ["."]])
def test_outputs_are_restored_and_appends_are_not_repeated(donor, rerun, folder, shared):
    written = [(0, "", None, False), (0, "a", b"a", False), (0, "log", b"line\n", True)]
    donor.effects = {"written": written, "missing": ["out/a"]}
    for deleted in ([], [], ["a", "log"]):
        for name in deleted:
            (folder / "out" / name).unlink()
        assert rerun(outputs=["out"], shared=shared) == [1]
        assert [file.read_text() for file in sorted(folder.glob("out/*"))] == ["a", "line\n"]


def test_an_edited_log_gets_no_line_twice(donor, rerun, folder):
    donor.effects = {"written": [(0, "", None, False), (0, "log", b"a\nb\n", True)]}
    rerun(outputs=["out"])
    (log := folder / "out/log").write_text("b\na\n")
    for _ in range(2):
        with pytest.raises((lull.LullError, lull.ItemError), match="log was edited after"):
            rerun(outputs=["out"])
    assert log.read_text() == "b\na\n"
    log.unlink()
    assert rerun(outputs=["out"]) == [1] and log.read_text() == "a\nb\n"


@pytest.mark.parametrize("name, kind, path", [("a", "read", "out/a"), ("b", "listed", "out")])
def test_a_stage_runs_again_if_an_earlier_one_writes_other_files(donor, folder, name, kind, path):
    def stages(name, content):
        restart()
        with lull.Executor(resume="saved", shared=["out"], outputs=["out"]) as pool:
            donor.effects = {"written": [(0, name, content, False)]}
            first = pool.submit(lambda _: 1, content).result()
            donor.effects = {kind: [path], "uses": ["", f"{kind}:{path}"]}
            return first, pool.submit(lambda: 2).result()

    (folder / "out").mkdir()
    assert [stages("a", b"1"), stages("a", b"1"), stages(name, b"2")] == [(1, 2), (1, 2), (3, 4)]


def test_a_call_with_a_changed_input_in_its_outputs_appends_again(donor, rerun, folder):
    (folder / "out").mkdir()
    donor.effects = {"written": [(0, "log", b"line\n", True)], "uses": ["", "read:out/input"]}
    for content, runs in [("1", 1), ("1", 1), ("22", 2), ("22", 2)]:
        (folder / "out/input").write_text(content)
        assert rerun(outputs=["out"], shared=["out"]) == [runs]
        assert (folder / "out/log").read_text() == "line\n" * runs
    (folder / "out/unread").write_text("1")
    (folder / "out/input").write_text("333")
    rerun(outputs=["out"], shared=["out"])
    (folder / "out/unread").write_text("22")
    rerun(outputs=["out"], shared=["out"])
    assert (folder / "out/log").read_text() == "line\n" * 3


def test_a_file_that_a_lost_call_has_cached_still_counts(open_gateway, pyodide, rerun, script):
    work = script(
        """
        import functools, pathlib
        @functools.cache
        def state():
            return pathlib.Path("out/state").read_text()
        def work(_):
            seen = state()
            pathlib.Path("out/state").write_text("written")
            return seen
        """,
        {"out/state": "first"},
    ).work
    # The first result, which reports the read, never arrives.
    open_gateway.donor = lambda **span: [pyodide(**span), pyodide(**span)][1]
    assert rerun(work, shared=["out"], outputs=["out"]) == ["first"]
    pathlib.Path("out/state").write_text("second")
    assert rerun(work, shared=["out"], outputs=["out"]) == ["second"]


def test_calls_that_use_their_outputs_are_reused_after_a_failed_one(open_gateway, script):
    work = script(
        """
        import os, pathlib
        def work(n):
            if not os.path.exists(f"out/{n}.result"):
                share = 1 / int(pathlib.Path(f"out/{n}").read_text())
                pathlib.Path(f"out/{n}.result").write_text(str(share))
            return os.urandom(8)
        """,
        {f"out/{n}": str(n) for n in range(3)},
    ).work
    options = {"shared": ["out"], "outputs": ["out"], "return_exceptions": True}
    failure, *first = with_map(work, range(3), **options)
    restart()
    assert isinstance(failure, lull.ItemError)
    assert with_map(work, range(3), **options)[1:] == first


@pytest.mark.parametrize(
    "options", [{"shared": {"model": "out/a"}}, {"shared": ["out"], "redundancy": 2}]
)
def test_an_output_whose_reads_go_unreported_counts_as_an_input(folder, options):
    def digest(content):
        (folder / "out/a").write_text(content)
        return FileState(FileSession(FileRules({**options, "outputs": ["out"]})).workspace).digest

    (folder / "out").mkdir()
    assert digest("1") != digest("22")


def test_donors_neither_see_nor_write_the_folder(open_gateway, donor, rerun, folder):
    rerun()
    before = sorted(folder.glob("saved/**/*"))
    names = ("saved/lull-journal/9.calls", "saved/a", "next/LULL-journal/9.calls")
    donor.effects = {"written": [(0, name, b"x", False) for name in names], "listed": ["saved"]}
    lull.map(abs, [0], shared=["."], outputs=["."])
    assert sorted(folder.glob("saved/**/*")) == before
    assert len(list(folder.glob("lull-quarantine/*"))) == 3
    assert [path for path, _ in open_gateway.objects] == [".lull/workspace.json"]


def test_failed_and_refused_results_are_computed_again(donor, rerun):
    refused = {WITH_EFFECTS: (0, {"written": [(0, "../a", b"", False)]})}
    for line in (encoded(0, refused), {"index": 0, "value": to_typed({"lull:python": b"?!"}, "")}):
        failure = pytest.raises((lull.LullError, lull.ItemError))
        with mock.patch.object(donor, "line", return_value=line) as computed, failure:
            rerun(outputs=["out"])
        assert computed.called
    assert rerun(outputs=["out"]) == [1]


def test_an_exception_is_not_saved(donor):
    line = encoded(0, {RAISED: ([(None, "builtins", "KeyError")], (), {}, None, "", False)})
    with mock.patch.object(donor, "line", return_value=line), pytest.raises(KeyError):
        with_executor(abs, [0])
    restart()
    assert with_executor(abs, [0]) == [1]


def test_a_pickle_in_the_journal_is_not_loaded(donor):
    with_executor(abs, [0])
    journal = Journal("saved")
    key = journal.keys("")[-1]
    line = {"index": 0, "value": {"lull:python": pack(["pickle", b"K\x09.", ""])}}
    journal.put(key, {**journal.get(key), "line": line})
    restart()
    assert with_executor(abs, [0]) == [2]


@pytest.mark.parametrize("resume", ["saved", None])
def test_after_ctrl_c_a_notebook_goes_on_or_starts_again(donor, resume):
    for _ in range(2):
        with pytest.raises(KeyboardInterrupt), lull.Executor(resume=resume) as pool:
            pool.submit(abs, 0).result()
            raise KeyboardInterrupt
    assert donor.count == (1 if resume else 2)


def test_a_damaged_or_torn_record_costs_only_itself(folder, capsys):
    journal = Journal("saved")
    for key in "abcd":
        journal.put(key, key * 3)
    [file] = folder.rglob("*.calls")
    file.write_bytes(file.read_bytes().replace(b"bbb", b"bcb")[:-2])
    assert [Journal("saved").get(key) for key in "abcd"] == ["aaa", None, "ccc", None]
    assert "are ignored: 1" in capsys.readouterr().err


def test_a_key_cannot_bring_a_record_along():
    assert not Journal("saved").put("finished:\n00000000 change:1", True)


def test_two_writers_keep_each_others_records():
    one, other = Journal("saved"), Journal("saved")
    for journal, key in ((one, "a"), (other, "b"), (one, "c")):
        journal.put(key, b"\n")
    assert [Journal("saved").get(key) for key in "abc"] == [b"\n"] * 3


def test_a_full_disk_is_reported_once_and_the_run_goes_on(donor, rerun, monkeypatch, capsys):
    plain_open, failures = pathlib.Path.open, [OSError(errno.ENOSPC, "No space left")] * 4

    def open_full(path, mode="r", *args, **options):
        if path.suffix == ".calls" and mode == "ab" and donor.count and failures:
            path.write_bytes(b"part of a line")
            raise failures.pop()
        return plain_open(path, mode, *args, **options)

    monkeypatch.setattr(pathlib.Path, "open", open_full)
    first = rerun(items=[0, 1])
    assert sorted(first) == [1, 2]
    assert capsys.readouterr().err.count("No space left") == 1
    assert len(set(rerun(items=[0, 1])) & set(first)) == 1


def test_a_wrong_option_is_refused(network, folder):
    (folder / "file").touch()
    for resume, message in ((True, "path of a folder"), ("file", "cannot use")):
        with pytest.raises(lull.LullError, match=message):
            lull.Pool(resume=resume)
    with pytest.raises(lull.LullError, match="is for lull.map"):
        lull.submit(abs, [0], resume="saved")


def test_a_file_is_not_updated_twice_after_another_has_changed(donor, rerun, script, folder):
    script("", {"out/a": "1", "out/factor": "10"})
    donor.effects = {"read": ["out/a"], "written": [(0, "a", b"10", False)]}
    assert rerun(shared=["out"], outputs=["out"]) == [1]
    (folder / "out/factor").write_text("2")
    with pytest.raises(lull.LullError, match="out/factor has changed.*already changed out/a"):
        rerun(shared=["out"], outputs=["out"])
    assert donor.count == 1


def test_a_result_finds_its_class_although_an_earlier_stage_is_skipped(open_gateway, script):
    main = script("""
        class A: pass
        class B: pass
        def first(): return A()
        def second(): return B()
    """)
    for stages in ([main.first, main.second], [main.second]):
        restart()
        with lull.Pool(resume="saved") as pool:
            assert type([pool.apply(stage) for stage in stages][-1]) is main.B
    assert len(open_gateway.jobs) == 1


@pytest.mark.parametrize(
    "loop",
    [
        "done += [run() for n in range(len(done), 2)]",
        "while len(done) < 2: done.append(run())",
        "while True:\n  if len(done) == 2: break\n  done.append(run())",
    ],
)
def test_any_loop_tells_replicates_apart(donor, script, loop):
    donor.effects = {"drawn": ["random"]}
    main = script(f"def replicates(run, done):\n {loop}\n return done")
    assert main.replicates(lambda: with_map(abs, [0])[0], []) == [1, 2]
    restart()
    assert main.replicates(lambda: with_map(abs, [0])[0], [1]) == [1, 2]


def rounds_of_two_stages(main, rounds):
    restart()
    with lull.Pool(resume="saved", shared=["out"], outputs=["out"]) as pool:
        for _round in rounds:
            pool.apply(main.step, ["state", "part"])
            yield pool.apply(main.step, ["part", "state"])


def test_a_script_may_skip_rounds_that_pass_their_state_in_files(open_gateway, script):
    main = script(
        """
        from pathlib import Path
        def step(source, target):
            Path("out", target).write_text(text := str(int(Path("out", source).read_text()) + 1))
            return int(text)
        """,
        {"out/state": "0"},
    )
    assert list(rounds_of_two_stages(main, [0])) == [2]
    assert list(rounds_of_two_stages(main, [1, 2])) == [4, 6]
    assert list(rounds_of_two_stages(main, [2, 3])) == [6, 8]


def time_out(donor, failing):
    error, line = {"name": "TimeoutError", "message": "", "stack": ""}, donor.line
    return mock.patch.object(
        donor, "line", lambda at: {"index": at, "error": error} if at == failing else line(at)
    )


def test_retrying_only_the_failed_replicates_repeats_no_other(donor):
    with time_out(donor, 1):
        assert with_map(abs, [0, 0], return_exceptions=True)[0] == 1
    assert with_map(abs, [0], limits={"itemMs": 10**6}) == [2]
    restart()
    assert with_map(abs, [0, 0]) == [1, 2]


def test_an_append_that_was_refused_does_not_count(donor, rerun, script):
    script("", {"out/log": "header\n", "table": ""})
    donor.effects = {"missing": ["table"], "written": [(0, "log", b"1\n", True)]}
    with pytest.raises((lull.LullError, lull.ItemError), match="shared="):
        rerun(outputs=["out"])
    del donor.effects["missing"]
    assert rerun(outputs=["out"], shared=["table"]) == [2]


def test_a_write_through_a_link_is_not_followed(donor, script, folder):
    script("", {"out/a": "", "private/notes": "text"})
    (folder / "out/link").symlink_to(folder / "private")
    donor.effects = {"written": [(0, "link/notes", b"1", True)]}
    with_map(abs, [0], outputs=["out"])
    [journal] = folder.rglob("*.calls")
    assert "private" not in journal.read_text()


def test_a_script_may_work_in_several_folders(donor, script, folder):
    script("", {"a/data": "1", "b/data": "2"})
    donor.effects = {"read": ["data"], "uses": ["", "read:data"]}
    for name in "abab":
        if name == "a":
            restart()
        os.chdir(folder / name)
        donor.effects["written"] = [(0, "", name.encode(), False)]
        lull.map(abs, [0], resume=folder / "saved", shared=["data"], outputs=["data"])
    assert donor.count == 2


def test_results_are_replayed_in_the_order_of_their_updates(manual, script, folder):
    def update(index, data):
        effects = {"read": ["total"], "written": [(0, "", data, False)]}
        return encoded(index, {WITH_EFFECTS: (0, effects)})

    script("", {"total": ""})
    with lull.Executor(resume="saved", shared=["total"], outputs=["total"]) as pool:
        pool.map(abs, [0, 1])
        manual.deliver(sent(manual, 2), update(1, b"1"))
        manual.until((folder / "total").read_text)
        manual.deliver(manual.jobs[0], update(0, b"0"))
        manual.deliver(sent(manual, 1, job=1), update(0, b"10"))
    restart()
    with_executor(abs, [0, 1], shared=["total"], outputs=["total"])
    assert (folder / "total").read_text() == "10"


def test_a_renamed_function_is_not_computed_again_in_silence(donor, rerun, capsys):
    rerun(abs)
    rerun(round)
    assert "results of other code" in capsys.readouterr().err


def test_a_run_that_saved_nothing_is_not_taken_for_other_code(donor, capsys):
    with_executor(abs, [])
    assert Journal("saved").keys("")
    restart()
    with_executor(abs, [0])
    assert "other code" not in capsys.readouterr().err


def test_a_failed_stage_does_not_make_the_next_a_restart(donor, script):
    main = script("SCALE = 1\ndef work(_): return SCALE", {"a": "1"})
    donor.effects = {"read": ["a"], "written": [(0, "", b"2", False)]}
    with_map(main.work, [0], shared=["a"], outputs=["a"])
    with time_out(donor, 0), pytest.raises(lull.ItemError):
        with_map(abs, [0])
    main.SCALE = 2
    assert with_map(main.work, [0], shared=["a"], outputs=["a"]) == [2]


def test_the_partial_file_of_a_killed_run_is_removed(donor, script):
    script("", {"out/.lull-0123456789abcdef": ""})
    donor.effects = {"written": [(0, "a", b"1", False)]}
    with_map(abs, [0], outputs=["out"])
    assert os.listdir("out") == ["a"]


def test_another_seed_does_not_repeat_an_interrupted_runs_appends(donor, rerun):
    donor.effects = {"written": [(0, "log", b"line", True)], "drawn": ["random"]}
    random.seed(1)
    rerun(outputs=["out"])
    random.seed(2)
    with pytest.raises(lull.LullError, match="random seed has changed.*already changed out/log"):
        rerun(outputs=["out"])


def test_the_address_of_an_attribute_is_not_part_of_a_key(donor, rerun):
    first, second = (types.SimpleNamespace(words=one, seen=id(one)) for one in (["a"], ["a"]))
    assert rerun(items=[first]) == rerun(items=[second])


def test_imap_continues_in_the_same_pool_after_an_error(open_gateway, script):
    work, firsts = script("import os\ndef work(n): return os.urandom(8 // n)").work, []
    with lull.Pool(resume="saved") as pool:
        for _ in range(2):
            with pytest.raises(ZeroDivisionError):
                firsts.extend(pool.imap(work, [1, 0]))
    assert firsts[0] == firsts[1]


def test_a_variable_that_donors_found_unset_counts(donor, rerun, script, monkeypatch):
    work = script("import os\ndef work(_): return os.getenv('ALPHA')\nos.getenv('BETA')").work
    results = []
    for name in ("GAMMA", "BETA", "ALPHA"):
        monkeypatch.setenv(name, "1")
        results += rerun(work)
    assert results == [1, 1, 2]


def test_built_in_classes_in_arguments_are_told_apart(donor, rerun):
    assert rerun(items=[int]) != rerun(items=[float])


@pytest.mark.parametrize("run", [with_executor, with_map])
@pytest.mark.parametrize("begun", [[0], [0, 1]])
def test_replicates_of_one_seed_cannot_be_skipped(donor, run, begun):
    def replicates(numbers):
        restart()
        random.seed(1)
        for _number in numbers:
            yield run(abs, [0])

    donor.effects = {"drawn": ["random"]}
    assert list(replicates(begun)) == list(replicates(begun))
    with pytest.raises(lull.LullError, match="give each its own seed"):
        list(replicates([2]))


def test_seeded_calls_may_move_to_the_turns_of_others(donor):
    def run(items):
        restart()
        random.seed(1)
        return [with_executor(abs, [items[at]]) for at in range(len(items))]

    donor.effects = {"drawn": ["random"]}
    assert run([5, 6])[1:] == run([6])


def test_each_command_line_has_its_own_unseeded_draws(donor, rerun, monkeypatch, capsys):
    def run(command, **options):
        monkeypatch.setattr(sys, "argv", ["sim.py", *command.split()])
        monkeypatch.setitem(vars(sys.modules["__main__"]), "__file__", "sim.py")
        return rerun(**options)[0]

    assert run("1", function=str) == run("2", function=str)
    donor.effects = {"drawn": ["random"]}
    assert (run("1"), run("2")) == (2, 3)
    assert "the command line has changed" in capsys.readouterr().err
    assert run("1") == run("1 --seconds 900", limits={"itemMs": 900_000}) == 2
    assert "saved random draws" in capsys.readouterr().err
    assert run("3 --seconds 900", limits={"itemMs": 900_000}) == 4
