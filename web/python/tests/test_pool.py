"""What lull.Pool does where a network differs from local processes."""

import _thread
import functools
import itertools
import multiprocessing
import subprocess
import sys
import threading
import types
from unittest import mock

import pytest
from open_gateway import encoded, sent

import lull
from lull._front_ends import pool_results
from lull._protocol.effects import WITH_EFFECTS


def test_endless_input_is_read_a_bounded_way_ahead(manual, monkeypatch):
    monkeypatch.setattr(pool_results, "_CALLS_AHEAD_MAX", 8)
    numbers = itertools.count()
    with lull.Pool() as pool:
        results = pool.imap(abs, numbers)
        job = sent(manual, 8)
        manual.deliver(job, *(encoded(n, [n]) for n in range(8)))
        assert list(itertools.islice(results, 4)) == [0, 1, 2, 3]
        sent(manual, 12)
        assert next(numbers) == 12
    assert job.ended_by == "cancel"
    with pytest.raises(lull.LullError, match="terminated"):
        list(results)


def test_join_computes_what_nobody_reads(manual, monkeypatch, pyodide):
    monkeypatch.setattr(pool_results, "_CALLS_AHEAD_MAX", 2)
    manual.donor = pyodide
    pool = lull.Pool()
    pool.imap_unordered(abs, range(5))
    pool.close()
    pool.join()
    assert (manual.jobs[0].size, manual.jobs[0].ended_by) == (5, "close")


def test_a_job_is_named_after_the_function_in_a_partial(open_gateway):
    def scale(x, factor):
        return x * factor

    double = functools.partial(scale, factor=2)
    with lull.Pool() as pool:
        assert pool.map(double, [1]) == [2]
    assert list(lull.map(double, [2])) == [4]
    assert [job.spec["name"] for job in open_gateway.jobs] == ["scale", "scale"]


def test_a_program_does_not_wait_for_its_pool_at_exit(manual):
    command = [
        sys.executable,
        "-B",
        "-c",
        "import lull; lull.Pool().apply_async(abs, [1]); input()",
    ]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as process:
        sent(manual, 1)
        process.communicate(b"\n", timeout=120)
    assert process.returncode == 0


@pytest.mark.parametrize(
    ("kind", "wait"),
    [
        (lull.Pool, lambda pool: pool.map(abs, [1])),
        (lull.Pool, lambda pool: next(pool.imap(abs, [1]))),
        (lull.Executor, lambda pool: next(pool.map(abs, [1]))),
        (lull.Executor, lambda pool: (pool.submit(abs, 1), pool.shutdown())),
    ],
)
def test_ctrl_c_on_windows_cancels_the_calls(manual, kind, wait):
    def press():
        job = sent(manual, 1)
        # Like Ctrl-C on Windows, this interrupts no system call.
        _thread.interrupt_main()
        try:
            manual.until(lambda: job.ended_by)
        finally:
            manual.deliver(job, encoded(0, [1]))

    threading.Thread(target=press).start()
    with pytest.raises(KeyboardInterrupt), kind() as pool:
        wait(pool)
    assert manual.jobs[0].ended_by == "cancel"


def test_a_donor_cannot_shift_results_by_returning_too_few(manual):
    with lull.Pool() as pool:
        result = pool.map_async(abs, [1, 2])
        manual.deliver(sent(manual, 2), encoded(0, []), encoded(1, [2]))
        with pytest.raises(lull.LullError, match="wrong number"):
            result.get()


@pytest.mark.parametrize(
    "is_terminal, shown", [(False, "\x1b[1ma\x1b]0;b\r\n"), (True, "a\ufffd]0;b\r\n")]
)
def test_output_is_exact_except_in_a_terminal(manual, capsys, monkeypatch, is_terminal, shown):
    monkeypatch.setattr(sys.stdout, "isatty", lambda: is_terminal)
    with lull.Pool() as pool:
        result = pool.apply_async(abs, [1])
        effects = {"stdout": b"\x1b[1ma\x1b]0;b\r\n"}
        manual.deliver(sent(manual, 1), encoded(0, {WITH_EFFECTS: (1, effects)}))
        assert (result.get(), capsys.readouterr().out) == (1, shown)


def test_what_donors_lack_is_named(open_gateway, script):
    main = script("""
        import os, random, signal, subprocess
        def convert(): os.system("convert a b")
        def deadline(): signal.alarm(1)
        def start(): subprocess.run("ls")
        def pick(): random.sample(range(10**10), 3)
    """)
    with lull.Pool() as pool, multiprocessing.get_context("spawn").Manager() as manager:
        refused = {
            "cannot start programs": pool.apply_async(main.convert),
            "cannot start subprocesses": pool.apply_async(main.start),
            "32-bit Python": pool.apply_async(main.pick),
            "no signal.alarm": pool.apply_async(main.deadline),
            "is shared memory": pool.apply_async(len, [multiprocessing.RawArray("d", 3)]),
            "is a manager's object": pool.apply_async(len, [manager.list()]),
            "is a queue": pool.apply_async(len, [multiprocessing.Queue()]),
        }
        for message, result in refused.items():
            with pytest.raises(Exception, match=message):
                result.get()


def test_standard_output_may_be_any_object_that_writes(manual, monkeypatch):
    written = []
    monkeypatch.setattr(sys, "stdout", types.SimpleNamespace(write=written.append))
    with lull.Executor() as pool:
        future = pool.submit(abs, 1)
        manual.deliver(sent(manual, 1), encoded(0, {WITH_EFFECTS: (1, {"stdout": b"a"})}))
    assert (future.result(), written) == (1, ["a"])


def test_an_interpreter_is_replaced_after_its_tasks(open_gateway, script):
    main = script("seen = {}\ndef count(n): return len(seen.setdefault(n, seen))")
    with lull.Pool(maxtasksperchild=2) as pool:
        assert sorted(pool.map(main.count, range(3))) == [1, 1, 2]
    with lull.Executor(max_tasks_per_child=1) as executor:
        assert list(executor.map(main.count, range(2))) == [1, 1]


def test_later_calls_do_not_queue_behind_an_interrupted_iterator(manual):
    with lull.Pool() as pool:
        other, results = pool.apply_async(abs, [0]), pool.imap(abs, range(3))
        job = sent(manual, 4)
        with (
            mock.patch.object(results, "_wait_for", side_effect=KeyboardInterrupt),
            pytest.raises(KeyboardInterrupt),
        ):
            next(results)
        later = pool.apply_async(abs, [1])
        manual.deliver(job, encoded(0, 0))
        manual.deliver(sent(manual, 1, job=1), encoded(0, 1))
        assert (other.get(), later.get()) == (0, 1)
        manual.until(lambda: job.ended_by == "cancel")
