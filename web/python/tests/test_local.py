"""With local=True and no site, every front end finishes as a local pool would."""

import concurrent.futures.process
import itertools
import multiprocessing.connection
import os
import pathlib
import signal
import sys
import threading

import pytest
from conftest import use_gateway
from eager_donors import forget_accounts
from front_ends import FRONT_ENDS, joblib_loops, lull_map

import lull
from lull._jobs.call_encoder import CallEncoder
from lull._local import spool
from lull._local.calls import STARMAP_CHUNK, Calls
from lull._local.offers import Offers
from lull._local.payoff import Payoff
from lull._local.worker_session import WorkerSession

pytestmark = pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")
each_front_end = pytest.mark.parametrize("front_end", FRONT_ENDS)


@pytest.fixture(autouse=True)
def no_site(monkeypatch):
    use_gateway(monkeypatch, "")
    monkeypatch.setattr("lull._transport.gateway.Gateway._find", pytest.fail)
    forget_accounts(monkeypatch.setattr)


@each_front_end
def test_values_prints_and_errors_are_those_of_a_loop(front_end, script, capsys):
    main = script(
        """
        import dataclasses, config
        @dataclasses.dataclass
        class Point:
            x: int
        class Odd(Exception):
            def __init__(self, a, b): super().__init__(a + b)
        def fail(n): raise Odd(n, 1)
        def sweep(map):
            weights = []
            def seen(point): return print(beta), Point(point.x * beta), weights[:], config.BETA
            for beta in (1, 2, 1):
                config.BETA = beta
                weights.append(beta)
                yield from map(seen, [Point(3)])
        """,
        {"config.py": "BETA = 0"},
    )
    with front_end(local=True, processes=1) as local_map:
        assert list(main.sweep(local_map)) == list(main.sweep(map))
        with pytest.raises(lull.ItemError if front_end is lull_map else main.Odd, match="3"):
            local_map(main.fail, [2])
    assert capsys.readouterr() == (
        "1\n2\n1\n" * 2,
        "lull: all calls ran on this machine. The work was too short to repay sending it.\n",
    )


@each_front_end
def test_what_cannot_travel_runs_here_and_a_death_is_an_error(front_end, script):
    main = script("""
        import multiprocessing, os, threading, numpy
        lock, seen = threading.Lock(), numpy.frombuffer(multiprocessing.RawArray("d", 3))
        def mark(n):
            with lock: seen[n] = n + 1 if n < 3 else os._exit(7)
    """)
    with front_end(local=True, processes=2) as local_map:
        kinds = lull.ItemError, concurrent.futures.process.BrokenProcessPool
        with pytest.raises(kinds, match="exit code 7"):
            local_map(main.mark, [3])
        local_map(main.mark, range(3))
    assert main.seen.tolist() == [1, 2, 3]


def test_a_fork_can_use_openmp_after_the_script_has(start):
    source = """
        import ctypes, threading, lull
        lock = threading.Lock()
        def work(n):
            with lock: ctypes.CDLL("libgomp.so.1").GOMP_parallel(ctypes.CDLL(None).getpid, 0, 2, 0)
            return n
        print(work(0), *lull.map(work, [1], local=True, processes=1))
    """
    assert start(source).communicate(timeout=60)[0] == "0 1\n"


def test_a_map_keeps_its_tasks_failures_and_items():
    def divide(item, task):
        return task.index + task.args // item

    results = lull.map(divide, [2, 0, 3], args=6, local=True, return_exceptions=True)
    assert (results[::2], results[1].name, results[1].input) == ([3, 4], "ZeroDivisionError", 0)
    assert results.to_pandas()["item"].tolist() == [2, 0, 3]


def test_a_result_that_cannot_be_pickled_fails_only_its_item(monkeypatch):
    chunks = lambda _, function, rows, count: [Calls(STARMAP_CHUNK, function, rows)]  # noqa: E731
    monkeypatch.setattr("lull._front_ends.local_map._chunks", chunks)
    results = lull.map(lambda n: n or sys._getframe(), range(3), local=True, return_exceptions=True)
    assert (results[0].name, results[1:]) == ("ResultError", [1, 2])


def test_a_process_that_died_while_idle_is_replaced():
    with lull.Pool(1, local=True) as pool:
        first, [worker] = pool.apply(os.getpid), pool._pool
        while pool._inqueue._rlock.acquire(block=False):
            pool._inqueue._rlock.release()
        worker.kill()
        multiprocessing.connection.wait([worker.sentinel])
        assert pool.apply(os.getpid) != first


