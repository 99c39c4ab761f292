"""With local=True and no site, a resumed script ends as an uninterrupted one, or is refused."""

import functools
import os
import pathlib
import pickle
import re

import pytest
from front_ends import FRONT_ENDS, executor, lull_map, pool, restart
from test_local import no_site, pytestmark  # noqa: F401

import lull
from lull._resume.file_ledger import FileLedger
from lull._traces.state import StateReader

SOURCE = """
    import collections, functools, os, random, time
    from pathlib import Path
    Stamp, step = collections.namedtuple("Stamp", "time"), 1
    def work(n):
        print(n)
        Path(f"out{n}").write_text(Path("input").read_text())
        with open("log", "a") as log: log.write(str(n * step))
        return Stamp(time.time_ns())
    def update(n):
        Path("input").write_text(Path("input").read_text() + "+")
        with open("log", "a") as log: log.write(str(n))
        if os.path.exists("die"): os._exit(1)
    @functools.cache
    def load(): return Path("input").read_text()
    def cached(n): return load()
    def draw(n): return random.random() if n else time.time_ns()
    def scaled(n): return step * random.random()
    def through_program(n): return os.popen("cat input").read(), time.time_ns()
    def fragile(n): return 1 / os.path.exists("fixed")
"""


@pytest.fixture
def main(script):
    return script(SOURCE, {"input": "a"})


def run(function, items=(0, 1), front_end=pool, **options):
    restart()
    with front_end(local=True, processes=1, resume="saved", **options) as local_map:
        return local_map(function, items)


def text(name):
    return pathlib.Path(name).read_text()


@pytest.mark.parametrize("front_end", FRONT_ENDS)
def test_values_prints_and_files_are_replayed(front_end, main, capsys):
    first = run(main.work, [0, 1], front_end)
    pathlib.Path("out0").unlink()
    again = run(main.work, [0, 1], front_end)
    assert again == first and type(again[0]) is main.Stamp
    assert (text("out0"), sorted(text("log"))) == ("a", [*"01"])
    assert sorted(capsys.readouterr().out.split()) == [*"0011"]


def test_a_changed_input_is_noticed_behind_a_cache(main):
    run(main.cached)
    pathlib.Path("input").write_text("b")
    assert run(main.cached) == ["b", "b"]


def test_what_another_program_reads_counts_if_it_is_shared(main):
    first = run(main.through_program, shared=["input"])
    assert run(main.through_program, shared=["input"]) == first
    pathlib.Path("input").write_text("b")
    assert [read for read, _ in run(main.through_program, shared=["input"])] == ["b", "b"]


def test_one_line_names_why_work_is_done_again(main, capsys):
    for main.step, seed in ((1, 1), (2, 1), (2, 2)):
        run(main.scaled, seed=seed)
    assert re.findall("not used, because (.*) has changed", capsys.readouterr().err) == [
        "the variable step",
        "the random seed",
    ]


@pytest.mark.parametrize("change", ["step = 2", "Path('input').write_text('b')"])
def test_a_second_append_is_refused(main, change):
    run(main.work)
    exec(change, vars(main))
    with pytest.raises(lull.LullError, match="has changed log already"):
        run(main.work)
    assert (text("log"), text("out0")) == ("01", "a")
    pathlib.Path("log").unlink()
    run(main.work)
    assert text("log") == f"0{main.step}"


@pytest.mark.parametrize("front_end", [lull_map, pool, executor])
def test_a_refused_call_stops_the_earlier_ones_of_its_map(front_end, main):
    run(main.work, [1], front_end)
    pathlib.Path("input").write_text("b")
    with pytest.raises(lull.LullError, match="has changed log already"):
        run(main.work, [0, *range(2, 200), 1], front_end)
    assert text("log") == "1"


def test_the_writes_of_a_dead_process_are_undone(main):
    run(main.update, [0])
    pathlib.Path("die").touch()
    with pytest.raises(Exception, match="abruptly"):
        run(main.update)
    pathlib.Path("die").unlink()
    for _ in range(2):
        run(main.update)
        assert (text("input"), text("log")) == ("a++", "01")


def test_a_seed_counts_only_for_calls_that_draw(main):
    first, same, other = run(main.draw, seed=1), run(main.draw, seed=1), run(main.draw, seed=2)
    assert first == same and first[0] == other[0] and first[1] != other[1]


