"""Extends `ProcessPoolExecutor`, so that donors may compute waiting calls ahead of their turn."""

from __future__ import annotations

import concurrent.futures
import functools
import itertools
import operator
import weakref
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any, Callable

from lull._base.weak_method import weak_method
from lull._jobs.call_encoder import WorkerSetup
from lull._local.calls import STARMAP_CHUNK, Calls
from lull._local.deferred_cleanup import end_open_sides, open_sides
from lull._local.guarded_results import guard_result
from lull._local.local_side import LocalSide, end_side
from lull._local.task import Task
from lull._local.task_executor import TaskExecutor, usable_processes
from lull._options.options import Options

if TYPE_CHECKING:
    from multiprocessing.context import BaseContext


class LocalExecutor(TaskExecutor):
    """A mixin for `ProcessPoolExecutor` that tracks waiting calls, so donors can compute them."""

    _options: Options

    def __init__(
        self,
        max_workers: int | None = None,
        mp_context: BaseContext | None = None,
        initializer: Callable[..., object] | None = None,
        initargs: Iterable[object] = (),
        **limits: Any,
    ) -> None:
        from multiprocessing import get_context, reduction

        end_open_sides(only_dropped=True)
        options, tasks_max = self._options, None
        if options.is_explicit:
            # Lull's workers count their tasks themselves, with any start method and any Python.
            tasks_max = limits.pop("max_tasks_per_child", None)
            max_workers = usable_processes(options.processes or max_workers)
        else:
            super().__init__(max_workers, mp_context, initializer, initargs, **limits)
            max_workers, mp_context = self._max_workers, self._mp_context
        setup = WorkerSetup(
            initializer, initargs, None, max_workers, (mp_context or get_context()).get_context()
        )
        self._side = side = LocalSide(options, setup, reduction.ForkingPickler)
        side.tasks_max = tasks_max or limits.get("max_tasks_per_child")
        if options.is_explicit:
            self.supervisor = side.open_supervisor(tasks_max)
            super().__init__(max_workers, self.supervisor, initializer, initargs, **limits)
            side.tracker.on_disconnect = weak_method(self.supervisor.break_if_torn)
        open_sides()[side] = weakref.ref(self)

    def submit(
        self, fn: Callable[..., object], /, *args: Any, **kwargs: Any
    ) -> concurrent.futures.Future[Any]:
        side = self._side
        if fn is not _submitted_task:
            self._start_workers()
            args = (side.task(side.request(fn, args), Calls.single(fn, args, kwargs)),)
        task: Task = args[0]
        try:
            future = self.start(task)
        except BaseException:
            side.tracker.finish(task)
            raise
        side.follow(task, future)
        if task.group and self._options.is_explicit:
            guard_result(future, task.group)
        return future

    def map(
        self, fn: Callable[..., object], *iterables: Iterable[object], **options: Any
    ) -> Iterator[Any]:
        if (size := options.pop("chunksize", 1)) < 1:
            raise ValueError("chunksize must be >= 1.")
        self._start_workers()
        side, rows = self._side, zip(*iterables)
        request = side.request(fn, (), *iterables)
        if size == 1:
            batches = (Calls.single(fn, row, {}) for row in rows)
        else:
            chunks = iter(lambda: tuple(itertools.islice(rows, size)), ())
            batches = (Calls(STARMAP_CHUNK, fn, chunk) for chunk in chunks)
        # With `buffersize`, the input is read only as results are used.
        count = (
            0 if options.get("buffersize") else min(map(operator.length_hint, iterables), default=0)
        )
        tasks = side.tasks(request, fn, batches, count, is_lazy=False)
        values: Iterator[Any] = concurrent.futures.Executor.map(
            self, _submitted_task, tasks, **options
        )
        chain = concurrent.futures.process._chain_from_iterable_of_lists
        return values if size == 1 else chain(values)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        with self._side.blocking():
            super().shutdown(wait, cancel_futures=cancel_futures)
        if wait:
            open_sides().pop(self._side, None)
            end_side(self._side)

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        # The workers of `lull.Executor` ignore Ctrl-C, so the script must cancel their calls.
        if kind and issubclass(kind, KeyboardInterrupt) and self._options.is_explicit:
            self._stop()
        self.shutdown(wait=True)
        if kind:
            self._side.leave()

    def _stop(self) -> None:
        """Cancels all calls and kills all workers, including any that the initializer blocks."""
        self._side.tracker.cancel()
        self.kill()

    def _start_workers(self) -> None:
        """Starts patched workers early, so that they report the values of their global variables.

        If these differ from the script's, Lull must send the script's values along with a function.
        """
        if (patched := self._side.router.patched) and not patched.has_started:
            assert self.supervisor
            with self._side.encoding:
                if not patched.has_started:
                    with self._side.starting(self.supervisor):
                        super().submit(int)


class ExplicitExecutor(LocalExecutor):
    """The mixin for `lull.Executor(local=True)`, which adds `terminate_workers` on any Python."""

    def terminate_workers(self) -> None:
        self._stop()
        self.shutdown(wait=False, cancel_futures=True)

    kill_workers = terminate_workers


def _submitted_task(task: Task) -> None:
    """A dummy function that `map` passes to `submit`, to mark the argument as already a `Task`."""


@functools.cache
def local_executor_class(*interfaces: type) -> Any:
    standard, own = (
        concurrent.futures.ProcessPoolExecutor,
        ExplicitExecutor if interfaces else LocalExecutor,
    )
    return type(
        standard.__name__, (own, standard, *interfaces), {"__module__": standard.__module__}
    )