@pytest.mark.parametrize("kind", [lull.Pool, lull.Executor])
def test_a_process_that_died_just_after_its_result_is_replaced(script, kind):
    main = script("""
        import multiprocessing.connection, os, signal
        def stall_after_reply():
            Connection = multiprocessing.connection.Connection
            def send_and_stall(self, data, send=Connection._send):
                send(self, data)
                if b"PackedResult" in bytes(data): signal.pause()
            Connection._send = send_and_stall
            return os.getpid()
    """)
    with kind(1, local=True) as pool:
        call = pool.apply if kind is lull.Pool else lambda one: pool.submit(one).result()
        first = call(main.stall_after_reply)
        [worker] = (one for one in multiprocessing.active_children() if one.pid == first)
        worker.kill()
        multiprocessing.connection.wait([worker.sentinel])
        assert call(os.getpid) != first


def test_each_pool_of_a_seeded_program_has_its_own_numbers(start):
    source = """
        import multiprocessing, random
        for _ in range(2):
            with multiprocessing.Pool(1) as pool: print(pool.apply(lambda: random.random()))
    """
    first, second = (start(source, "-m", "lull", "--seed=1").communicate()[0] for _ in range(2))
    assert first == second and len(set(first.split())) == 2


def test_a_failed_map_is_retried_without_its_finished_items(script):
    main = script("""
        def work(n):
            assert n or open("ready").read()
            with open("log", "a") as log: print(n, file=log)
    """)
    with pytest.raises(lull.ItemError):
        lull.map(main.work, [1, 0], local=True, processes=1, resume="saved")
    pathlib.Path("ready").write_text("yes")
    lull.map(main.work, [1, 0], local=True, processes=1, resume="saved")
    assert pathlib.Path("log").read_text() == "1\n0\n"


def test_joblib_writes_through_a_memory_map(tmp_path):
    import numpy

    mapped = numpy.memmap(tmp_path / "data", float, "w+", shape=(2, 2))
    with joblib_loops(local=True, processes=1) as local_map:
        local_map(lambda column: column.fill(5), [mapped[:, 1]])
    assert mapped.tolist() == [[0, 5], [0, 5]]


def test_a_generator_of_joblib_keeps_the_values_with_which_it_began(script, monkeypatch):
    from joblib import Parallel, delayed, parallel_config

    main = script("""
        import threading
        lock, scale = threading.Lock(), 1
        def scaled(n):
            with lock: return n * scale
    """)
    has_changed, route = threading.Event(), WorkerSession.route
    monkeypatch.setattr(WorkerSession, "route", lambda *args: has_changed.wait() and route(*args))
    with parallel_config(backend="lull", local=True):
        results = Parallel(2, return_as="generator")(map(delayed(main.scaled), range(4)))
    main.scale = 2
    has_changed.set()
    assert list(results) == [0, 1, 2, 3]


def test_dasks_arrays_and_bags_give_their_own_answers():
    import dask.array
    import dask.bag

    array = dask.array.arange(60, chunks=20).reshape(6, 10).map_blocks(lambda block: block**2)
    bag = dask.bag.range(9, npartitions=3).map(lambda n: n % 4).frequencies()
    parts = (array @ array.T).trace(), array.std(), bag
    assert dask.compute(*parts, scheduler="lull", local=True) == dask.compute(
        *parts, scheduler="sync"
    )


def test_waiting_calls_keep_their_arguments_and_only_they_can_be_cancelled(script, monkeypatch):
    monkeypatch.setattr(spool, "SPOOL_MEMORY_BYTES", 0)
    main = script("""
        import multiprocessing
        barrier = multiprocessing.Barrier(2)
        def hold(): barrier.wait(); barrier.wait()
    """)
    with lull.Executor(1, local=True) as pool:
        running, data, sums = pool.submit(main.hold), bytearray(100_000), []
        main.barrier.wait()
        for data[0] in (1, 2, 1, 3):
            sums.append(pool.submit(sum, data))
        assert (running.cancel(), sums.pop().cancel()) == (False, True)
        main.barrier.wait()
        assert list(pool.map(pow, range(5), range(5), chunksize=2)) == [1, 1, 4, 27, 256]
    assert [one.result() for one in sums] == [1, 2, 1]