def test_a_failed_item_is_not_saved(main):
    with pytest.raises(lull.ItemError):
        run(main.fragile, [0], lull_map)
    pathlib.Path("fixed").touch()
    assert run(main.fragile, [0], lull_map) == [1]


def test_a_half_done_append_is_refused_after_a_kill(start, tmp_path):
    source = """
        import multiprocessing, os
        def work(n):
            for name in ("log", "other"):
                with open(name, "a") as log: log.write(str(n))
            if n: os.kill(os.getppid(), 9)
        if __name__ == "__main__":
            multiprocessing.get_context("fork").Pool(1).map(work, range(9))
    """
    for _ in range(2):
        _, errors = start(source, "-m", "lull", "--resume", "saved").communicate()
    assert all(f"it changed {name}. Cut it to 1 bytes" in errors for name in ("log", "other"))
    assert text(tmp_path / "log") == "01" and errors.count("in _look_up") == 1


def test_a_refusal_is_reported_although_no_result_is_read(start):
    source = """
        import concurrent.futures, os
        def work():
            with open("log", "a") as log: log.write("+")
            os.kill(os.getppid(), 9)
        with concurrent.futures.ProcessPoolExecutor(1) as pool: pool.submit(work)
    """
    for _ in range(2):
        _, errors = start(source, "-m", "lull", "--resume", "saved").communicate()
    assert "lull: some calls did not run. resume= cannot continue" in errors


def test_the_partial_file_of_a_killed_run_is_removed(main, monkeypatch):
    # A killed run neither completes its changes nor undoes them.
    with monkeypatch.context() as patch:
        patch.setattr(FileLedger, "commit", lambda _, trace, key: trace.changes.clear() or [])
        run(lambda _: pathlib.Path("out").touch(), [0])
    (partial := pathlib.Path(".lull-0123456789abcdef")).touch()
    os.utime(partial, (0, 0))
    run(main.cached)
    assert not partial.exists()


def test_what_cannot_be_identified_is_refused(script):
    source = "import multiprocessing\nseen = multiprocessing.Value('i')\ndef f(n): seen.value = n"
    with pytest.raises(lull.LullError, match=r"cannot tell what f\(\) depends on"):
        run(script(source).f)


@pytest.mark.parametrize(("method", "outcome"), [("fork", "refused"), ("spawn", "20")])
def test_no_result_is_saved_under_values_that_its_worker_lacked(start, method, outcome):
    source = f"""
        import decimal, multiprocessing, lull
        scale = 1
        def scaled(n): return n * scale
        if __name__ == "__main__":
            context = multiprocessing.get_context({method!r})
            with lull.Pool(1, context=context, local=True, resume="saved") as pool:
                pool.apply(scaled, [1])
                scale = 2
                # Each change of a setting makes Lull record all variables anew.
                for decimal.getcontext().prec in (50, 28):
                    pool.apply(lambda: 0)
                try:
                    print(pool.apply(scaled, [10]))
                except lull.LullError as error:
                    print(error.code)
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == f"{outcome}\n", notices


def test_a_variable_that_was_recorded_with_another_value_is_refused(main):
    with lull.Pool(1, local=True, resume="saved") as local:
        main.step = 2
        local.apply(lambda: main.scaled(1))
        main.step = 1
        with pytest.warns(match="reassigned"), pytest.raises(lull.LullError, match="step has"):
            local.apply(main.scaled, [1])


@pytest.mark.parametrize("value", [functools.partial(pow, exp=3), KeyError("key")])
def test_reading_a_variable_does_not_change_the_pickle_that_keys_its_results(value):
    before, reader = pickle.dumps(value), StateReader()
    digest = reader.digests([value])
    assert pickle.dumps(value) == before
    value.note = 1
    assert reader.digests([value]) != digest


def test_a_journal_among_a_donors_outputs_is_not_trusted(main):
    first = run(main.draw, [0])
    # A donor can create no hidden folder, so it would have to put the records beside that.
    [file] = pathlib.Path("saved").rglob("*.calls")
    file.rename(file.parent.with_name(file.name))
    second = run(main.draw, [0])
    assert second != first and run(main.draw, [0]) == second
