"""A broken connection to the gateway costs nothing, and a killed script's calls end."""

import contextlib
import subprocess
import sys
import time
from unittest import mock

import pytest
from open_gateway import sent

import lull
from lull._transport import lines as _lines


def result(index):
    return {"index": index, "value": index}


def await_streams(gateway, count):
    gateway.until(lambda: gateway.call("openStreams") == count)


def cut(gateway):
    await_streams(gateway, 1)
    gateway.call("cutStreams")


@contextlib.contextmanager
def killed_afterwards(gateway, code):
    command = [sys.executable, "-B", "-c", f"import lull; {code}; input()"]
    with subprocess.Popen(command, stdin=subprocess.PIPE) as script:
        try:
            await_streams(gateway, 1)
            yield gateway.jobs[0]
        finally:
            script.kill()
    await_streams(gateway, 0)
    gateway.call("endGracePeriods")


def test_a_pool_continues_its_job_after_a_cut(manual):
    with lull.Pool() as pool:
        calls = [pool.apply_async(abs, [n]) for n in range(3)]
        job = sent(manual, 3)
        manual.deliver(job, result(2))
        manual.until(lambda: job.release.get("received") == [[2, 3]])
        cut(manual)
        manual.deliver(job, result(0))
        assert calls[0].get() == 0
        manual.call("endGracePeriods")
        manual.deliver(job, result(1))
        assert [call.get() for call in calls] == [0, 1, 2]
    manual.until(lambda: job.release["received"] == [[0, 3]])
    assert job.ended_by == "close"


@pytest.mark.parametrize("is_stable", [True, False])
def test_only_cuts_in_quick_succession_fail_a_call(manual, monkeypatch, is_stable):
    monkeypatch.setattr(_lines, "_RECONNECTS_MAX", 1)
    monkeypatch.setattr(_lines, "_STABLE_SECONDS", 0 if is_stable else 3600)
    with lull.Pool() as pool:
        call = pool.apply_async(abs, [0])
        cut(manual)
        cut(manual)
        manual.deliver(sent(manual, 1), result(0))
        call.wait()
    assert call.successful() == is_stable


def outage(gateway, monkeypatch, seconds):
    """Cuts the stream, and breaks each request until the client has slept for that long."""
    send, slept = lull._transport.gateway._send, []

    def through_proxy(*request, **options):
        if sum(slept) < seconds:
            raise BrokenPipeError("Broken pipe")
        return send(*request, **options)

    await_streams(gateway, 1)
    monkeypatch.setattr(_lines, "time", mock.Mock(wraps=time, sleep=slept.append))
    monkeypatch.setattr(lull._transport.gateway, "_send", through_proxy)
    cut(gateway)


def test_a_pool_survives_an_outage(manual, monkeypatch):
    with lull.Pool() as pool:
        call = pool.apply_async(abs, [0])
        outage(manual, monkeypatch, 15)
        manual.deliver(sent(manual, 1), result(0))
        assert call.get() == 0
    assert [job.batches for job in manual.jobs] == [[1]]


def test_a_pool_gives_up_within_the_grace_period_and_says_why(manual, monkeypatch):
    with lull.Pool() as pool, pytest.raises(lull.LullError, match="reconnect.*Broken pipe"):
        call = pool.apply_async(abs, [0])
        outage(manual, monkeypatch, 30)
        manual.deliver(sent(manual, 1), result(0))
        call.get()


def test_a_pool_that_returns_too_late_learns_why_its_job_was_cancelled(manual, monkeypatch):
    def oversleep(_):
        manual.call("endGracePeriods")
        manual.until(lambda: manual.jobs[0].release.get("state") == "cancelled")

    monkeypatch.setattr(_lines, "time", mock.Mock(wraps=time, sleep=oversleep))
    with lull.Pool() as pool, pytest.raises(lull.LullError, match="client was disconnected"):
        call = pool.apply_async(abs, [0])
        cut(manual)
        call.get()


def test_a_call_that_is_being_sent_survives_the_cut_of_an_idle_job(manual, monkeypatch):
    post = lull._jobs.open_job.post_fields
    monkeypatch.setattr(lull._jobs.open_job, "post_fields", lambda *a: cut(manual) or post(*a))
    with lull.Pool() as pool:
        for n in range(2):
            call = pool.apply_async(abs, [n])
            manual.deliver(sent(manual, n + 1), result(n))
            assert call.get() == n


def test_the_job_of_a_killed_pool_is_cancelled_and_released(manual):
    with killed_afterwards(manual, "lull.Pool().apply(abs, [0])") as job:
        cut(manual)
        await_streams(manual, 1)
        assert job.ended_by is None
    manual.until(lambda: job.release.get("state") == "cancelled")
    assert lull.job(job.id).status()["state"] == "cancelled"


def test_the_job_of_a_pool_that_is_killed_before_it_reads_results_is_cancelled(manual):
    code = """if True:
        import lull, os
        lull._jobs.open_job.OpenJob._read = lambda _: os._exit(9)
        lull.Pool().apply(abs, [0])"""
    assert subprocess.run([sys.executable, "-B", "-c", code]).returncode == 9
    [job] = manual.jobs
    assert job.ended_by is None
    manual.call("endGracePeriods")
    assert job.ended_by == "cancel"


def test_an_idle_job_is_closed_although_two_streams_carried_its_results(manual):
    with killed_afterwards(manual, "pool = lull.Executor(); pool.map(abs, [0, 1])") as job:
        manual.deliver(sent(manual, 2), result(0))
        manual.until(lambda: job.release.get("received") == [[0, 1]])
        cut(manual)
        manual.deliver(job, result(1))
        manual.until(lambda: job.release["received"] == [[0, 2]])
    manual.until(lambda: job.ended_by)
    assert job.ended_by == "close"


def test_the_data_that_a_killed_pool_kept_for_later_calls_is_released(manual):
    with killed_afterwards(manual, "lull.Executor().map(len, [bytes(10**5), b''])") as job:
        manual.deliver(sent(manual, 2), result(0), result(1))
        manual.until(lambda: job.release.get("received") == [[1, 2]])
    manual.until(lambda: job.release["received"] == [[0, 2]])


def test_the_job_of_a_killed_map_can_be_collected(manual):
    with killed_afterwards(manual, "lull.map(abs, [0, 1])") as job:
        manual.deliver(job, result(0))
    manual.deliver(job, result(1))
    assert lull.job(job.id).results() == [0, 1]
