"""Wraps the script's ends of the two pipes through which a `Pool`'s tasks and results pass."""

from __future__ import annotations

import collections
import contextlib
import threading
from typing import Any, NamedTuple

from lull._local.messages import PackedResult
from lull._local.supervisor import WorkerSupervisor
from lull._local.task import Task
from lull._local.task_tracker import TaskTracker

_HELD_TASKS_MAX = 4096
_HELD_BYTES_MAX = 64 * 2**20


class _LostTask(NamedTuple):
    """A message that the script puts into the result pipe for a task whose worker has died."""

    id: int
    error: Exception


class PoolPipes:
    """Sends a `Pool`'s tasks and receives its results.

    A standard pool reads its input only as far as its pipe has room. This class buffers further
    tasks, so that donors can get them.
    """

    def __init__(
        self, tracker: TaskTracker, supervisor: WorkerSupervisor, tasks: Any, results: Any
    ) -> None:
        self._tracker, self._supervisor, self._tasks, self._results = (
            tracker,
            supervisor,
            tasks,
            results,
        )
        self._sent: dict[tuple[int, int], Task] = {}
        self._held: collections.deque[bytes] = collections.deque()
        self._held_bytes, self._changed = 0, threading.Condition()
        self._feeder: threading.Thread | None = None
        self._is_stopped = False
        self.cache: dict[int, Any] = {}
        """The pool's own table of the `AsyncResult`s and `imap` iterators that are unfinished."""
        self.damage: Exception | None = None
        """The error of a worker whose death has left the pipes unusable, if there was one."""

    def put(self, message: Any) -> None:
        if message and type(task := message[2]) is Task:
            self._sent[message[:2]] = task
        try:
            if self.damage and message:
                raise self.damage
            if self._held or self._tracker.wants_more:
                self._hold(bytes(self._tracker.pickler.dumps(message)))
            else:
                self._tasks._writer.send(message)
        except Exception as error:
            if message and (unsent := self._sent.pop(message[:2], None)):
                self._tracker.note_error(error)
                self._tracker.finish(unsent)
            raise

    def get(self) -> Any:
        while type(message := self._results._reader.recv()) is _LostTask:
            if keys := [key for key, task in list(self._sent.items()) if task.id == message.id]:
                message = *keys[0], (False, message.error)
                break
        if message and (task := self._sent.pop(message[:2], None)):
            self._supervisor.last_answered = task.id
            if type(result := message[2][1]) is PackedResult:
                value, error = task.unpack(result)
                message = *message[:2], (True, value) if error is None else (False, error)
            self._tracker.note_error(None if message[2][0] else message[2][1])
            self._tracker.finish(task)
        return message

    def report_deaths(self) -> None:
        """Fails the tasks of workers that have died. A standard pool would wait for them for ever.

        This runs in the pool's thread that replaces dead workers.
        """
        for death in self._supervisor.deaths():
            if death.has_torn_pipe:
                self.damage = death.error
            if death.has_torn_pipe or not death.has_started:
                self.fail_unfinished(death.error)
            elif death.task:
                # The pipe puts this message after any result that the worker has sent.
                self._results.put(_LostTask(death.task, death.error))
        if self.damage:
            # This ends the thread, before it starts a worker that could get no task.
            raise SystemExit

    def fail_unfinished(self, error: Exception, calls_back: bool = True) -> None:
        for job, result in list(self.cache.items()):
            if hasattr(result, "_event"):
                result._success, result._value = False, error
                if calls_back and result._error_callback:
                    result._error_callback(error)
                result._event.set()
            else:
                with result._cond:
                    result._items.append((False, error))
                    result._length = result._index
                    result._cond.notify_all()
            with contextlib.suppress(KeyError):
                del self.cache[job]

    def stop(self) -> None:
        with self._changed:
            self._is_stopped = True
            # The first task is already being written, and the pool will drain it.
            while len(self._held) > 1:
                self._held.pop()
            self._changed.notify_all()

    def drain(self) -> None:
        """Empties the task pipe until the thread that writes buffered tasks to it has ended.

        The workers must have stopped reading from the pipe.
        """
        while self._feeder and self._feeder.is_alive():
            if self._tasks._reader.poll(0.01):
                self._tasks._reader.recv_bytes()

    def _hold(self, data: bytes) -> None:
        with self._changed:
            self._held.append(data)
            self._held_bytes += len(data)
            if len(self._held) == 1:
                self._feeder = threading.Thread(target=self._feed, name="lull-input", daemon=True)
                self._feeder.start()
            self._changed.wait_for(self._has_room)

    def _has_room(self) -> bool:
        is_small = len(self._held) < _HELD_TASKS_MAX and self._held_bytes < _HELD_BYTES_MAX
        return self._is_stopped or not self._held or (is_small and self._tracker.wants_more)

    def _feed(self) -> None:
        while True:
            self._tasks._writer.send_bytes(self._held[0])
            with self._changed:
                self._held_bytes -= len(self._held.popleft())
                self._changed.notify_all()
                if not self._held:
                    return
