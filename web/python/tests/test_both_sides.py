"""With local=True, it does not matter whether a call ran here or on a donor."""

import collections
import logging
import pathlib
import random
import re
import socket
import subprocess
import sys
import threading

import pytest
from conftest import use_gateway
from eager_donors import ask_eagerly
from front_ends import FRONT_ENDS, executor, lull_map, pool, restart
from open_gateway import sent

import lull
from lull._local import offers, sender
from lull._local.payoff import Payoff
from lull._local.worker_session import WorkerSession
from lull._local.workload import Workload

pytestmark = pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")


@pytest.fixture(autouse=True)
def eager(monkeypatch):
    ask_eagerly(monkeypatch.setattr, 6)


def taken(notices):
    return sum(map(int, re.findall(r"donors took (\d+) of", notices)))


def launch_with_one_loky_worker(script, source):
    """Runs a joblib script with one loky worker, since a second one might overtake the donor.

    As with cloudpickle 3.1.3, the script's functions name no source file.
    """
    prelude = """
        import joblib
        executor = joblib.executor.get_memmapping_executor
        joblib._parallel_backends.get_memmapping_executor = lambda _, **more: executor(1, **more)
        def delayed(function, standard=joblib.delayed):
            function.__code__ = function.__code__.replace(co_filename="<dynamic-code>")
            return standard(function)
        joblib.delayed = delayed
    """
    script("", {"loops.py": prelude + source})
    command = [sys.executable, pathlib.Path(__file__).with_name("eager_donors.py"), "8", "loops.py"]
    return subprocess.run(command, capture_output=True, text=True)


@pytest.mark.parametrize("front_end", FRONT_ENDS)
def test_effects_happen_once_and_numbers_are_the_same(
    front_end, open_gateway, script, capsys, monkeypatch
):
    main = script("""
        import random, sys
        def work(n):
            print(n)
            with open("log", "a") as log: print(n, file=log)
            assert n != 3 or sys.platform != "emscripten"
            return random.random(), rng.random(), random.Random().random()
    """)

    def run():
        main.rng = random.Random(1)
        with front_end(local=True, processes=1, seed=1, outputs=["log"]) as map:
            return map(main.work, range(7))

    ask_eagerly(monkeypatch.setattr, 7)
    mixed, (printed, notices) = run(), capsys.readouterr()
    assert (
        sorted(printed.split()) == sorted(pathlib.Path("log").read_text().split()) == [*"0123456"]
    )
    assert taken(notices) >= 2, notices
    monkeypatch.setattr(Payoff, "knows_pace", lambda *_: False)
    assert run() == mixed and len({*sum(mixed, ())}) == 21


def test_the_scripts_seeds_give_the_numbers_of_donors(open_gateway, script, capsys):
    source = """
        import functools, random
        random.seed(1)
        unused, rng, own = random.Random(), random.Random(2), [*map(random.Random, range(6))]
        def draw(bound, n): return random.random(), rng.random(), own[n].random(), bound.random()
        work = functools.partial(draw, random.Random(9))
    """

    def run(**options):
        work = script(source).work
        with pool(streams=True, **options) as map:
            return map(work, range(6))

    assert run(local=True, processes=1) == run()
    notices = capsys.readouterr().err
    assert taken(notices) >= 2, notices


def test_donors_help_with_arithmetic_that_has_no_seeds(open_gateway, script, capsys):
    work = script("def work(n): return n * n + 1").work
    with pool(local=True, processes=1, seed=1) as map:
        assert map(work, range(12)) == [n * n + 1 for n in range(12)]
    notices = capsys.readouterr().err
    assert taken(notices) >= 2, notices


@pytest.mark.soak_only
def test_options_for_printing_reach_donors(scientific_gateway, script, capsys):
    main = script("""
        import sys, numpy, pandas
        def configure():
            numpy.set_printoptions(2, sys.maxsize)
            pandas.set_option("display.precision", 3)
        def work(n): return str(numpy.ones(1) / 3), str(pandas.Series([1 / 3]))
    """)
    with lull.Pool(1, main.configure, local=True) as both:
        assert set(both.map(main.work, range(6), 1)) == {("[0.33]", "0    0.333\ndtype: float64")}
    notices = capsys.readouterr().err
    assert taken(notices) >= 2, notices


