"""With `LULL_DEBUG=1`, logs where the calls of pools with `local=True` ran, and why.

Only the script's process logs, because in a worker, logging would look like a side effect of the
call. Without the variable, nothing is recorded, and the logger is never touched.
"""

from __future__ import annotations

import atexit
import dataclasses
import logging
import os
import threading
import time
import weakref
from collections.abc import Container

from lull._local.reporter import first_line_of
from lull._local.task import Span, Task
from lull._local.workload import Workload

_LOG_EVERY_SECONDS = 1
_LOGGED_RANGES_MAX = 8
_TOO_LATE = "ran here, because no donor's result had arrived in time"


def _create_debug_logger() -> logging.Logger:
    logger, handler = logging.getLogger("lull"), logging.StreamHandler()
    handler.setFormatter(logging.Formatter("lull: debug: %(message)s"))
    logger.addHandler(handler)
    logger.setLevel(logging.DEBUG)
    logger.propagate = False
    return logger


# Loggers are a part of a worker's state, so every process must have this one from its start.
_debug_logger = _create_debug_logger() if os.environ.get("LULL_DEBUG") == "1" else None


@dataclasses.dataclass
class _LoggedTask:
    first_call: int
    """The number of the task's first call among all calls of its function."""
    next_row: int = 0
    """The index of the task's first call whose outcome has not been recorded."""
    spans: dict[int, tuple[int, str]] = dataclasses.field(default_factory=dict)
    """The debug message for each range of calls sent to donors, as `{start: (end, message)}`."""


class CallLog:
    """Records where a script's calls ran, and logs calls with the same outcome as one line.

    The calls of each function are numbered from 0, as they are submitted. `lock` is the lock that
    all local pools share.
    """

    def __init__(self, lock: threading.RLock) -> None:
        self._lock, self._owner = lock, os.getpid()
        self._tasks: weakref.WeakKeyDictionary[Task, _LoggedTask] = weakref.WeakKeyDictionary()
        self._call_counts: dict[Workload, int] = {}
        self._unlogged: dict[tuple[Workload, str], list[tuple[int, int]]] = {}
        self._logged_at = time.monotonic()
        if _debug_logger:
            atexit.register(self.flush)

    def add(self, task: Task) -> None:
        """Numbers a new task's calls for the debug log. The caller holds the lock."""
        if _debug_logger:
            first = self._call_counts.get(task.workload, 0)
            self._tasks[task] = _LoggedTask(first)
            self._call_counts[task.workload] = first + task.rows

    def note_offer(self, span: Span, text: str = "offered to donors") -> None:
        """Records that donors get this range of calls. The caller holds the lock."""
        if _debug_logger:
            self._tasks[span.task].spans[span.start] = span.end, _TOO_LATE
            self._record(span.task, span.start, span.end, text)

    def note_withdrawal(self, task: Task, reason: str, kept: Container[Span]) -> None:
        """Records that this task's calls are taken back from donors. The caller holds the lock."""
        if _debug_logger:
            for span in (one for one in task.spans.values() if one not in kept):
                self._tasks[task].spans.pop(span.start, None)
                text = _with_reason("withdrawn from donors", reason)
                self._record(task, span.start, span.end, text)

    def note_outcome(self, task: Task, start: int, outcome: str, reason: str = "") -> None:
        """Sets the debug message, such as "used a donor's result", for calls that donors were sent.

        `start` is the index of the first. The message is logged once a worker is past them.
        """
        if _debug_logger:
            with self._lock:
                if start in (spans := self._tasks[task].spans):
                    spans[start] = spans[start][0], _with_reason(outcome, reason)

    def advance(self, task: Task, row: int, outcome: str = "") -> None:
        """Logs what became of a task's calls before index `row`, except those already logged.

        If `outcome` is given, such as "cancelled", it is the message for each of these calls.
        Otherwise a call sent to donors gets the message noted for it, and any other gets "ran
        here". The caller holds the lock.
        """
        if not _debug_logger:
            return
        logged, reason = self._tasks[task], task.local_reason or task.workload.local_reason
        while (start := logged.next_row) < row:
            if outcome:
                end, text = row, outcome
            elif start in logged.spans:
                end, text = logged.spans.pop(start)
            else:
                end = min([row, *(one for one in logged.spans if one > start)])
                text = _with_reason("ran here", reason)
            logged.next_row = end
            self._record(task, start, end, text)

    def flush(self) -> None:
        # A fork runs the script's exit handlers too, and may have inherited the lock held.
        if _debug_logger and os.getpid() == self._owner:
            with self._lock:
                unlogged, self._unlogged, self._logged_at = self._unlogged, {}, time.monotonic()
                for (workload, text), ranges in unlogged.items():
                    _debug_logger.debug("%s() %s: %s", workload.name, _name_calls(ranges), text)

    def _record(self, task: Task, start: int, end: int, text: str) -> None:
        first = self._tasks[task].first_call
        self._unlogged.setdefault((task.workload, text), []).append((first + start, first + end))
        if time.monotonic() - self._logged_at > _LOG_EVERY_SECONDS:
            self.flush()


def _with_reason(outcome: str, reason: str) -> str:
    return f"{outcome}. {first_line_of(reason)}" if reason else outcome


def _name_calls(ranges: list[tuple[int, int]]) -> str:
    """Returns a text such as "calls 0-9, 12" for these half-open ranges."""
    merged: list[tuple[int, int]] = []
    for start, end in sorted(ranges):
        if merged and start <= merged[-1][1]:
            start, earlier_end = merged.pop()
            end = max(end, earlier_end)
        merged.append((start, end))
    shown, rest = merged[:_LOGGED_RANGES_MAX], merged[_LOGGED_RANGES_MAX:]
    text = ", ".join(
        f"{start}-{end - 1}" if end - start > 1 else f"{start}" for start, end in shown
    )
    if rest:
        text += f" and {sum(end - start for start, end in rest)} more up to {rest[-1][1] - 1}"
    return f"calls {text}"
