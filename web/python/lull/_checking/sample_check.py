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
from lull._checking.cross_check import spread
from lull._checking.recomputation import CHECK_SECONDS_MAX, CheckRequest, LocalOutcome, recompute

SAMPLE_SIZE_MAX = 16
_FIRST_BATCHES = 4
_MISMATCH_ADVICE = (
    "other results may differ too. Donors have a 32-bit Python, the site's libraries, and only the "
    "shared files. With strict=True a difference is an error, unless cross_check=False."
)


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

    def __init__(self, fails_on_mismatch: bool, obstacle: str | None) -> None:
        self._fails_on_mismatch, self._obstacle = fails_on_mismatch, obstacle
        self._one_process = threading.Lock()

    def sample(
        self, function: Hashable, size: int, request: Callable[[list[int]], CheckRequest]
    ) -> dict[int, Callable[[Any], LullError | None]]:
        """Starts to recompute some of `size` calls, and returns a check for each, by position.

        A check is a function that takes the donor's result, waits for the local one, and reports
        any difference. It returns an error if the difference must fail the call.
        """
        if self._obstacle is not None:
            _report_finding(None, f"the cross-check compares nothing: {self._obstacle}.")
            return {}
        history = _check_histories[function]
        history.batches += 1
        if history.batches > _FIRST_BATCHES and history.batches & (history.batches - 1):
            _report_omission(function, "calls", "after batch 4, it samples 8, 16 and so on")
            return {}
        # The most revealing positions come first, because there may not be time for all.
        ranked = dict.fromkeys([*spread(size, 3)[::-1], *spread(size, SAMPLE_SIZE_MAX)[::-1]])
        positions = list(ranked)[:SAMPLE_SIZE_MAX]
        outcomes: dict[int, LocalOutcome | str] = {}
        called_at, finished = time.time(), threading.Event()

        def run(calls: CheckRequest) -> None:
            with self._one_process:
                began, seconds = time.monotonic(), CHECK_SECONDS_MAX - history.seconds
                outcomes.update(zip(positions, recompute(calls, called_at, seconds)))
                history.seconds += time.monotonic() - began
            finished.set()

        def check(position: int, value: Any) -> LullError | None:
            wait_interruptibly(finished.wait)
            return self._judge(function, value, outcomes[position])

        try:
            calls = request(positions)
            threading.Thread(target=run, args=[calls], name="lull-check", daemon=True).start()
        except Exception as error:
            _report_omission(function, "calls", f"it could not start ({error!r:.200})")
            return {}
        return {at: functools.partial(check, at) for at in positions[: len(calls.items)]}

    def _judge(self, function: Hashable, value: Any, local: LocalOutcome | str) -> LullError | None:
        if isinstance(local, str):
            _report_omission(function, "calls", local)
            return None
        if local.error is not None:
            message = f"{local.label} has a result on donors, but here it raises {local.error}."
        else:
            try:
                comparison = Comparison(value, *local.snapshots)
            except Exception as error:
                _report_omission(function, "calls", f"comparing raised {type(error).__name__}")
                return None
            for reason, path in comparison.omissions.items():
                _report_omission(function, path, reason)
            if comparison.difference is None:
                return None
            message = f"{local.label}: {comparison.difference}"
        _report_finding(function, f"WARNING: {message}")
        _report_finding(None, _MISMATCH_ADVICE)
        return LullError(printable(message), "mismatch") if self._fails_on_mismatch else None


def _report_omission(function: Hashable, what: str, reason: str) -> None:
    text = f"the cross-check did not compare {what} of {function}: {reason}."
    _report_finding(function, text, reason)


def _report_finding(function: Hashable, text: str, topic: str = "") -> None:
    notices = _check_histories[function].notices
    if (topic or text) not in notices:
        notices.add(topic or text)
        notify(printable(text))