def test_processes_are_replaced_on_request_and_end_with_the_pool():
    before = set(multiprocessing.active_children())
    with lull.Pool(1, maxtasksperchild=2, local=True) as pool:
        assert len({pool.apply(os.getpid) for _ in range(4)}) == 2
    assert set(multiprocessing.active_children()) <= before


def test_the_forks_of_a_route_end_with_their_pool(script):
    main = script("""
        import os, threading
        lock = threading.Lock()
        def late(): return lambda _: lock and os.getpid()
    """)
    with lull.Pool(1, local=True) as pool:
        # An unfinished iterator keeps its route.
        ids = pool.imap(main.late(), itertools.count())
        fork, [worker] = next(ids), pool._pool
    assert fork != worker.pid
    assert fork not in [one.pid for one in multiprocessing.active_children()]


@pytest.mark.parametrize("method", ["fork", "spawn"])
@pytest.mark.parametrize("how", [signal.SIGINT, signal.SIGKILL])
def test_no_process_outlives_the_script(start, method, how):
    running = start(f"""
        import lull, multiprocessing, signal
        signal.signal(signal.SIGINT, signal.default_int_handler)
        def stay(_): print("running"); signal.pause()
        with lull.Executor(1, multiprocessing.get_context({method!r}), local=True) as pool:
            list(pool.map(stay, range(3)))
    """)
    assert running.stdout.readline() == "running\n"
    running.send_signal(how)
    # The pipes end only when every process has.
    assert running.communicate(timeout=60)[0] == ""


def test_a_fork_ends_although_an_executor_was_busy_when_it_began(start):
    source = """
        import concurrent.futures.process, threading, types, lull
        lock, thread = threading.Lock(), threading.current_thread()
        wakeups = concurrent.futures.process._threads_wakeups
        wakeups[thread] = types.SimpleNamespace(wakeup=lock.acquire)
        with lock, lull.Executor(1, local=True) as pool:
            print(pool.submit(abs, -1).result())
        del wakeups[thread]
    """
    assert start(source).communicate(timeout=60)[0] == "1\n"


def test_a_worker_may_die_while_the_script_exits(start):
    source = """
        import atexit, os, lull
        pool = lull.Pool(1, local=True)
        atexit.register(lambda: pool.apply(os._exit, [1]))
    """
    notices = start(source).communicate(timeout=60)[1]
    assert "A local process ended abruptly" in notices and "RuntimeError" not in notices


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_an_unchanged_program_gets_such_pools(start, method):
    source = f"""
        import concurrent.futures, multiprocessing.pool, sys
        def keep(given):
            global queue
            queue = given
        def put(n): queue.put(n)
        def square(n): return n * n
        if __name__ == "__main__":
            context = multiprocessing.get_context({method!r})
            with context.Pool(1, keep, [queue := context.Queue()]) as pool:
                pool.map(put, [4])
                print(queue.get(), isinstance(pool, multiprocessing.pool.Pool), sys.argv[1:])
            with concurrent.futures.ProcessPoolExecutor(1, context) as pool:
                print(*pool.map(square, [3]), multiprocessing.pool.ThreadPool().map(abs, [-1]))
    """
    printed, notices = start(source, "-m", "lull").communicate(timeout=120)
    assert printed == "4 True ['--seed']\n9 [1]\n", notices
    first, second = notices.splitlines()
    assert "Donors can then read" in first and "too short" in second


@pytest.mark.parametrize(
    ("setup", "call", "message"),
    [
        ("__name__ == '__main__' or os._exit(3)", "abs", "could not start"),
        ("start = lambda: 1 / 0", "abs", "initializer failed"),
        ("", "os._exit", "exit code 1"),
        ("", "die_in_reply", "signal 9"),
    ],
)
def test_a_launched_pool_fails_where_a_standard_one_would_hang(start, setup, call, message):
    source = f"""
        import multiprocessing.connection, os
        def die_in_reply(_):
            def send_half(self, data): os.write(self.fileno(), data[:9]), os.kill(os.getpid(), 9)
            multiprocessing.connection.Connection._send = send_half
        start = int
        {setup}
        def begin(): start()
        if __name__ == "__main__":
            with multiprocessing.get_context("spawn").Pool(1, begin) as pool:
                pool.map({call}, [1])
    """
    last_error = start(source, "-m", "lull").communicate(timeout=120)[1].split("Traceback")[-1]
    assert "BrokenProcessPool" in last_error and message in last_error


