"""Lets a `ProcessPoolExecutor` decode Lull's results, and survive the death of a worker."""

from __future__ import annotations

import concurrent.futures
import functools
import os
import sys
import weakref
from collections.abc import Container
from typing import TYPE_CHECKING, Any

from lull._local.messages import PackedResult
from lull._local.supervisor import WorkerSupervisor
from lull._local.task import Task

if TYPE_CHECKING:
    from multiprocessing.process import BaseProcess

_WINDOWS_PROCESSES_MAX = 61

_StandardClass: Any = object


class TaskExecutor(_StandardClass):  # type: ignore[misc]
    """A mixin for `ProcessPoolExecutor` that runs Lull's `Task`s and decodes their results.

    It does not inherit from `ProcessPoolExecutor` directly, because that class is slow to import.
    """

    supervisor: WorkerSupervisor | None = None
    unpacks_results = True

    def kill(self, tasks: Container[int] | None = None) -> None:
        if self.supervisor:
            self.supervisor.kill(tasks)

    def start(self, task: Task) -> concurrent.futures.Future[object]:
        return super().submit(task, *task.body)  # type: ignore[no-any-return]

    def __setattr__(self, name: str, value: Any) -> None:
        """Patches the executor's manager thread on creation, to intercept the workers' results."""
        # Every Python version assigns this attribute just before starting the thread.
        if name == "_executor_manager_thread" and value is not None:
            value.wait_result_broken_or_wakeup = _ResultWaiter(
                value, self.supervisor, self.unpacks_results
            )
        super().__setattr__(name, value)


class _ResultWaiter:
    """Replaces the wait for results in a `ProcessPoolExecutor`'s manager thread.

    It also decodes the results that Lull has pickled, and replaces dead workers.
    """

    def __init__(
        self, manager: Any, supervisor: WorkerSupervisor | None, unpacks_results: bool
    ) -> None:
        # A cycle would keep an ended thread and its queues until the next garbage collection.
        self._manager = weakref.proxy(manager)
        self._supervisor, self._unpacks_results = supervisor, unpacks_results
        self._lost: list[object] = []
        self._standard = type(manager).wait_result_broken_or_wakeup

    def __call__(self) -> tuple[Any, bool, Any]:
        if not self._lost:
            item, is_broken, cause = self._standard(self._manager)
            work = self._manager.pending_work_items.get(getattr(item, "work_id", None))
            if work and type(work.fn) is Task:
                self._receive(work.fn, item)
            if not (is_broken and cause is None and self._replaces_dead_workers()):
                return item, is_broken, cause
        return self._lost.pop() if self._lost else None, False, None

    def _receive(self, task: Task, item: Any) -> None:
        if self._supervisor:
            self._supervisor.last_answered = task.id
        if self._unpacks_results and type(item.result) is PackedResult:
            item.result, item.exception = task.unpack(item.result)

    def _replaces_dead_workers(self) -> bool:
        from concurrent.futures.process import _ResultItem

        manager, supervisor = self._manager, self._supervisor
        if supervisor is None or supervisor.has_ended:
            return False
        dead = [process for process in list(manager.processes.values()) if _has_ended(process)]
        # A worker's last result comes before the news of its death.
        if manager.result_queue._reader.poll():
            return True
        deaths = supervisor.deaths(dead)
        if any(death.has_torn_pipe or not death.has_started for death in deaths):
            return False
        errors = {death.task: death.error for death in deaths}
        for work_id, work in list(manager.pending_work_items.items()):
            if error := errors.get(getattr(work.fn, "id", None) or -1):
                self._lost.append(_ResultItem(work_id, exception=error))
        for process in dead:
            del manager.processes[process.pid]
            replacement = supervisor.replacement()
            manager.processes[replacement.pid] = replacement
        return True


def _has_ended(process: BaseProcess) -> bool:
    from multiprocessing.connection import wait

    # Its sentinel is ready a moment before it has an exit code.
    if has_ended := bool(wait([process.sentinel], 0)):
        process.join()
    return has_ended


def open_task_executor(
    supervisor: WorkerSupervisor, processes: int, is_for_route: bool = False
) -> TaskExecutor:
    """Returns a `ProcessPoolExecutor` for Lull's internal use.

    With `is_for_route=True`, it runs tasks on behalf of another pool, and leaves the results
    pickled for that pool.
    """
    executor: TaskExecutor = _task_executor_class()(processes, supervisor)
    executor.supervisor, executor.unpacks_results = supervisor, not is_for_route
    # Python 3.9 starts a process only for a call that finds none idle.
    for _ in range(processes if is_for_route else 0):
        executor.submit(int)
    return executor


def usable_processes(wanted: int | None) -> int:
    """Returns how many worker processes a local pool should start.

    That is `wanted`, or by default one for each core that this process may use. The number is
    capped only on Windows, which limits the size of a process pool.
    """
    affinity = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else None
    count = wanted or getattr(os, "process_cpu_count", lambda: affinity)() or os.cpu_count() or 1
    return min(count, _WINDOWS_PROCESSES_MAX) if sys.platform == "win32" else count


@functools.cache
def _task_executor_class() -> Any:
    return type("TaskExecutor", (TaskExecutor, concurrent.futures.ProcessPoolExecutor), {})
