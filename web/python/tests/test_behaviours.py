"""Runs one table of behaviours over all five front ends, with and without local=True."""

import functools
import pathlib
import random
import signal
import sys
import tempfile
import threading
import traceback

import pytest
from eager_donors import ask_eagerly
from front_ends import (
    FRONT_ENDS,
    STANDARD_POOLS,
    dask_graphs,
    lull_map,
    restart,
)
from open_gateway import sent

import lull

pytestmark = pytest.mark.parametrize("front_end", FRONT_ENDS)

on_each_side = pytest.mark.parametrize("local", [False, True])

RELEASED_DEFAULTS = {
    # The columns say what becomes of an exception and of printed text.
    **dict.fromkeys(FRONT_ENDS, (KeyError, "hello\n")),
    lull_map: (lull.ItemError, ""),
}


@pytest.fixture
def side(front_end, local, open_gateway, monkeypatch):
    """Returns the front end on donors alone, or with one local process that donors help."""
    ask_eagerly(monkeypatch.setattr, 1, needs_warm_worker=False)
    return functools.partial(front_end, local=True, processes=1) if local else front_end


def error_of(map, function, items=(0,)):
    try:
        map(function, items)
    except Exception as error:
        return error


@pytest.mark.filterwarnings("ignore::lull.LullWarning")
def test_released_defaults(front_end, open_gateway, script, capsys, monkeypatch):
    script("", {"data/.hidden": "", "data/a": ""})
    monkeypatch.setattr("lull._receiving.receiver.CrossCheck", pytest.fail)
    with front_end(shared=["data"]) as map:
        raised = error_of(map, lambda _: print("hello") or {}[0])
        stray = error_of(map, lambda _: pathlib.Path("stray").write_text(""))
    assert RELEASED_DEFAULTS[front_end] == (type(raised), capsys.readouterr().out)
    assert ("data/.hidden", b"") not in open_gateway.objects
    assert isinstance(stray, lull.LullError)


@on_each_side
def test_a_call_sees_the_values_of_its_moment(side, script):
    main = script(
        """
        import threading, config
        params = {"lock": threading.Lock()}
        class Model:
            def run(self): return self.beta, self.scale
        def sweep(map):
            weights, model = [], Model()
            def seen(_): return beta, weights[:], params["beta"], config.BETA, model.run()
            for beta in (1, 2, 1):
                params["beta"] = config.BETA = model.beta = Model.scale = beta
                weights.append(beta)
                yield from map(seen, [0])
        """,
        {"config.py": "BETA = 0"},
    )
    with side() as remote:
        assert list(main.sweep(remote)) == list(main.sweep(map))


PROGRAMS = """
    import copy, functools, os, random, tempfile
    TEMPLATE, seen = random.Random(5), []
    def pure(n): return print(n), n * n
    def seeded(n): return random.seed(n), random.random()
    def copied(n): return copy.deepcopy(TEMPLATE).random() * n
    def drawing(n): return TEMPLATE.random()
    def counting(n): return seen.append(n), len(seen)
    def writing(n):
        with open(os.path.join(SCRATCH, "log"), "a") as log: print(n, file=log)
        return os.path.getsize(log.name)
    def failing(n): return 1 // (n - 5)
"""


@pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
def test_local_calls_fare_as_in_the_standard_pool(
    front_end, open_gateway, script, capfd, monkeypatch, tmp_path
):
    def outcome(open_map, name):
        main = script(PROGRAMS)
        main.SCRATCH = tempfile.mkdtemp(dir=tmp_path)
        with open_map() as map:
            try:
                values = map(getattr(main, name), range(8))
            except Exception as error:
                values = getattr(error, "name", type(error).__name__)
        printed, notices = capfd.readouterr()
        # Dask runs independent tasks in any order.
        is_ordered = front_end is not dask_graphs or type(values) is str
        return (
            values if is_ordered else sorted(values, key=repr),
            sorted(printed.split()),
        ), notices

    ours = functools.partial(front_end, local=True, processes=1, streams=False)
    helped = []
    ask_eagerly(monkeypatch.setattr, 8)
    for name in ("pure", "seeded", "copied", "drawing", "counting", "writing", "failing"):
        (got, notices), (expected, _) = (
            outcome(ours, name),
            outcome(STANDARD_POOLS[front_end], name),
        )
        assert got == expected, name
        helped += [name] * ("donors took" in notices)
    assert {*helped} - {"failing"} == {"pure", "seeded", "copied"}


DRAWS = """
    import random, statistics
    rng = random.Random()
    def named(_): return random.random(), rng.random()
    def in_library(_): return statistics.NormalDist().samples(1)[0]
    def everything(_): return *named(0), random.Random().random()
"""


@on_each_side
def test_the_scripts_seeds_repeat_a_run(side, script):
    main = script(DRAWS)

    def run(seed):
        random.seed(seed)
        main.rng = random.Random(seed)
        with side() as map:
            named = [*map(main.named, [0, 0]), *map(main.named, [0])]
            return [*sum(named, ()), *map(main.in_library, [0, 1])]

    first = run(1)
    assert run(1) == first
    assert len({*first, *run(None)}) == 16


