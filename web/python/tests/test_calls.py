"""What lull.Executor, joblib and Dask do where a network differs from local processes."""

import concurrent.futures
import pathlib
import signal
import subprocess
import sys
import threading
from unittest import mock

import dask
import dask.array
import joblib
import numpy
import pytest
from open_gateway import encoded, sent

import lull
from lull._jobs import dispatcher, open_job
from lull._progress import display as _display
from lull._protocol.report import RAISED
from lull._transport.typed_json import to_typed


@pytest.fixture
def patient(monkeypatch):
    """A busy machine must not split a batch."""
    monkeypatch.setattr(dispatcher, "_LINGER_SECONDS_MAX", 60)


def test_calls_made_together_travel_together_and_later_ones_join_the_job(open_gateway, patient):
    with lull.Executor() as pool:
        assert list(pool.map(abs, range(-300, 0))) == list(range(300, 0, -1))
        assert pool.submit(abs, -2.5).result() == 2.5
    [job] = open_gateway.jobs
    assert (job.batches, job.ended_by) == ([300, 1], "close")


@pytest.mark.parametrize("limits", [{}, {"itemMs": 5000}])
def test_a_call_may_take_a_day_unless_limited(open_gateway, limits):
    with lull.Executor(limits=limits) as executor:
        executor.submit(abs, -1).result()
    dask.delayed(abs)(-1).compute(scheduler="lull", limits=limits)
    with joblib.parallel_config(backend="lull", limits=limits):
        joblib.Parallel(n_jobs=2)([joblib.delayed(abs)(-1)])
    for job in open_gateway.jobs:
        assert job.spec["limits"] == {"itemMs": 86_400_000, **limits}


def test_joblib_sends_all_calls_before_any_result_and_reuses_its_job(manual):
    for start in (0, 100):
        with joblib.parallel_config(backend="lull"):
            parallel = joblib.Parallel(n_jobs=2, return_as="generator")
            results = parallel(joblib.delayed(abs)(n) for n in range(100))
        job = sent(manual, start + 100)
        manual.deliver(job, *({"index": start + n, "value": n} for n in range(100)))
        assert list(results) == list(range(100))
    assert len(manual.jobs) == 1


def test_joblib_generators_may_overlap_and_an_abandoned_one_is_cancelled(manual):
    with joblib.parallel_config(backend="lull"):
        first, second = (
            joblib.Parallel(return_as="generator")([joblib.delayed(abs)(0)]) for _ in range(2)
        )
    job = sent(manual, 2)
    manual.deliver(job, {"index": 0, "value": 0})
    assert (list(first), job.ended_by) == ([0], None)
    with pytest.warns(UserWarning, match="cancelled"):
        second.close()
    assert job.ended_by == "cancel"


def test_a_job_is_not_reused_after_a_shared_file_has_changed(open_gateway, tmp_path):
    file = tmp_path / "dose.txt"
    read = dask.delayed(lambda: pathlib.Path("dose.txt").read_text())
    for text in ("1", "2"):
        file.write_text(text)
        assert [read().compute(scheduler="lull", shared=[file]) for _ in range(2)] == [text] * 2
    assert len(open_gateway.jobs) == 2


def test_a_later_function_brings_its_own_packages(open_gateway, script):
    main = script("import six\ndef as_bytes(text): return six.b(text)")
    with lull.Executor() as pool:
        assert pool.submit(abs, -1).result() == 1
        assert pool.submit(main.as_bytes, "a").result() == b"a"


def test_arguments_are_copied_when_the_call_is_made(open_gateway):
    settings = {}
    with lull.Executor() as pool:
        futures = [settings.update(n=n) or pool.submit(dict, settings) for n in range(3)]
    assert [future.result() for future in futures] == [{"n": 0}, {"n": 1}, {"n": 2}]


def test_a_reassigned_global_keeps_its_value_with_a_warning(open_gateway, script):
    main = script("SCALE = 1\ndef scaled(n): return n * SCALE")
    with lull.Executor() as pool:
        first = pool.submit(main.scaled, 5)
        main.SCALE = 2
        with pytest.warns(lull.LullWarning, match="SCALE was reassigned") as warned:
            [second] = pool.map(main.scaled, [5])
    assert (first.result(), second) == (5, 5)
    assert warned[0].filename == __file__


def test_a_full_job_is_followed_by_one_with_other_random_numbers(open_gateway, script, monkeypatch):
    monkeypatch.setattr(open_job, "_APPENDS_MAX", 1)
    main = script("import random\nrng = random.Random(1)\ndef draw(): return rng.random()")
    with lull.Executor() as pool:
        assert len({pool.submit(main.draw).result() for _ in range(3)}) == 3
    assert [job.ended_by for job in open_gateway.jobs] == ["close", "close"]


