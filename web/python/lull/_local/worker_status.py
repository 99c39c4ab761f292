"""Records what a worker is doing in shared memory, which the script reads if the worker dies.

The standard pools cannot tell which task a dead worker had, or whether it held one of their locks.
"""

from __future__ import annotations

import functools
import io
import types
from typing import Any, Callable

STARTING, WORKING, AWAITING_TASK, READING_TASK, WRITING_RESULT = range(5)
_PHASE_FIELD, _TASK_FIELD = range(2)


class WorkerStatus:
    """What one worker is doing and for which task, in memory that it shares with the script.

    `heap` is `multiprocessing.heap` or `multiprocess.heap`.
    """

    def __init__(self, heap: types.ModuleType) -> None:
        self._buffer = heap.BufferWrapper(16)
        self._buffer.create_memoryview()[:] = bytes(16)

    def read(self) -> tuple[int, int]:
        """Returns what the worker is doing, such as `WRITING_RESULT`, and its task's id or 0."""
        phase, task = self._buffer.create_memoryview().cast("q")
        return phase, task

    def attach(self, tasks: Any, results: Any, before_task: Callable[[], None]) -> None:
        """Patches the pool's queues inside a worker, so that using them updates its status.

        `before_task` is called each time the worker is about to wait for a task.
        """
        self._fields = fields = self._buffer.create_memoryview().cast("q")
        fields[_PHASE_FIELD] = WORKING

        def before_waiting() -> None:
            fields[_TASK_FIELD] = 0
            before_task()

        tasks._rlock = _NotingLock(tasks._rlock, fields, AWAITING_TASK, before_waiting)
        # The pipes of Windows carry whole messages, and need neither of these.
        if results._wlock is not None:
            results._wlock = _NotingLock(results._wlock, fields, WRITING_RESULT, int)
            tasks._reader._recv = functools.partial(self._read_noting, tasks._reader._recv)

    def claim(self, task: int) -> None:
        self._fields[_TASK_FIELD] = task

    def _read_noting(self, read: Callable[[int], io.BytesIO], size: int) -> io.BytesIO:
        data = read(size)
        self._fields[_PHASE_FIELD] = READING_TASK
        return data


class _NotingLock:
    """Wraps a queue's lock, and sets the worker's status to `phase` while the worker holds it."""

    def __init__(
        self, lock: Any, fields: memoryview, phase: int, before: Callable[[], object]
    ) -> None:
        self._lock, self._fields, self._phase, self._before = lock, fields, phase, before

    def __enter__(self) -> None:
        self._before()
        self._lock.acquire()
        self._fields[_PHASE_FIELD] = self._phase

    def __exit__(self, *_: object) -> None:
        self._fields[_PHASE_FIELD] = WORKING
        self._lock.release()
