"""Keeps the virtual clock of a checked job from falsifying a duration or a time budget.

Donors agree on timestamps, and on the timings that libraries put in their results, because that
clock advances by 1 ms per reading. But if the user's own function reads `time.time()` a second
time, it is measuring, and gets real time. Should it return that, the check fails, and says why.
"""

from __future__ import annotations

import inspect
import sys
import time

_FIRST_READING = "lull:time"


class _Clock:
    """It is no function, so that it does not bind as a method, just like the built-in one."""

    def __init__(self) -> None:
        self._virtual = time.time
        self.__name__ = self.__qualname__ = self.__module__ = "time"

    def __call__(self) -> float:
        frame = sys._getframe(1)
        code = frame.f_code
        if code.co_filename.startswith("/lib/") or not code.co_flags & inspect.CO_OPTIMIZED:
            return self._virtual()
        # A frame keeps a name that is none of its variables until it ends (PEP 667).
        first: tuple[float, float] | None = frame.f_locals.get(_FIRST_READING)
        if first is not None:
            return first[0] + time.monotonic() - first[1]
        now = self._virtual()
        frame.f_locals[_FIRST_READING] = now, time.monotonic()
        return now

    def __reduce__(self) -> str:
        return "time"


def measure_own_durations() -> None:
    vars(time)["time"] = _Clock()