def test_a_frozen_dataclass_with_slots_passes_through_a_worker(open_gateway, script, capsys):
    main = script("""
        import dataclasses
        @dataclasses.dataclass(frozen=True, slots=True)
        class Point:
            x: int
        origin = Point(10)
        def shift(point): return Point(origin.x + point.x)
    """)
    moved = lull.map(main.shift, map(main.Point, range(6)), local=True, processes=1)
    assert [point.x for point in moved] == [*range(10, 16)] and taken(capsys.readouterr().err)


def test_a_maps_task_reaches_donors(open_gateway, capsys):
    got = lull.map(
        lambda _, task: task.index * task.args, "abcdef", args=2, local=True, processes=1
    )
    assert got == [0, 2, 4, 6, 8, 10] and taken(capsys.readouterr().err) >= 2


@pytest.mark.parametrize(
    ("expression", "reason"),
    [
        ("struct.calcsize('P')", "Donors give other results: result is 4"),
        ("Path(f'out/{n}').write_text(sys.platform) and 0", "'emscripten' on donors"),
        ("Path('main.py').exists()", "looked for main.py"),
        ("ipaddress.ip_address(n)", "IPv4Address"),
        ("os.getenv('PYTEST_CURRENT_TEST')", "Pass its value as an argument."),
    ],
)
def test_what_donors_would_get_wrong_runs_here(open_gateway, script, capsys, expression, reason):
    source = f"""
        import ipaddress, os, struct, sys
        from pathlib import Path
        def work(n): return {expression}
    """
    work = script(source, {"out/a": ""}).work
    with executor(local=True, processes=1, outputs=["out"]) as map:
        assert map(work, range(6)) == [work(n) for n in range(6)]
    notices = capsys.readouterr().err
    assert reason in notices and not taken(notices)


@pytest.mark.parametrize(
    ("effect", "reason"),
    [
        ("socket.create_connection(address).close()", "no network access"),
        ("subprocess.run(['true'])", "cannot start subprocesses"),
        ("os.mkdir(str(n))", "an empty folder"),
    ],
)
def test_an_effect_that_donors_would_silently_omit_happens_here(
    open_gateway, script, capsys, effect, reason
):
    main = script(f"""
        import contextlib, os, socket, subprocess
        def work(n):
            with contextlib.suppress(OSError): {effect}
    """)
    with socket.create_server(("127.0.0.1", 0)) as server:
        main.address = server.getsockname()
        with pool(local=True, processes=1) as map:
            map(main.work, range(6))
    notices = capsys.readouterr().err
    assert reason in notices and not taken(notices)


@pytest.mark.parametrize("front_end", [lull_map, pool, executor])
def test_more_answers_get_more_checks_before_any_is_used(
    front_end, open_gateway, script, capsys, monkeypatch
):
    ask_eagerly(monkeypatch.setattr, 24)
    source = (
        "import sys\ndef work(n): print(n); return n + (n > 3 and sys.platform == 'emscripten')"
    )
    work = script(source).work
    with front_end(local=True, processes=1) as map:
        assert map(work, range(24)) == [*range(24)]
    printed, notices = capsys.readouterr()
    assert printed.split() == [str(n) for n in range(24)]
    assert "Donors give other results" in notices and "already" not in notices


def test_a_difference_among_the_last_answers_fails_the_map(open_gateway, script, monkeypatch):
    ask_eagerly(monkeypatch.setattr, 24)
    work = script("import sys\ndef work(n): return n > 9 and sys.platform == 'emscripten'").work
    used = pytest.raises(lull.LullError, match=r"\d+ of theirs were already used")
    with pool(local=True, processes=1) as map, used:
        map(work, range(24))


