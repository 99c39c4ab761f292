"""Keeps the virtual clock of a checked job from falsifying a duration or a time budget.

Donors agree on timestamps, because that clock advances by 1 ms per reading. But code that reads it
a second time in one call is measuring, and gets real time. Should it return that, the check fails,
and says why.
"""

from __future__ import annotations

import math
import sys
import types
from typing import Callable

from lull._base.import_hooks import when_imported

_CLOCK_TOOL_ID = 4
_READERS = {"time", "time_ns", "datetime.now", "datetime.utcnow", "datetime.today"}
# These put timings into every result, so real ones would keep ordinary programs from passing.
_UNTIMED_MODULES = (
    "sklearn.model_selection._search",
    "sklearn.model_selection._validation",
    "scipy.optimize._trustregion_constr.minimize_trustregion_constr",
)
_STOPPED_CLOCK = types.SimpleNamespace(time=lambda: math.nan)
_OWN_CODE = ""

# The place of the first reading in this call, for the user's code and for each file of a library.
_first_places: dict[str, tuple[types.CodeType, int]] = {}


def forget_readings() -> None:
    _first_places.clear()


def measure_durations(announce: Callable[[str, bool], object]) -> None:
    """Calls `announce(reader, is_first)` just before code outside the standard library reads.

    `datetime.now` cannot be replaced, so calls are monitored. That costs next to nothing, because
    each place that calls something else is reported only once.
    """
    monitoring = vars(sys)["monitoring"]

    def on_start(code: types.CodeType, _offset: int) -> object:
        if _reader_of(code) is not None:
            monitoring.set_local_events(_CLOCK_TOOL_ID, code, monitoring.events.CALL)
        return monitoring.DISABLE

    def on_call(code: types.CodeType, offset: int, called: object, _first: object) -> object:
        if type(called) is not types.BuiltinFunctionType or called.__qualname__ not in _READERS:
            return monitoring.DISABLE
        reader = _reader_of(code) or _OWN_CODE
        first = _first_places.get(reader)
        # A library that keeps reading in one place only stamps things, such as new workbooks.
        is_first = first is None or (reader != _OWN_CODE and first == (code, offset))
        _first_places.setdefault(reader, (code, offset))
        announce(reader, is_first)
        return None

    for name in _UNTIMED_MODULES:
        when_imported(name, lambda module: setattr(module, "time", _STOPPED_CLOCK))
    monitoring.use_tool_id(_CLOCK_TOOL_ID, "lull clock")
    monitoring.register_callback(_CLOCK_TOOL_ID, monitoring.events.PY_START, on_start)
    monitoring.register_callback(_CLOCK_TOOL_ID, monitoring.events.CALL, on_call)
    monitoring.set_events(_CLOCK_TOOL_ID, monitoring.events.PY_START)


def _reader_of(code: types.CodeType) -> str | None:
    """None for code that is not monitored, which keeps the start of large libraries quick."""
    file = code.co_filename
    if not file.startswith(("/lib/", "<frozen ")):
        return _OWN_CODE
    names_clock = any(reader.rpartition(".")[2] in code.co_names for reader in _READERS)
    return file if names_clock and "/site-packages/" in file else None
