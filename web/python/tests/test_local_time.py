"""Calls have the script's time zone and today's date, and a seed does not repeat their secrets."""

import random
import time

import pytest

import lull
from lull._options.front_ends import POOL
from lull._options.options import Options

LOCAL_TIME = """
    import time
    from datetime import datetime, timedelta
    def describe(t):
        local, aware = time.localtime(t), datetime.fromtimestamp(t).astimezone()
        # An hour later on the wall may be a time that is skipped or repeated.
        later = datetime.fromtimestamp(t) + timedelta(hours=1)
        dusk = *local[:3], 18, 0, 0, 0, 0
        return [
            *(*local, local.tm_zone, local.tm_gmtoff, time.strftime("%c %Z %z", local)),
            *(aware.isoformat(), aware.tzname(), datetime.fromtimestamp(t).fold),
            *(later.timestamp(), later.replace(fold=1).timestamp()),
            *(time.mktime((*dusk, -1)), datetime(*dusk[:6]).strftime("%s"), time.mktime(local)),
            *(time.timezone, time.altzone, time.daylight, *time.tzname),
        ]
    def describe_all(times): return [describe(t) for t in times]
"""


@pytest.fixture
def set_zone(monkeypatch):
    def set_zone(zone):
        monkeypatch.setenv("TZ", zone)
        time.tzset()

    yield set_zone
    monkeypatch.undo()
    time.tzset()


def near_a_change(draw):
    start = moment = draw.randrange(-(10**6), 2 * 10**6) * 3600
    for step in 7 * 86_400, 900:
        for _ in range(700 if step == 900 else 52):
            if time.localtime(moment + step).tm_gmtoff != time.localtime(start).tm_gmtoff:
                break
            moment += step
    return moment + draw.randrange(-6, 7) * 900


@pytest.mark.parametrize(
    "zone",
    ["America/New_York", "Europe/Dublin", "Australia/Lord_Howe", "Asia/Kathmandu", "UTC"]
    + ["CET-1CEST,M3.5.0,M10.5.0/3"],
)
def test_local_time_is_the_scripts(network, script, set_zone, zone):
    main, draw = script(LOCAL_TIME), random.Random(zone)
    set_zone(zone)
    times = [near_a_change(draw) for _ in range(200)]
    assert lull.map(main.describe_all, [times])[0] == main.describe_all(times)


def test_resume_tells_zones_apart(set_zone):
    semantics = []
    for zone in "UTC", "Asia/Tokyo", "Asia/Kolkata":
        set_zone(zone)
        semantics.append(ascii(Options(POOL, {}).semantics))
    assert len(set(semantics)) == 3


def test_a_seed_repeats_generators_but_neither_secrets_nor_the_date(network, script):
    work = script("""
        import os, random, secrets, time, uuid
        def work(_):
            own = uuid.uuid4(), secrets.token_hex(), os.urandom(8), random.SystemRandom().random()
            return own, (random.random(), random.Random().random()), time.time()
    """).work
    before = time.time()
    first, second = (lull.map(work, [0], seed=1)[0] for _ in range(2))
    assert not {*first[0]} & {*second[0]}
    assert first[1] == second[1]
    assert before - 1 < first[2] < time.time() + 1