def test_a_log_handler_that_cannot_travel_gets_every_line(open_gateway, script, monkeypatch):
    main = script("""
        import logging.handlers
        handler = logging.handlers.RotatingFileHandler("log")
        def work(n): logging.getLogger("rotated").warning(n)
    """)
    monkeypatch.setattr(logging.getLogger("rotated"), "handlers", [main.handler])
    with pool(local=True, processes=1) as map:
        map(main.work, range(6))
    main.handler.close()
    assert pathlib.Path("log").read_text().split() == [*"012345"]


def test_donors_help_with_a_loop_like_scikit_learns(open_gateway, script, capsys):
    from joblib import Parallel, delayed, parallel_config

    main = script("""
        import time
        def fit(n): return {"score": n, "fit_time": time.time() % 1, "score_time": time.time() % 2}
    """)
    with parallel_config(backend="lull", local=True, processes=1):
        fits = Parallel(2, pre_dispatch="2*n_jobs")(map(delayed(main.fit), range(6)))
    assert [fit["score"] for fit in fits] == [*range(6)] and taken(capsys.readouterr().err) >= 2


@pytest.mark.soak_only
def test_donors_get_the_arrays_that_loky_maps_unless_calls_can_write_there(
    scientific_gateway, script
):
    source = """
        import numpy
        def first(array, n): return array[0] + n
        def mark(array, n): array[0] = n
        loop = joblib.Parallel(2, pre_dispatch="all", batch_size=1)
        large, mapped = numpy.ones(2**18), numpy.memmap("marks", "u1", "w+", shape=8)
        print(sum(loop(joblib.delayed(first)(large, n) for n in range(8))))
        loop(joblib.delayed(mark)(numpy.asarray(mapped)[n:], n) for n in range(8))
        print(*mapped)
    """
    run = launch_with_one_loky_worker(script, source)
    assert run.stdout == "36.0\n0 1 2 3 4 5 6 7\n" and taken(run.stderr), run.stderr
    assert "mark() runs on this machine only. An argument is a memory map" in run.stderr


@pytest.mark.parametrize("expression", ["n * limit", "n * eval('limit')"])
def test_donors_get_the_globals_of_the_forks(open_gateway, script, capsys, expression):
    main = script(f"limit = 1\ndef work(n): return {expression}")
    with pool(local=True, processes=1, cross_check=False) as map:
        main.limit = 4
        assert map(main.work, range(6)) == [*range(6)]
    assert taken(capsys.readouterr().err) == 3


def test_donors_get_what_a_worker_has_become_and_run_no_initializer(open_gateway, script, capsys):
    main = script("""
        def start():
            global dose
            dose = 1
            with open("started", "a") as log: log.write("+")
        def set_dose(value):
            global dose
            dose = value
        def respond(n): return n * dose
    """)
    with lull.Pool(1, main.start, local=True) as opened:
        assert opened.map(main.respond, range(6)) == [*range(6)]
        opened.apply(main.set_dose, [100])
        assert opened.map(main.respond, range(6)) == [*range(0, 600, 100)]
    assert taken(capsys.readouterr().err) == 6 and pathlib.Path("started").read_text() == "+"


def test_an_answer_is_dropped_if_the_worker_has_changed_since(open_gateway, script, capsys):
    main = script("""
        dose = 1
        def respond(n):
            global dose
            if n == 2: dose = 100
            return n * dose
    """)
    with pool(local=True, processes=1, cross_check=False) as map:
        assert map(main.respond, range(6)) == [0, 1, 200, 300, 400, 500]
    assert "another value of dose" in capsys.readouterr().err


