"""Scripts pass on the gateway's advice."""

import pytest

import lull
from lull._progress import advice as _advice
from lull._transport.gateway import Gateway

ADVICE = "Start-up took {} % of the donors' time. Keep one pool open, or give it more items."


@pytest.fixture(autouse=True)
def advising_gateway(monkeypatch):
    shares, request = iter(range(62, 10**6)), Gateway.request

    def with_advice(gateway, method, path, *args, **kwargs):
        reply = request(gateway, method, path, *args, **kwargs)
        is_status = method == "GET" and path.startswith("/jobs/") and path.count("/") == 2
        return {**reply, "advice": ADVICE.format(next(shares))} if is_status else reply

    monkeypatch.setattr(Gateway, "request", with_advice)
    monkeypatch.setattr(_advice, "_ADVISED_SECONDS_MIN", 0)
    monkeypatch.setattr(_advice, "_shown_advice", set())


def with_pool(**options):
    with lull.Pool(**options) as pool:
        return pool.map(abs, [-1])


def with_map(**options):
    return lull.map(abs, [-1], **options)


@pytest.mark.parametrize("run", [with_pool, with_map])
def test_each_kind_is_shown_once_unless_quiet(open_gateway, capsys, run):
    assert run(progress=False) == [1] and "Start-up" not in capsys.readouterr().err
    assert run() == run() == [1]
    out, err = capsys.readouterr()
    assert out == "" and err.count("lull: Start-up took") == 1