def test_a_call_that_cannot_travel_fails_alone(open_gateway, script):
    main = script("""
        import threading
        lock = threading.Lock()
        def locked():
            with lock: pass
        def double(n): return 2 * n
        def local_class():
            class Local: pass
            return Local()
        def holds_a_generator(): raise KeyError(n for n in ())
        def library_error():
            import wave
            raise type("Odd", (wave.Error, OverflowError), {})("odd")
    """)
    with lull.Executor(limits={"memoryMiB": 64}) as pool, pool._dispatcher.batching():
        before = pool.submit(main.double, 1)
        refused = {
            r"args\[1\] is a lock": pool.submit(max, 1, threading.Lock()),
            "limit for one item is 16 MiB": pool.submit(len, bytes(17 * 2**20)),
            "lock was not sent": pool.submit(main.locked),
            "Local is not one of the classes": pool.submit(main.local_class),
            "result is a .*iterator": pool.submit(iter, []),
            r"called sys.exit\(0\)": pool.submit(sys.exit, 0),
        }
        after = pool.submit(main.double, 2)
        odd = [pool.submit(main.holds_a_generator), pool.submit(main.library_error)]
    assert (before.result(), after.result()) == (2, 4)
    for message, future in refused.items():
        with pytest.raises((lull.LullError, lull.ItemError), match=message):
            future.result()
    with pytest.raises(KeyError, match="generator object"):
        odd[0].result()
    with pytest.raises(OverflowError, match="odd"):
        odd[1].result()


def test_results_arrive_as_they_finish(manual):
    with lull.Executor() as pool:
        futures = [pool.submit(abs, n) for n in range(3)]
        job = sent(manual, 3)
        manual.deliver(job, {"index": 2, "value": 2})
        assert next(concurrent.futures.as_completed(futures)) is futures[2]
        assert futures[0].running()
        with pytest.raises(concurrent.futures.TimeoutError):
            futures[0].result(timeout=0)
        manual.deliver(job, {"index": 0, "value": 0}, {"index": 1, "value": 1})
    assert [future.result() for future in futures] == [0, 1, 2]


def test_calls_are_released_as_they_return(manual):
    with lull.Executor() as pool:
        pool.map(abs, range(3))
        job = sent(manual, 3)
        manual.deliver(job, {"index": 2, "value": 2})
        manual.until(lambda: job.release.get("received") == [[2, 3]])
        manual.deliver(job, {"index": 0, "value": 0}, {"index": 1, "value": 1})
    manual.until(lambda: job.release["received"] == [[0, 3]])


def test_donors_stop_once_only_cancelled_calls_are_left(manual):
    with lull.Executor() as pool:
        futures = [pool.submit(abs, n) for n in range(3)]
        job = sent(manual, 3)
        assert futures[0].cancel() and futures[1].cancel()
        assert concurrent.futures.wait(futures, timeout=0).done == set(futures[:2])
        manual.deliver(job, {"index": 0, "value": 0}, {"index": 2, "value": 2})
        assert (futures[2].result(), futures[2].cancel()) == (2, False)
        manual.until(lambda: job.ended_by == "cancel")
        later = pool.submit(abs, 3)
        sent(manual, 1, job=1)
        pool.shutdown(cancel_futures=True)
    assert later.cancelled() and manual.jobs[1].ended_by == "cancel"


@pytest.mark.parametrize("method", ["terminate_workers", "kill_workers"])
def test_stopping_the_workers_cancels_running_calls_and_refuses_new_ones(manual, method):
    pool = lull.Executor()
    future = pool.submit(abs, 0)
    job = sent(manual, 1)
    getattr(pool, method)()
    assert future.cancelled()
    manual.until(lambda: job.ended_by == "cancel")
    with pytest.raises(RuntimeError, match="after shutdown"):
        pool.submit(abs, 1)


@pytest.mark.parametrize(
    "code",
    [
        "with lull.Executor() as pool: pool.submit(abs, 1).result()",
        "with lull.Executor() as pool: pool.submit(abs, 1)",
        "lull.Executor().submit(abs, 1).result()",
        "import joblib; joblib.Parallel(2, backend='lull')([joblib.delayed(abs)(1)])",
        "import dask; dask.delayed(abs)(1).compute(scheduler='lull')",
    ],
)
def test_ctrl_c_cancels_the_job(manual, code):
    # Python ignores the signal if its parent does, and overlooks one that comes just before it
    # blocks on a lock until the next signal.
    setup = """if True:
        import lull, signal
        signal.signal(signal.SIGINT, signal.default_int_handler)
        signal.signal(signal.SIGALRM, lambda *_: None)
        signal.setitimer(signal.ITIMER_REAL, 0.2, 0.2)"""
    command = [sys.executable, "-B", "-c", f"{setup}\n{code}"]
    with subprocess.Popen(command, stderr=subprocess.PIPE) as process:
        job = sent(manual, 1)
        process.send_signal(signal.SIGINT)
        assert b"KeyboardInterrupt" in process.communicate(timeout=120)[1]
    assert job.ended_by == "cancel"


def test_a_refused_or_ended_job_fails_its_calls_and_not_later_ones(manual):
    with lull.Executor() as pool:
        assert "site does not have it" in str(pool.submit(numpy.sqrt, 0).exception())
        ended = pool.submit(abs, 1)
        lull.job(sent(manual, 1).id).cancel()
        assert "cancelled" in str(ended.exception())
        later = pool.submit(abs, 2)
        manual.deliver(sent(manual, 1, job=1), {"index": 0, "value": 2})
    assert later.result() == 2