def test_the_pools_of_multiprocess_and_joblib_are_covered(start):
    source = """
        import joblib, multiprocess, lull
        if __name__ == "__main__":
            for method in ("fork", "spawn"):
                with multiprocess.get_context(method).Pool(1) as pool:
                    print(pool.map(lambda n: -n, [1]))
            print(joblib.Parallel(2)(joblib.delayed(lambda n: -n)(n) for n in (2, 3)))
            print(lull._local.local_side.launch_reporter().finished)
    """
    printed, notices = start(source, "-m", "lull").communicate(timeout=120)
    assert printed == "[-1]\n[-1]\n[-2, -3]\n4\n", notices


@pytest.mark.parametrize("kind", ["Pool", "Executor"])
def test_a_closed_pool_frees_its_pipes_without_the_garbage_collector(kind, start):
    source = f"""
        import gc, os, lull
        gc.disable()
        for _ in range(3):
            with lull.{kind}(2, local=True) as pool:
                assert [*pool.map(abs, [-1])] == [1]
            del pool
            print(len(os.listdir("/dev/fd")))
    """
    printed, notices = start(source).communicate(timeout=120)
    first, second, third = printed.split()
    assert first == second == third, notices


@pytest.mark.parametrize("kind", ["Pool", "Executor"])
def test_a_dropped_pool_is_closed_later_and_not_by_the_garbage_collector(kind, start):
    source = f"""
        import gc, threading, weakref, lull
        from lull._local.offers import script_offers
        def links():
            return {{thread for thread in threading.enumerate() if thread.name == "lull-link"}}
        gc.disable()
        pool = lull.{kind}(1, local=True)
        pool.cycle = pool
        print(pool.apply(abs, [-1]) if "{kind}" == "Pool" else pool.submit(abs, -1).result())
        dropped = weakref.ref(pool)
        del pool
        def collect():
            # The pool's result thread still refers to it for a moment after the result.
            while dropped():
                gc.collect()
        collector = threading.Thread(target=collect)
        with script_offers().lock:
            collector.start()
            collector.join(10)
            print("blocked" if collector.is_alive() else "collected")
        for thread in threading.enumerate()[1:]:
            if not thread.daemon:
                thread.join()
        earlier = links()
        kept = lull.{kind}(1, local=True)
        print(*kept.map(abs, [-2]), bool(earlier), earlier & links())
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "1\ncollected\n2 True set()\n", notices


def test_a_dropped_pool_is_closed_although_its_workers_never_started(start):
    source = """
        import concurrent.futures, gc, multiprocessing, os, threading, weakref, lull
        __name__ == "__main__" or os._exit(3)
        if __name__ == "__main__":
            pool = lull.Pool(1, context=multiprocessing.get_context("spawn"), local=True)
            try:
                pool.apply(abs, [1])
            except concurrent.futures.BrokenExecutor:
                links = [thread for thread in threading.enumerate() if thread.name == "lull-link"]
            dropped = weakref.ref(pool)
            del pool
            while dropped():
                gc.collect()
            with lull.Pool(1, local=True):
                print([thread.is_alive() for thread in links])
    """
    printed, notices = start(source).communicate(timeout=120)
    assert printed == "[False]\n", notices


def test_a_program_without_a_pool_is_told_so(start):
    assert "created no Pool" in start("", "-m", "lull").communicate()[1]


def test_a_named_function_is_not_bundled(script, monkeypatch):
    main = script("table = [*range(20_000)]\ndef work(n): return table[n]")
    monkeypatch.setattr(CallEncoder, "encode", pytest.fail)
    with lull.Pool(1, local=True) as pool:
        assert [pool.apply(main.work, [n]) for n in range(5)] == [*range(5)]


@pytest.mark.parametrize(
    ("processes", "computed", "waiting", "repays"),
    [
        (1, 2, 8, False),
        (1, 2, 58, True),
        (1, 0.5, 58, False),
        (32, 64, 58, False),
        (1, 60, 1, True),
    ],
)
def test_donors_are_asked_only_if_the_work_repays_it(processes, computed, waiting, repays):
    payoff = Payoff()
    payoff.computed = computed
    assert payoff.repays_start(processes, waiting, 2.5) == repays


def test_work_in_rounds_is_expected_to_go_on():
    offers = Offers()
    offers.payoff.computed = 18
    assert not offers.payoff.repays_start(1, 2, 2.5)
    offers.end_round()
    assert offers.payoff.repays_start(1, 2, 2.5)
