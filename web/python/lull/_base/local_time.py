"""Describes this process's time zone, so that donors can have the same local time."""

from __future__ import annotations

import functools
import json
import os
import time
from collections.abc import Callable, Iterator

UTC_RULES = '[[0, 0, "UTC", [0]]]'
# The years 1840 to 2099, in steps shorter than any zone has kept a time. Windows starts in 1970.
_SAMPLES = range(86_400 if os.name == "nt" else -4_102_444_800, 4_102_444_800, 6 * 86_400)


def local_rules() -> str:
    """Returns the zone's rules as JSON, for local-time.ts.

    They are sampled, because a zone need not have a name or a file, as on Windows.
    """
    is_utc = time.tzname == ("UTC", "UTC") and not time.timezone
    return UTC_RULES if is_utc else _sampled_rules(os.getenv("TZ"), time.tzname, time.timezone)


@functools.cache
def _sampled_rules(*cache_key: object) -> str:
    def state_at(moment: int) -> tuple[int, int, str]:
        local = time.localtime(moment)
        return local.tm_gmtoff, local.tm_isdst, local.tm_zone

    starts: dict[tuple[int, int, str], list[int]] = {}
    for start in _SAMPLES.start, *transitions(state_at, _SAMPLES):
        starts.setdefault(state_at(start), []).append(start)
    return json.dumps([[*state, times] for state, times in starts.items()])


def transitions(state_at: Callable[[int], object], samples: range) -> Iterator[int]:
    """Yields the seconds at which the state changes, if it does so at most once in each step."""
    before = state_at(samples.start)
    for low in samples:
        high = min(low + samples.step, samples.stop)
        if (after := state_at(high)) != before:
            while (middle := (low + high) // 2) > low:
                low, high = (middle, high) if state_at(middle) == before else (low, middle)
            yield high
        before = after