def test_a_call_returns_although_standard_error_is_broken(manual, monkeypatch):
    monkeypatch.setattr(sys, "stderr", mock.Mock(**{"write.side_effect": BrokenPipeError}))
    with lull.Pool() as pool:
        call = pool.apply_async(abs, [1])
        manual.deliver(sent(manual, 1), {"index": 0, "value": 1, "logs": ["a line"]})
        assert call.get(120) == 1


@pytest.mark.parametrize("error", [MemoryError, SystemExit])
@pytest.mark.parametrize(
    "owner, step",
    [
        (dispatcher.Dispatcher, "_take_batch"),
        (open_job.OpenJob, "_deliver"),
        (_display.Display, "write_output"),
    ],
)
def test_no_call_stays_pending_after_an_error_in_a_thread(open_gateway, owner, step, error):
    with lull.Executor() as pool:
        with mock.patch.object(owner, step, side_effect=error):
            futures = [pool.submit(abs, n) for n in range(3)]
            assert [type(future.exception(120)) for future in futures] == [error] * 3
        assert pool.submit(abs, -1).result(120) == 1


def test_callbacks_that_end_the_reader_leave_no_call_pending(manual):
    with lull.Executor() as pool:
        futures = [pool.submit(abs, n) for n in range(3)]
        for future in futures:
            future.add_done_callback(sys.exit)
        manual.deliver(sent(manual, 3), {"index": 0, "value": 0})
        assert not concurrent.futures.wait(futures, timeout=120).not_done


@pytest.mark.filterwarnings("ignore::pytest.PytestUnhandledThreadExceptionWarning")
def test_calls_return_although_the_display_has_died(manual, monkeypatch):
    status = mock.Mock(side_effect=MemoryError)
    monkeypatch.setattr(dispatcher.Activity, "_status", status)
    with lull.Executor(progress=True) as pool:
        future = pool.submit(abs, 1)
        manual.until(lambda: status.called)
        manual.deliver(sent(manual, 1), {"index": 0, "value": 1, "logs": ["a line"]})
        assert future.result(120) == 1


def test_a_pool_says_that_its_gateway_does_not_answer(manual, monkeypatch):
    told = threading.Event()
    monkeypatch.setattr(_display, "_SILENT_SECONDS", 0)
    monkeypatch.setattr(_display, "notify", lambda text: "does not answer" in text and told.set())
    status = {"state": "queued", "reason": ""}
    monkeypatch.setattr(dispatcher.Activity, "_status", lambda _: told.wait() and status)
    with lull.Executor(progress=True) as pool:
        pool.submit(abs, 1)
        assert told.wait(120)
        pool.kill_workers()


def raised(module, name):
    return {RAISED: ([(None, module, name)], (0,), {}, None, "\x1b[2J", False)}


@pytest.mark.parametrize(
    "line",
    [
        encoded(0, raised("builtins", "SystemExit")),
        encoded(0, raised("subprocess", "Popen")),
        encoded(0, {RAISED: 1}),
        {"index": 0, "value": to_typed({"lull:python": b"\x93\xa6pickle\xc0\xc0"}, "")},
    ],
)
def test_a_forged_outcome_is_an_ordinary_error(manual, line):
    with lull.Executor() as pool:
        future = pool.submit(abs, 0)
        manual.deliver(sent(manual, 1), line)
    assert isinstance(future.exception(), Exception)
    assert "\x1b" not in str(future.exception().__cause__)


def test_a_path_from_a_donor_does_not_send_its_file(manual, tmp_path):
    secret, given = tmp_path / "secret", tmp_path / "given"
    secret.write_text("my password")
    given.write_text("my samples")
    graph = dask.delayed(print)(dask.delayed(list.copy)([given])[0:2])
    with concurrent.futures.ThreadPoolExecutor() as background:
        done = background.submit(graph.compute, scheduler="lull", shared=[given])
        job = sent(manual, 1)
        manual.deliver(job, encoded(0, [secret, given]))
        manual.deliver(sent(manual, 2), {"index": 1})
        done.result()
    item = job.items[1]["lull:python"]
    assert b"my samples" in item and b"my password" not in item


def test_refuses_what_it_cannot_honour(manual):
    with pytest.raises(lull.LullError, match="redundancy"):
        lull.Executor(redundancy="adaptive")
    with pytest.raises(lull.LullError, match="only dask.delayed graphs"):
        dask.array.ones(4, chunks=2).sum().compute(scheduler="lull")


def test_a_function_that_another_has_brought_along_needs_no_new_job(manual, script):
    main = script("def inner(x): return x\ndef outer(x): return inner(x)")
    pool = lull.Executor()
    for count, function in enumerate([main.outer, main.inner], 1):
        pool.submit(function, 0)
        sent(manual, count)
    assert len(manual.jobs) == 1
    pool.shutdown(cancel_futures=True)