@on_each_side
def test_the_option_seed_covers_all_generators(side, script):
    def run(seed):
        with side(seed=seed) as map:
            return sum(map(script(DRAWS).everything, [0, 0]), ())

    first = run(1)
    assert run(1) == first
    assert len({*first, *run(2)}) == 12


def test_results_can_be_audited(front_end, open_gateway):
    with front_end(redundancy="audited", wrongMax=0.5) as map:
        assert map(abs, [-1, -2]) == [1, 2]
    assert open_gateway.jobs[0].spec["redundancy"] == "audited"


def test_a_call_continues_from_its_checkpoint(front_end, open_gateway, pyodide, script, capsys):
    main = script("""
        import dataclasses, random
        @dataclasses.dataclass
        class State:
            first: float
        def walk(_, task):
            if (state := task.restored) is None:
                print("begun")
                task.checkpoint(state := State(random.random()))
            return task.restored is not None, state.first != random.random()
    """)

    def moving_donor(**span):
        lines = pyodide(**{**span, "interpreter": "first"}, checkpoints=True)
        return pyodide(**span, restored={str(line["index"]): line["checkpoint"] for line in lines})

    open_gateway.donor = moving_donor
    with front_end() as map:
        assert map(main.walk, [0]) == [(True, True)]
    assert capsys.readouterr().out == ("" if front_end is lull_map else "begun\n")


def test_an_interrupt_cancels_the_calls(front_end, manual):
    with front_end() as map:
        threading.Thread(target=lambda: sent(manual, 2) and interrupt_when_running(manual)).start()
        with pytest.raises(KeyboardInterrupt):
            map(abs, [1, 2])
        manual.until(lambda: manual.jobs[0].ended_by == "cancel")


def interrupt_when_running(gateway):
    """Interrupts the main thread once it has submitted the job and waits for it."""

    def is_waiting():
        frames = traceback.walk_stack(sys._current_frames()[threading.main_thread().ident])
        return "submit_function" not in {frame.f_code.co_name for frame, _ in frames}

    gateway.until(lambda: gateway.jobs[0].items and is_waiting())
    signal.pthread_kill(threading.main_thread().ident, signal.SIGINT)


def test_a_raised_limit_reuses_finished_calls(front_end, open_gateway, pyodide, script):
    work = script("import os, random\ndef work(_): return os.urandom(8), random.random()").work
    timeout = {"error": {"name": "TimeoutError", "message": "The item took too long.", "stack": ""}}

    def slow_donor(**span):
        is_saved = any('"line"' in file.read_text() for file in pathlib.Path().rglob("*.calls"))
        lines = [
            line if line["index"] == 0 else is_saved and {"index": 1, **timeout}
            for line in pyodide(**span)
        ]
        return [line and {**line, "tookMs": 60_000} for line in lines]

    random.seed(1)
    for open_gateway.donor, limit in ((slow_donor, 100_000), (pyodide, 200_000)):
        with front_end(resume="saved", limits={"itemMs": limit}) as map:
            error = error_of(map, work, [0, 1])
        assert isinstance(error, lull.ItemError) == (limit == 100_000)
    [journal] = pathlib.Path().rglob("*.calls")
    assert journal.read_text().count('"line"') == 2


def test_a_moved_project_resumes_and_a_change_is_named(
    front_end, open_gateway, script, capsys, tmp_path, monkeypatch
):
    main = script(
        """
        import os
        def work(path):
            with open(os.path.join(HOME, "out/log"), "a") as log: log.write(open(path).read())
            return SCALE, os.urandom(8)
    """,
        {"first/a": "a"},
    )

    def run(home, scale=1):
        restart()
        monkeypatch.chdir(home)
        main.HOME, main.SCALE = str(home), scale
        (home / "out").mkdir(exist_ok=True)
        with front_end(resume="saved", shared=["a"], outputs=["out"]) as map:
            return map(main.work, [home / "a"]), (home / "out/log").read_text()

    first = run(tmp_path / "first")
    assert run(moved := (tmp_path / "first").rename(tmp_path / "moved")) == first
    with pytest.raises(lull.LullError, match="SCALE has changed.*already changed out/log"):
        run(moved, scale=2)
    (moved / "out/log").unlink()
    assert run(moved, scale=2)[0][0][0] == 2
    assert "not used, because the variable SCALE has changed" in capsys.readouterr().err


@pytest.mark.parametrize("seeds", [range(3), [None] * 3])
@on_each_side
def test_replicates_differ_if_a_script_skips_the_finished(side, script, seeds):
    def run(replicates):
        restart()
        for replicate in replicates:
            random.seed(seeds[replicate])
            with side(resume="saved") as map:
                yield map(lambda _: random.random(), [0])[0]

    first, second = list(run([0, 1])), list(run([1, 2]))
    assert first[1] == second[0] and len({*first, *second}) == 3


def test_a_resumed_run_tells_its_job_of_the_earlier_ones(front_end, open_gateway, script):
    script("")
    for count in (2, 3, 5):
        restart()
        with front_end(resume="saved") as map:
            assert map(abs, range(count)) == [*range(count)]
    first, second, third = open_gateway.jobs
    assert [job.resumption[1] for job in (first, second, third)] == [None, first.id, second.id]
    # A map keeps its saved items in the job.
    assert third.resumption[0] == (0 if front_end is lull_map else 3)
