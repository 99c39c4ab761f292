"""With local=True, it does not matter whether a call ran here or on a donor."""

import logging
import math
import pathlib
import random
import re
import socket
import threading

import pytest
from front_ends import FRONT_ENDS, executor, lull_map, pool
from open_gateway import sent

import lull
from lull._local import dispatcher, offers, request, saved_call, tally, verification
from lull._local.payoff import Payoff
from lull._resume import saved_results

pytestmark = pytest.mark.filterwarnings("ignore:.*fork.*:DeprecationWarning")


@pytest.fixture(autouse=True)
def gate(monkeypatch):
    """Any work repays donors, and local calls wait until four are back, or none can be."""
    monkeypatch.setattr(tally, "_said_lines", set())
    monkeypatch.setattr(Payoff, "repays_start", lambda *_: True)
    monkeypatch.setattr(Payoff, "allowance", lambda *_: math.inf)
    monkeypatch.setattr(offers, "is_worth_sending", lambda *_: True)
    opened, returned = threading.Event(), []

    def follow(owner, name, action):
        method = getattr(owner, name)
        monkeypatch.setattr(owner, name, lambda *args: (method(*args), action())[0])

    follow(
        offers.Offers, "_on_settled", lambda: returned.append(1) or returned[3:] and opened.set()
    )
    follow(verification.Verifier, "keep_local", opened.set)
    follow(dispatcher.LocalDispatcher, "_run_in_process", lambda: opened.wait(120))
    return opened


def taken(notices):
    return sum(map(int, re.findall(r"donors took (\d+) of", notices)))


@pytest.mark.parametrize("front_end", FRONT_ENDS)
def test_effects_happen_once_and_numbers_are_the_same(
    front_end, open_gateway, script, capsys, monkeypatch
):
    main = script("""
        import os, random, sys
        def work(n):
            print(n)
            with open("log", "a") as log: print(n, file=log)
            assert n != 3 or sys.platform != "emscripten"
            return random.random(), rng.random(), random.Random().random(), os.urandom(4)
    """)

    def run():
        main.rng = random.Random(1)
        with front_end(local=True, processes=1, seed=1, outputs=["log"]) as map:
            return map(main.work, range(6))

    mixed, (printed, notices) = run(), capsys.readouterr()
    assert sorted(printed.split()) == sorted(pathlib.Path("log").read_text().split()) == [*"012345"]
    assert taken(notices) >= 2, notices
    monkeypatch.setattr(Payoff, "repays_start", lambda *_: False)
    assert run() == mixed and len({*sum(mixed, ())}) == 24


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
        with pool(**options) as map:
            return map(work, range(6))

    assert run(local=True, processes=1) == run()
    assert taken(capsys.readouterr().err) >= 2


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
    ],
)
def test_what_donors_would_get_wrong_runs_here(open_gateway, script, capsys, expression, reason):
    source = (
        f"import ipaddress, struct, sys\nfrom pathlib import Path\ndef work(n): return {expression}"
    )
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
def test_a_later_difference_revokes_a_maps_accepted_results(
    front_end, open_gateway, script, capsys, monkeypatch
):
    # The first result agrees, the next two are accepted, and the fourth is a sample again.
    monkeypatch.setattr(verification, "_NEXT_SAMPLE_AT", 4)
    on_result, compare = verification.Verifier.on_result, verification.Verifier.compare
    arrived = []

    def in_order(self, call, outcome):
        arrived.append((call, outcome._replace(value=tampered(outcome.value, len(arrived)))))
        if len(arrived) == 1:
            on_result(self, *arrived[0])

    def tampered(value, change):
        return [one + change for one in value] if type(value) is list else value + change

    def compare_and_go_on(self, call, *outcome):
        compare(self, call, *outcome)
        for later in arrived[1:4] if call is arrived[0][0] else ():
            on_result(self, *later)

    monkeypatch.setattr(verification.Verifier, "on_result", in_order)
    monkeypatch.setattr(verification.Verifier, "compare", compare_and_go_on)
    work = script("def work(n): print(n); return n").work
    with front_end(local=True, processes=1) as map:
        assert map(work, range(6)) == [*range(6)]
    printed, notices = capsys.readouterr()
    assert sorted(printed.split()) == [*"012345"]
    assert "Donors give other results" in notices and "already" not in notices


def test_a_log_handler_that_cannot_travel_gets_every_line(manual, script, monkeypatch):
    main = script("""
        import logging.handlers
        handler = logging.handlers.RotatingFileHandler("log")
        def work(n): logging.getLogger("rotated").warning(n)
    """)
    monkeypatch.setattr(logging.getLogger("rotated"), "handlers", [main.handler])
    with pool(local=True, processes=1) as map:
        map(main.work, range(6))
    main.handler.close()
    assert pathlib.Path("log").read_text().split() == [*"012345"] and not manual.jobs


def test_donors_help_with_a_loop_like_scikit_learns(open_gateway, script, capsys):
    from joblib import Parallel, delayed, parallel_config

    main = script("""
        import time
        def fit(n): return {"score": n, "fit_time": time.time() % 1, "score_time": time.time() % 2}
    """)
    with parallel_config(backend="lull", local=True, processes=1):
        fits = Parallel(2, pre_dispatch="2*n_jobs")(map(delayed(main.fit), range(6)))
    assert [fit["score"] for fit in fits] == [*range(6)] and taken(capsys.readouterr().err) >= 2


def test_donors_never_see_other_globals_than_the_forks(manual, script, capsys):
    main = script("limit = 1\ndef work(n): return n > limit")
    with pool(local=True, processes=1) as map:
        main.limit = 4
        assert map(main.work, range(12)) == [n > 1 for n in range(12)]
    assert "limit has changed since" in capsys.readouterr().err and not manual.jobs


def test_a_variable_that_only_a_late_argument_names_stays_here(
    open_gateway, script, capsys, monkeypatch
):
    monkeypatch.setattr(request, "_SEARCHED_CALLS_MAX", 1)
    main = script("early = late = 1\ndef work(text): return eval(text)")
    with pool(local=True, processes=1, cross_check=False) as map:
        main.late = 2
        assert map(main.work, ["early", *["late"] * 11]) == [1] * 12
    assert not taken(capsys.readouterr().err)


def test_taking_calls_back_keeps_the_job_open(manual, gate):
    with lull.Pool(1, local=True) as opened:
        for rounds in (1, 2):
            gate.clear()
            result = opened.map_async(abs, range(6))
            job = sent(manual, 4 * rounds)
            gate.set()
            assert result.get() == [*range(6)]
            manual.until(lambda: job.withdrawn == [[0, job.size]])  # noqa: B023
    manual.until(lambda: job.ended_by == "close")
    assert (len(manual.jobs), job.computed_locally) == (1, 12)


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

    first, donated, unpickled = run(), taken(capsys.readouterr().err), []
    saved_results._resume_folders.clear()
    load = saved_call.load_local
    monkeypatch.setattr(saved_call, "load_local", lambda *args: unpickled.append(1) or load(*args))
    assert run() == first and len(unpickled) == 6 - donated <= 4
    lines = pathlib.Path("log").read_text().split()
    assert capsys.readouterr().out.split() == sorted(lines) == [*"012345"]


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