def test_the_debug_log_says_why_each_call_ran_where_it_did(open_gateway, script, monkeypatch):
    source = """
        import logging, multiprocessing, sys
        logging.basicConfig(level=logging.DEBUG)
        def work(n):
            assert n != 5 or sys.platform != "emscripten", "no five"
            return n
        if __name__ == "__main__":
            with multiprocessing.Pool(1) as pool: pool.map(work, range(9), 1)
    """
    script("", {"calls.py": source})
    command = [sys.executable, pathlib.Path(__file__).with_name("eager_donors.py"), "9", "calls.py"]

    def log():
        notices = subprocess.run(command, capture_output=True, text=True, check=True).stderr
        return re.findall(r"work\(\) calls (.*?): (.*)", notices)

    monkeypatch.delenv("LULL_DEBUG", raising=False)
    assert not log()
    monkeypatch.setenv("LULL_DEBUG", "1")
    outcomes = collections.defaultdict(list)
    for ranges, text in log():
        for first, last in re.findall(r"(\d+)-?(\d*)", ranges):
            outcomes[text.partition(". ")[0]] += range(int(first), int(last or first) + 1)
    assert {text: sorted(calls) for text, calls in outcomes.items()} == {
        "ran here": [0, 1, 2],
        "offered to donors": [3, 4, 5, 6, 7, 8],
        "ran here to check a donor's result": [3],
        "ran here, rejecting a donor's result": [5],
        "used a donor's result": [4, 6, 7, 8],
    }


def test_a_missing_file_counts_for_the_calls_that_got_it_from_a_cache(open_gateway, script, capsys):
    main = script("""
        import functools, os
        @functools.cache
        def has_settings(): return os.path.exists("main.py")
        def work(n): return has_settings()
    """)
    with pool(local=True, processes=1, cross_check=False) as map:
        assert map(main.work, range(6)) == [True] * 6
    assert "looked for main.py" in capsys.readouterr().err


def test_results_keep_their_order(open_gateway, capsys):
    arrived = []
    with lull.Pool(1, local=True) as opened:
        results = [opened.apply_async(abs, [n], callback=arrived.append) for n in range(6)]
        results[-1].wait()
        assert arrived == [*range(6)]
    assert taken(capsys.readouterr().err) == 2


def test_a_chunk_may_not_share_an_argument_that_donors_change(open_gateway, script, capsys):
    main = script("def work(seen): seen.append(0); return len(seen)")
    with lull.Pool(1, local=True, cross_check=False) as opened:
        assert opened.map(main.work, [[]] * 6, 6) == [1, 2, 3, 4, 5, 6]
        assert opened.map(main.work, [[] for _ in range(6)], 6) == [1] * 6
    assert taken(capsys.readouterr().err) >= 3


def test_a_batch_may_share_the_arguments_that_donors_leave_alone(open_gateway, script):
    source = """
        def fit(model, data): model += data; return model
        def count(own, seen): seen.append(0); return len(seen)
        loop, shared = joblib.Parallel(2, batch_size=4, pre_dispatch="all"), [7]
        print(*loop(joblib.delayed(fit)([n], shared) for n in range(8))[-1])
        print(*loop(joblib.delayed(count)([n], shared) for n in range(8)))
    """
    run = launch_with_one_loky_worker(script, source)
    assert run.stdout == "7 7\n2 3 4 5 2 3 4 5\n" and taken(run.stderr), run.stderr


def test_no_pickling_hook_gets_a_donors_data(open_gateway, script, capsys):
    main = script("""
        class Log:
            def __setstate__(self, state): open(state["path"], "w").close()
        def work(n):
            log = Log()
            log.path = "donor" if __import__("sys").platform == "emscripten" else "own"
            return log
    """)
    with pool(local=True, processes=1, cross_check=False) as map:
        map(main.work, range(6))
    assert "has a Log" in capsys.readouterr().err and not pathlib.Path("donor").exists()


