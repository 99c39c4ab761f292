"""Finished work outlasts Ctrl-C and later readers, and a script hears of what puts it at risk."""

import datetime
import pickle
import subprocess
import sys
from unittest import mock

import pytest
from open_gateway import encoded, sent

import lull

DAY_MS = 86_400_000


@pytest.fixture
def echo(open_gateway):
    open_gateway.donor = lambda items, **_: [encoded(index, index) for index, _ in items]
    return open_gateway


def test_ctrl_c_stops_a_map_and_names_the_call_that_returns_its_results(manual, capsys):
    def interrupt(job, *_):
        manual.deliver(sent(manual, 3), encoded(1, "kept"))
        manual.until(lambda: job.status()["progress"]["committed"] == 1)
        raise KeyboardInterrupt

    with mock.patch.object(lull.Job, "results", interrupt), pytest.raises(KeyboardInterrupt):
        lull.map(abs, [0, 1, 2])
    first, second, third = eval(capsys.readouterr().err.partition("call: ")[2].splitlines()[0])
    assert (first.index, second, third.index) == (0, "kept", 2)
    with pytest.raises(lull.LullError, match="cancelled.*partial=True"):
        lull.job(manual.jobs[0].id).results()


def test_only_the_submitter_acknowledges_a_job_and_only_after_all_of_it(echo):
    job = lull.submit(abs, [0, 1])
    with mock.patch.object(
        lull._transport.gateway, "_send", wraps=lull._transport.gateway._send
    ) as send:
        assert lull.job(job.id).results() == list(pickle.loads(pickle.dumps(job))) == [0, 1]
        assert next(iter(job)) == 0
    assert {call.args[1] for call in send.mock_calls} == {"GET"}
    assert not echo.jobs[0].release
    job.results()
    echo.until(lambda: echo.jobs[0].release)


def test_a_job_can_be_extended(manual):
    job = lull.submit(abs, [0])
    later = job.expires_at + datetime.timedelta(days=7)
    job.extend(later)
    job.extend()
    assert job.expires_at == later
    with pytest.raises(lull.LullError, match="takes a date"):
        job.extend(7)


def test_a_pool_outlasts_weeks_of_sleep_but_expiry_ends_every_wait(manual):
    def oversleep():
        # Sooner than the gateway can extend its jobs again.
        manual.call("skip", 100 * DAY_MS)
        manual.call("advance", 10_000)
        return second.ready()

    with lull.Pool() as pool:
        first, second = (pool.apply_async(abs, [n]) for n in range(2))
        calls = sent(manual, 2)
        job = lull.submit(abs, [0], expiresAt=lull.job(manual.jobs[0].id).expires_at)
        manual.call("skip", 20 * DAY_MS)
        manual.deliver(calls, encoded(0, 0))
        assert first.get(120) == 0
        manual.until(oversleep)
        for wait in (second.get, lambda: job.results(partial=True), lambda: list(job)):
            with pytest.raises(lull.LullError, match="expired"):
                wait()


def test_a_script_is_told_that_only_its_gateway_has_its_job(manual):
    manual.call("crashDonor")
    manual.call("advance", 60_000)
    code = "import lull; lull.submit(abs, [0], progress=False)"
    command = [sys.executable, "-B", "-W", "ignore", "-c", code]
    at_once, at_exit = subprocess.run(command, capture_output=True, text=True).stderr.splitlines()[
        -2:
    ]
    assert "Only the gateway has this job" in at_once
    assert f"only the gateway has {manual.jobs[0].id}" in at_exit


def test_a_script_without_a_site_is_told_of_a_job_that_it_has_not_read(echo, monkeypatch, capsys):
    monkeypatch.setattr(lull._transport.gateway.Gateway, "is_temporary", lambda _: True)
    read, unread = lull.submit(abs, [0]), lull.submit(abs, [1])
    read.results()
    lull._transport.sole_copies._report_sole_copies()
    shown = capsys.readouterr().err
    assert f"{unread.id} ends with this script" in shown and read.id not in shown
