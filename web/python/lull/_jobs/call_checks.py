"""Chooses the calls that are compared with this machine's Python."""

from __future__ import annotations

import functools
import threading
from collections.abc import Hashable
from typing import Any

from lull._base.errors import LullError
from lull._checking.recomputation import CheckRequest
from lull._checking.sample_check import (
    CheckOptions,
    SampleCheck,
    sample_checks,
    sample_positions,
)
from lull._jobs.call import Call
from lull._values.decoder import ENCODED_VALUE


class CallChecks:
    """Those of one dispatcher. A batch has at most one."""

    def __init__(self, options: CheckOptions) -> None:
        self._options = options
        self._lock = threading.Lock()
        self._waiting: SampleCheck | None = None
        self._batch_size_max = 0

    def expect(self, function: Hashable) -> None:
        """In the caller's thread, which alone can fork safely."""
        with self._lock:
            self._waiting = self._waiting or sample_checks.start(function, self._options)

    def sample(self, batch: list[Call]) -> None:
        functions = {call.function for call in batch}
        due = {function for function in functions if sample_checks.is_due(function)}
        calls, bundle = [call for call in batch if call.function in due], batch[0].bundle
        check = self._take() if calls else None
        # A stream's first call may have left alone, with the process that was started for it.
        if check is None and len(calls) > self._batch_size_max:
            check = sample_checks.start(calls[0].function, self._options)
        sample_checks.count_batch(functions)
        if check is None:
            return
        self._batch_size_max = max(self._batch_size_max, len(calls))
        sample = [calls[at] for at in sample_positions(len(calls))]
        for number, call in enumerate(sample):
            call.compare = functools.partial(_compare_call, check, number, call.chunk_size)
        items = list(enumerate({ENCODED_VALUE: call.item.joined()} for call in sample))
        request = CheckRequest(bundle.contents, items, True, bundle.initializer_number)
        check.send(due, range(len(items)), lambda: request)

    def release(self) -> None:
        """No batch will need the waiting process."""
        if check := self._take():
            check.abandon()

    def _take(self) -> SampleCheck | None:
        with self._lock:
            check, self._waiting = self._waiting, None
            return check


def _compare_call(
    check: SampleCheck, number: int, chunk_size: int | None, value: Any
) -> LullError | None:
    """Of a chunk, only the last call is recomputed."""
    return check.compare(number, value if chunk_size is None else value[-1])