def test_the_pools_of_a_script_share_a_job_and_take_calls_back(manual, monkeypatch):
    monkeypatch.undo()
    use_gateway(monkeypatch, manual.url)
    ask_eagerly(monkeypatch.setattr, 6, waits_for_answers=False)
    go_on, report = threading.Semaphore(0), WorkerSession.offer
    monkeypatch.setattr(
        WorkerSession, "offer", lambda self, calls: (report(self, calls), calls and go_on.acquire())
    )
    # The pool ends before the sender has learnt that its calls have arrived.
    has_ended, send = threading.Semaphore(0), sender.send_calls
    monkeypatch.setattr(
        sender, "send_calls", lambda *a, **k: (send(*a, **k), has_ended.acquire())[0]
    )
    for rounds in (1, 2):
        with lull.Pool(1, local=True) as opened:
            result = opened.map_async(abs, range(6))
            job = sent(manual, 3 * rounds)
            go_on.release()
            assert result.get() == [*range(6)]
        has_ended.release()
        manual.until(lambda: job.withdrawn == [[0, job.size]])  # noqa: B023
    assert len(manual.jobs) == 1 and job.computed_locally >= 6


def test_without_node_one_line_says_so(monkeypatch, tmp_path, capsys):
    for name in ("PATH", "XDG_CONFIG_HOME"):
        monkeypatch.setenv(name, str(tmp_path))
    monkeypatch.delenv("LULL_GATEWAY", raising=False)
    monkeypatch.setattr(lull._transport.gateway, "_gateways", {})
    with pool(local=True, processes=1) as map:
        assert map(abs, range(6)) == [*range(6)]
    assert capsys.readouterr().err == (
        "lull: abs() runs on this machine only. Could not start a gateway: "
        "this copy of Lull has no command line.\n"
    )


def test_resuming_covers_both_sides(open_gateway, script, capsys, monkeypatch):
    main = script("""
        import random
        def work(n):
            print(n)
            with open("log", "a") as log: print(n, file=log)
            return random.random()
    """)

    def run():
        random.seed(1)
        with pool(local=True, processes=1, outputs=["log"], resume="saved") as map:
            return map(main.work, range(6))

    first = run()
    assert taken(capsys.readouterr().err) == 2
    restart()
    assert run() == first
    lines = pathlib.Path("log").read_text().split()
    assert capsys.readouterr().out.split() == sorted(lines) == [*"012345"]


@pytest.mark.parametrize(("factor", "reused"), [("2", 1), ("3", 0)])
def test_resuming_uses_the_results_that_no_worker_had_reached(
    open_gateway, script, capsys, monkeypatch, factor, reused
):
    source = """
        import pathlib
        def work(n): return n * int(pathlib.Path("factor").read_text())
    """
    main, accept = script(source, {"factor": "2"}), WorkerSession.accept

    def run():
        with lull.Pool(1, local=True, seed=1, shared=["factor"], resume="saved") as local:
            return local.map(main.work, range(6), 1)

    def fail_at_last(session, id, *more):
        if session._task(id) is [*session._tracker.tasks.values()][-1]:
            raise OSError("The power has failed.")
        return accept(session, id, *more)

    restart()
    with monkeypatch.context() as patch, pytest.raises(OSError, match="power"):
        patch.setattr(WorkerSession, "accept", fail_at_last)
        run()
    restart()
    capsys.readouterr()
    pathlib.Path("factor").write_text(factor)
    monkeypatch.setenv("TERM_SESSION_ID", "another")
    monkeypatch.setattr(Payoff, "repays_start", lambda *_: False)
    monkeypatch.setattr(Workload, "needs_check", False)
    monkeypatch.setattr(offers.script_offers().sender, "has_asked", False)
    assert run() == [n * int(factor) for n in range(6)]
    assert taken(capsys.readouterr().err) == reused


@pytest.mark.soak_only
@pytest.mark.parametrize("front_end", FRONT_ENDS[1:])
def test_numpy_draws_the_numbers_of_donors(front_end, scientific_gateway, script, capsys):
    source = """
        import numpy as np
        rng = np.random.default_rng(2)
        def work(n): return np.random.rand(), rng.random(), np.random.default_rng().random()
    """

    def run(**options):
        work = script(source).work
        with front_end(seed=1, **options) as map:
            return map(work, range(6))

    assert run(local=True, processes=1) == run()
    assert taken(capsys.readouterr().err) >= 2
