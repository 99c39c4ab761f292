"""Creates a standard pool's worker processes, and finds out what a dead worker was doing."""

from __future__ import annotations

import contextlib
import functools
import importlib
import threading
from collections.abc import Container, Iterator
from typing import TYPE_CHECKING, Any, Callable, NamedTuple

from lull._base.errors import broken_pool
from lull._local.worker_start import WorkerStart, start_worker
from lull._local.worker_status import (
    AWAITING_TASK,
    READING_TASK,
    STARTING,
    WRITING_RESULT,
    WorkerStatus,
)

if TYPE_CHECKING:
    from multiprocessing.process import BaseProcess

_EXIT_SECONDS_MAX = 1

_scriptless_starts: set[int] = set()
"""The ids of the threads that are starting a process which must not import the script."""


class WorkerDeath(NamedTuple):
    """What a worker was doing when it died, and the error that its task gets."""

    error: Exception
    task: int
    """The id of the task that the worker was running, or 0."""
    has_started: bool
    has_torn_pipe: bool
    """Whether the worker left half of a message in one of the pool's pipes, which ruins it."""


class WorkerSupervisor:
    """A multiprocessing context that tracks what each of its worker processes is doing.

    If a worker dies, that shows which task must fail and which lock the worker held.
    """

    def __init__(self, context: Any, start: WorkerStart, imports_script: bool = True) -> None:
        self._context, self._imports_script = context, imports_script
        self.worker_start = start
        """The settings for the processes that are yet to be created."""
        self._heap = importlib.import_module(f"{type(context).__module__.partition('.')[0]}.heap")
        # This module defines `BrokenProcessPool`, and cannot be imported once the script exits.
        importlib.import_module("concurrent.futures.process")
        self._statuses: dict[BaseProcess, WorkerStatus] = {}
        self._lock = threading.RLock()
        self.before_new_process: Callable[[], None] = lambda: None
        """The function that is called before each process is created."""
        self.last_answered: int | None = None
        """The id of the last task whose result the script has read in full."""
        self.has_ended = self._has_failed_start = False

    def __getattr__(self, name: str) -> Any:
        return getattr(self._context, name)

    def Process(self, target: Callable[..., object], args: tuple[Any, ...]) -> BaseProcess:
        """Creates a worker process for a `Pool` or a `ProcessPoolExecutor`, which call this method.

        Both pass `args` that begin with their task queue, result queue, initializer and `initargs`.
        """
        self.before_new_process()
        self._queues, self._last = args[:2], (target, args)
        arguments = (
            self.worker_start,
            (status := WorkerStatus(self._heap)),
            target,
            self._queues,
            *args[4:],
        )
        process: BaseProcess = self._context.Process(target=start_worker, args=arguments)
        if not self._imports_script:
            vars(process)["start"] = functools.partial(start_without_script, process)
        with self._lock:
            self._statuses[process] = status
        return process

    def replacement(self) -> BaseProcess:
        (process := self.Process(*self._last)).start()
        return process

    def has_failed_start(self) -> bool:
        with self._lock:
            starting = (p for p, status in self._statuses.items() if status.read()[0] == STARTING)
            return any(process.exitcode for process in starting) or self._has_failed_start

    def deaths(self, dead: list[Any] | None = None) -> list[WorkerDeath]:
        """Describes the workers that have died since the last call, or those in `dead`.

        It also releases any lock of the pool's queues that they held.
        """
        with self._lock:
            if dead is None:
                dead = [process for process in self._statuses if process.exitcode is not None]
            return [
                self._death(process.exitcode, *self._statuses.pop(process).read())
                for process in dead
            ]

    def kill(self, tasks: Container[int] | None = None) -> None:
        """Kills the workers that run these tasks, or all of them, which are then not replaced."""
        self.has_ended |= tasks is None
        with self._lock, self._quiet_results():
            for process, status in self._statuses.items():
                with contextlib.suppress(AttributeError, OSError):
                    if tasks is None or status.read()[1] in tasks:
                        process.kill()

    def break_if_torn(self) -> None:
        """Kills all workers and closes the result pipe, if a worker died while writing a result.

        Otherwise a `ProcessPoolExecutor` would wait for ever for the rest of that result, instead
        of raising `BrokenProcessPool`.
        """
        from multiprocessing.connection import wait

        with self._lock:
            writers = {
                p: status
                for p, status in self._statuses.items()
                if self._is_writing(*status.read())
            }
        dead = (status for p, status in writers.items() if wait([p.sentinel], _EXIT_SECONDS_MAX))
        if any(self._is_writing(*status.read()) for status in dead):
            self.kill()
            self._queues[1]._writer.close()

    @contextlib.contextmanager
    def _quiet_results(self) -> Iterator[None]:
        """Holds the result pipe's write lock, so that no worker is killed while it writes."""
        lock = self._queues[1]._wlock if self._statuses else None
        is_held = lock is not None and lock.acquire(timeout=_EXIT_SECONDS_MAX)
        try:
            yield
        finally:
            if lock is not None and is_held:
                lock.release()

    def _is_writing(self, phase: int, task: int) -> bool:
        return phase == WRITING_RESULT and task != self.last_answered

    def _death(self, code: int, phase: int, task: int) -> WorkerDeath:
        is_writing = self._is_writing(phase, task)
        if phase in (AWAITING_TASK, READING_TASK):
            self._queues[0]._rlock.release()
        elif phase == WRITING_RESULT and not is_writing:
            self._queues[1]._wlock.release()
        cause = f"signal {-code}" if code < 0 else f"exit code {code}"
        has_started = phase != STARTING or code < 0
        self._has_failed_start |= not has_started
        what = "ended abruptly" if has_started else "could not start, and ended"
        error = broken_pool(f"A local process {what}, with {cause}.")
        return WorkerDeath(error, task, has_started, phase == READING_TASK or is_writing)


def start_without_script(process: Any) -> None:
    """Starts a spawned process without letting it import the user's script.

    The script may lack an `if __name__ == "__main__"` guard.
    """
    import multiprocessing

    _omit_script_on_request()
    vars(process).pop("start", None)
    # Like those of joblib, such workers may also be started by a worker of a `Pool`.
    config = vars(multiprocessing.current_process())["_config"]
    is_daemon = config.pop("daemon", False)
    # Starting a process also fixes the default start method, which the script may yet choose.
    method = multiprocessing.get_start_method(allow_none=True)
    _scriptless_starts.add(threading.get_ident())
    try:
        process.start()
    finally:
        _scriptless_starts.discard(threading.get_ident())
        config["daemon"] = is_daemon
        multiprocessing.set_start_method(method, force=True)


@functools.cache
def _omit_script_on_request() -> None:
    from multiprocessing import spawn

    standard = spawn.get_preparation_data

    def preparation(name: str) -> dict[str, Any]:
        is_omitted = threading.get_ident() in _scriptless_starts
        return {k: v for k, v in standard(name).items() if not (is_omitted and "_main_" in k)}

    vars(spawn)["get_preparation_data"] = preparation
