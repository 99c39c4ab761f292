"""Compares a sample of each function's results with this machine's, in the background."""

from __future__ import annotations

import atexit
import collections
import contextlib
import functools
import os
import pickle
import queue
import sys
import threading
import time
from collections.abc import Hashable, Iterable
from typing import Any, Callable

from lull._base.errors import LullError, notify
from lull._base.interruptible import wait_interruptibly
from lull._checking.check_process import CheckProcess
from lull._checking.cross_check import spread
from lull._checking.recomputation import CHECK_SECONDS_MAX, CheckRequest, LocalOutcome
from lull._checking.snapshots import first_difference, snapshot
from lull._progress.display import printable

SAMPLE_SIZE_MAX = 16
_CHECKS_AT_ONCE_MAX = 2
_FIRST_BATCHES = 4
_EXIT_WAIT_SECONDS = 5
_MISMATCH_ADVICE = (
    "Other results may differ too. Donors have a 32-bit Python, the site's libraries without your "
    "changes, and only the shared files. strict=True makes this an error, and cross_check=False "
    "turns the comparison off."
)


def sample_positions(size: int) -> list[int]:
    """The most telling first, because the time may not suffice for all."""
    positions = dict.fromkeys([*spread(size, 3)[::-1], *spread(size, SAMPLE_SIZE_MAX)[::-1]])
    return list(positions)[:SAMPLE_SIZE_MAX]


class CheckOptions:
    """Takes `cross_check` out of `options`."""

    def __init__(self, options: dict[str, Any]) -> None:
        is_wanted = options.pop("cross_check", True)
        if not isinstance(is_wanted, bool):
            raise LullError("cross_check= must be True or False.")
        # Not the default of outputs=, which would fail programs that never asked for it.
        self.is_strict = bool(options.get("strict"))
        shared = options.get("shared")
        has_other_files = isinstance(shared, dict) and any(
            isinstance(source, bytes) or os.path.abspath(name) != os.path.abspath(source)
            for name, source in shared.items()
        )
        # In a frozen application, sys.executable would start the application again.
        is_possible = not (has_other_files or options.get("packages") or hasattr(sys, "frozen"))
        self.is_on = is_wanted and is_possible


class SampleCheck:
    """Created when the calls are made, so that its process sees the libraries as they are then."""

    def __init__(self, is_strict: bool) -> None:
        self.functions: set[Hashable] = set()
        self._is_strict, self._began_at = is_strict, time.time()
        self._deadline = time.monotonic() + CHECK_SECONDS_MAX
        self._process = CheckProcess()
        self._request: queue.SimpleQueue[Callable[[], CheckRequest] | None] = queue.SimpleQueue()
        self._changed = threading.Condition()
        self._sample: set[int] = set()
        self._local: dict[int, LocalOutcome] = {}
        self._remote: dict[int, Any] = {}
        self._mismatches: dict[int, str] = {}
        self._has_ended = False

    def send(
        self,
        functions: Iterable[Hashable],
        sample: Iterable[int],
        request: Callable[[], CheckRequest],
    ) -> None:
        """`request` is called in the background."""
        self.functions, self._sample = set(functions), set(sample)
        self._request.put(request)

    def abandon(self) -> None:
        self._request.put(None)
        self._process.kill()

    def compare(self, number: int, value: Any) -> LullError | None:
        """Takes a donor's value, before the script can change it. Waits only if it is strict."""
        if number not in self._sample:
            return None
        with self._changed:
            if number not in self._mismatches and (number in self._local or not self._has_ended):
                # A donor's value may make it raise, but must still be delivered.
                with contextlib.suppress(Exception):
                    self._remote[number] = snapshot(value)
                self._judge(number)
            if self._is_strict:
                self.wait(self._deadline)
            if self._is_strict and number in self._mismatches:
                return LullError(self._mismatches[number], "mismatch")
            return None

    def wait(self, deadline: float) -> None:
        """Until the values that have arrived are compared."""
        with self._changed:
            wait_interruptibly(
                functools.partial(self._changed.wait_for, lambda: not self._remote),
                deadline - time.monotonic(),
            )

    def run(self) -> None:
        process = self._process
        # Whatever fails, the calls are merely not checked.
        with contextlib.suppress(Exception), process.requests, process.reports:
            if request := self._request.get(timeout=CHECK_SECONDS_MAX):
                pickle.dump((request(), self._began_at), process.requests)
                process.requests.flush()
                while True:
                    number, outcome = pickle.load(process.reports)
                    with self._changed:
                        self._local[number] = outcome
                        self._judge(number)
        process.kill()
        with self._changed:
            self._has_ended = True
            self._remote.clear()
            self._changed.notify_all()

    def _judge(self, number: int) -> None:
        if number not in self._local or number not in self._remote:
            return
        message = None
        with contextlib.suppress(Exception):
            message = _mismatch(self._remote[number], self._local[number])
        if message is not None:
            advice = "" if self._mismatches else f"\n{_MISMATCH_ADVICE}"
            self._mismatches[number] = message
            notify(f"WARNING: {message}{advice}")
        del self._local[number], self._remote[number]
        self._changed.notify_all()


