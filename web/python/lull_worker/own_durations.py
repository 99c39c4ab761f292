"""Keeps the virtual clock of a checked job from falsifying a duration or a time budget.

Donors agree on timestamps, and on the timings that libraries put in their results, because that
clock advances by 1 ms per reading. But if the user's own code reads it a second time in one call,
it is measuring, and gets real time. Should it return that, the check fails, and says why.
"""

from __future__ import annotations

import sys
import types
from typing import Callable

_CLOCK_TOOL_ID = 4
_READERS = {"time", "time_ns", "datetime.now", "datetime.utcnow", "datetime.today"}

_has_read = False


def forget_readings() -> None:
    global _has_read
    _has_read = False


def measure_own_durations(announce: Callable[[bool], object]) -> None:
    """Calls `announce(is_first)` just before the user's code reads the clock.

    `datetime.now` cannot be replaced, so calls are monitored. That costs next to nothing, because
    each place that calls something else is reported only once.
    """
    monitoring = vars(sys)["monitoring"]

    def on_start(code: types.CodeType, _offset: int) -> object:
        if not code.co_filename.startswith(("/lib/", "<frozen ")):
            monitoring.set_local_events(_CLOCK_TOOL_ID, code, monitoring.events.CALL)
        return monitoring.DISABLE

    def on_call(_code: types.CodeType, _offset: int, called: object, _first: object) -> object:
        global _has_read
        if type(called) is not types.BuiltinFunctionType or called.__qualname__ not in _READERS:
            return monitoring.DISABLE
        announce(not _has_read)
        _has_read = True
        return None

    monitoring.use_tool_id(_CLOCK_TOOL_ID, "lull clock")
    monitoring.register_callback(_CLOCK_TOOL_ID, monitoring.events.PY_START, on_start)
    monitoring.register_callback(_CLOCK_TOOL_ID, monitoring.events.CALL, on_call)
    monitoring.set_events(_CLOCK_TOOL_ID, monitoring.events.PY_START)
