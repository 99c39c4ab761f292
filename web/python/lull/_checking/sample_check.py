"""Compares a sample of each function's results with those of another process on this machine."""

from __future__ import annotations

import collections
import dataclasses
import functools
import threading
import time
from collections.abc import Hashable
from typing import Any, Callable, NamedTuple

from lull._base.errors import LullError, notify, printable
from lull._base.function_names import function_name
from lull._base.interruptible import wait_interruptibly
from lull._checking.comparison import Comparison
from lull._checking.recomputation import CHECK_SECONDS_MAX, CheckRequest, LocalOutcome, recompute
from lull._checking.sampling import sample

SAMPLE_SIZE_MAX = 16
_FIRST_BATCHES = 4


class _FunctionKey(NamedTuple):
    name: str
    definition: Hashable

    def __str__(self) -> str:
        return f"{self.name}()"


def function_key(function: Any) -> Hashable:
    """Returns a key that identifies a function by its definition.

    All closures, partials and bound methods of one definition have the same key.
    """
    if isinstance(function, str):
        return _FunctionKey("run", function)
    while isinstance(function, functools.partial):
        function = function.func
    kind = type(function).__qualname__
    return _FunctionKey(function_name(function, kind), getattr(function, "__code__", kind))


@dataclasses.dataclass
class _CheckHistory:
    batches: int = 0
    seconds: float = 0
    notices: set[str] = dataclasses.field(default_factory=set)


# Each function's history outlives its pool. Otherwise, a loop of short maps would start a checking
# process for each map.
_check_histories: dict[Hashable, _CheckHistory] = collections.defaultdict(_CheckHistory)


class CrossCheck:
    """Compares a sample of the donors' results for one pool or map with results computed here.

    `obstacle` is the reason why nothing can be compared, or None.
    """

    def __init__(self, obstacle: str | None) -> None:
        self._obstacle = obstacle
        self._one_process = threading.Lock()

    def sample(
        self, function: Hashable, size: int, request: Callable[[list[int]], CheckRequest]
    ) -> dict[int, Callable[[Any], LullError | None]]:
        """Starts to recompute some of `size` calls, and returns a check for each, by position.

        A check is a function that takes the donor's result, waits for the local one, and returns an
        error if they differ.
        """
        if self._obstacle is not None:
            _report_finding(None, f"the cross-check compares nothing: {self._obstacle}.")
            return {}
        history = _check_histories[function]
        history.batches += 1
        if history.batches > _FIRST_BATCHES and history.batches & (history.batches - 1):
            _report_omission(function, "calls", "after batch 4, it samples 8, 16 and so on")
            return {}
        positions, called_at = sample(size, SAMPLE_SIZE_MAX), time.time()
        rounds: list[dict[int, LocalOutcome | str]] = []
        finished = threading.Event()

        def run() -> None:
            with self._one_process:
                began, seconds = time.monotonic(), CHECK_SECONDS_MAX - history.seconds
                rounds.append(dict(zip(positions, recompute(calls, called_at, seconds))))
                history.seconds += time.monotonic() - began
            finished.set()

        def check(position: int, value: Any) -> LullError | None:
            wait_interruptibly(finished.wait)
            difference = _judge(function, value, *(one[position] for one in rounds))
            if difference and len(rounds) == 1:
                # Only a second process shows what varies by process, such as the order of a set.
                run()
                return check(position, value)
            return LullError(printable(difference), "mismatch") if difference else None

        try:
            calls = request(positions)
            threading.Thread(target=run, name="lull-check", daemon=True).start()
        except Exception as error:
            _report_omission(function, "calls", f"it could not start ({error!r:.200})")
            return {}
        return {at: functools.partial(check, at) for at in positions[: len(calls.items)]}


def _judge(
    function: Hashable, value: Any, local: LocalOutcome | str, *others: LocalOutcome | str
) -> str:
    """Returns a sentence about how a donor's result differs from the local ones, or ""."""
    if isinstance(local, str):
        _report_omission(function, "calls", local)
        return ""
    if local.error is not None:
        return f"{local.label} has a result on donors, but here it raises {local.error}."
    repeats = [one for other in others if not isinstance(other, str) for one in other.values]
    try:
        comparison = Comparison(value, *local.values, *repeats)
    except Exception as error:
        return f"{local.label}: comparing its results raised {error!r:.200}."
    for reason, path in comparison.omissions.items():
        _report_omission(function, path, reason)
    return comparison.difference and f"{local.label}: {comparison.difference}"


def _report_omission(function: Hashable, what: str, reason: str) -> None:
    text = f"the cross-check did not compare {what} of {function}: {reason}."
    _report_finding(function, text, reason)


def _report_finding(function: Hashable, text: str, topic: str = "") -> None:
    notices = _check_histories[function].notices
    if (topic or text) not in notices:
        notices.add(topic or text)
        notify(printable(text))