def _mismatch(remote: Any, local: LocalOutcome) -> str | None:
    if local.error is not None:
        return printable(f"{local.label} has a result on donors, but here it raises {local.error}.")
    if (difference := first_difference(remote, local.value)) is None:
        return None
    path, there, here = difference
    text = f"{local.label}: {path} is {there!r:.80} on donors, but {here!r:.80} here."
    return printable(text.replace("Ellipsis", "..."))


def function_key(function: Any) -> Hashable:
    """The same for each closure, partial and bound method of one definition."""
    while isinstance(function, functools.partial):
        function = function.func
    name = getattr(function, "__qualname__", function if isinstance(function, str) else "")
    return str(name), getattr(function, "__code__", type(function).__qualname__)


class _SampleChecks:
    """Those of this process. Each function gets a few, within one time budget."""

    def __init__(self) -> None:
        self.clear()

    def clear(self) -> None:
        self._running: set[SampleCheck] = set()
        self._batches: collections.Counter[Hashable] = collections.Counter()
        self._seconds: dict[Hashable, float] = collections.defaultdict(float)

    def is_due(self, function: Hashable) -> bool:
        """For its first batches, and then for the 8th, the 16th and so on."""
        number = self._batches[function] + 1
        is_its_turn = number <= _FIRST_BATCHES or number & (number - 1) == 0
        return is_its_turn and self._seconds.get(function, 0) < CHECK_SECONDS_MAX

    def count_batch(self, functions: Iterable[Hashable]) -> None:
        self._batches.update(functions)

    def start(self, function: Hashable, options: CheckOptions) -> SampleCheck | None:
        is_busy = len(self._running) >= _CHECKS_AT_ONCE_MAX
        if not options.is_on or is_busy or not self.is_due(function):
            return None
        # The system may refuse a process or a thread.
        with contextlib.suppress(OSError, RuntimeError):
            check = SampleCheck(options.is_strict)
            self._running.add(check)
            threading.Thread(target=self._run, args=[check], name="lull-check", daemon=True).start()
            return check
        return None

    def finish(self) -> None:
        """A script may end right after its results, and should still be warned."""
        deadline = time.monotonic() + _EXIT_WAIT_SECONDS
        for check in list(self._running):
            with contextlib.suppress(KeyboardInterrupt):
                check.wait(deadline)
            check.abandon()

    def _run(self, check: SampleCheck) -> None:
        began = time.monotonic()
        check.run()
        for function in check.functions:
            self._seconds[function] += time.monotonic() - began
        self._running.discard(check)


sample_checks = _SampleChecks()
atexit.register(sample_checks.finish)
if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=sample_checks.clear)
