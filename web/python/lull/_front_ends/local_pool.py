"""Extends the standard `Pool`, so that donors may compute waiting tasks ahead of their turn."""

from __future__ import annotations

import functools
import importlib
import math
import operator
import sys
import threading
import types
import weakref
from collections.abc import Hashable, Iterable, Iterator
from typing import Any, Callable, NamedTuple

from lull._base.errors import cancellation
from lull._base.weak_method import weak_method
from lull._checking.sample_check import function_key
from lull._jobs.call import CallGroup
from lull._jobs.call_encoder import WorkerSetup
from lull._local.calls import MAP_CHUNK, ONE_ITEM, STARMAP_CHUNK, Calls
from lull._local.deferred_cleanup import end_open_sides, open_sides
from lull._local.guarded_results import guard_result
from lull._local.local_side import LocalSide
from lull._local.pool_pipes import PoolPipes
from lull._local.request import LocalRequest
from lull._local.task import Task
from lull._options.options import Options

CALLS_PER_MAP_MAX = 4096

_StandardPool: Any = object


class _MapSpec(NamedTuple):
    """Describes one call of `map`, `imap` or the like, for the code that splits it into tasks.

    It is passed to the standard `Pool`'s methods in place of a function, so that they hand it on to
    `LocalPool._guarded_task_generation`.
    """

    request: LocalRequest | None
    function: Callable[..., object]
    shape: int
    rows: int
    is_lazy: bool


class LocalPool(_StandardPool):  # type: ignore[misc]
    """A mixin for `Pool` that tracks waiting calls, so that donors can compute some of them.

    It fits the pools of both `multiprocessing` and `multiprocess`.
    """

    _options: Options
    _package: types.ModuleType

    def __init__(
        self,
        processes: int | None = None,
        initializer: Callable[..., object] | None = None,
        initargs: Iterable[object] = (),
        maxtasksperchild: int | None = None,
        context: Any = None,
    ) -> None:
        # The standard `__del__` reads this, also after an error in the following lines.
        self._state = "INIT"
        end_open_sides(only_dropped=True)
        context = (context or self._package).get_context()
        setup = WorkerSetup(initializer, initargs, None, processes, context)
        pickler = self._package.reduction.ForkingPickler
        self._side = side = LocalSide(self._options, setup, pickler)
        self._supervisor = supervisor = side.open_supervisor()
        self.Process = lambda _context, **arguments: supervisor.Process(**arguments)
        self._iterations: dict[int, _MapSpec] = {}
        """The description of each thread's latest `imap` call, by thread id.

        `_guarded_task_generation` looks it up here, because the standard `imap` does not pass on
        its function argument when `chunksize` is above 1.
        """
        self._latest_iteration: tuple[Hashable, CallGroup] | None = None
        side.tasks_max = maxtasksperchild
        side.router.note_start()
        try:
            count = self._options.processes or processes
            with side.starting(supervisor):
                super().__init__(count, initializer, initargs, maxtasksperchild, context)
        except BaseException:
            if hasattr(self, "_terminate"):
                self._terminate()
            side.tracker.close()
            raise
        side.tracker.processes, self._pipes.cache = self._processes, self._cache

    def _setup_queues(self) -> None:
        super()._setup_queues()
        self._pipes = pipes = PoolPipes(
            self._side.tracker, self._supervisor, self._inqueue, self._outqueue
        )
        self._quick_put, self._quick_get = pipes.put, pipes.get
        self._supervisor.before_new_process = weak_method(pipes.report_deaths)
        # The pool may be gone by the time that it is terminated, but its queues are not.
        self._inqueue.lull = self._side, self._supervisor, pipes, weakref.ref(self)

    def apply_async(
        self,
        func: Callable[..., object],
        args: Iterable[object] = (),
        kwds: Any = {},  # noqa: B006
        callback: Callable[[Any], object] | None = None,
        error_callback: Callable[[Any], object] | None = None,
    ) -> Any:
        self._check_running()
        request = self._side.request(func, args if type(args) in (list, tuple) else ())
        calls = (
            Calls.single(func, tuple(args), dict(kwds or {}))
            if request
            else Calls.single(func, args, kwds)
        )
        task = self._side.task(request, calls)
        result = super().apply_async(task, task.body, {}, callback, error_callback)
        self._side.tracker.listen()
        if request and self._options.is_explicit:
            guard_result(result, request.calls)
        return result

    def map(
        self, func: Callable[..., object], iterable: Iterable[object], chunksize: int | None = None
    ) -> Any:
        return self._start_map(func, iterable, MAP_CHUNK, chunksize, True).get()

    def starmap(
        self, func: Callable[..., object], iterable: Iterable[object], chunksize: int | None = None
    ) -> Any:
        return self._start_map(func, iterable, STARMAP_CHUNK, chunksize, True).get()

    def _map_async(
        self,
        func: Callable[..., object],
        iterable: Iterable[object],
        mapper: object,
        chunksize: int | None = None,
        *args: Any,
        **kwargs: Any,
    ) -> Any:
        shape = STARMAP_CHUNK if mapper is self._package.pool.starmapstar else MAP_CHUNK
        return self._start_map(func, iterable, shape, chunksize, False, *args, **kwargs)

    def imap(
        self,
        func: Callable[..., object],
        iterable: Iterable[object],
        chunksize: int = 1,
        **options: Any,
    ) -> Any:
        return super().imap(
            self._iteration(func, iterable, chunksize), iterable, chunksize, **options
        )

    def imap_unordered(
        self,
        func: Callable[..., object],
        iterable: Iterable[object],
        chunksize: int = 1,
        **options: Any,
    ) -> Any:
        mapping = self._iteration(func, iterable, chunksize)
        return super().imap_unordered(mapping, iterable, chunksize, **options)

    def terminate(self) -> None:
        super().terminate()
        self._side.leave()

    def join(self) -> None:
        if not self._pipes.damage:
            with self._side.blocking():
                super().join()
        self._side.tracker.close()
        self._side.report()

    def _start_map(
        self,
        function: Callable[..., object],
        items: Any,
        shape: int,
        size: int | None,
        is_waited_for: bool,
        *args: Any,
        **kwargs: Any,
    ) -> Any:
        self._check_running()
        items = items if hasattr(items, "__len__") else list(items)
        first = items[:1] if type(items) in (list, tuple) else ()
        request = self._side.request(function, first, items)
        if self._side.receiver.saved:
            # `resume=` finds a saved chunk only if the next run splits the items in the same way.
            limit = size if self._maxtasksperchild else None
            size = min(math.ceil(len(items) / CALLS_PER_MAP_MAX) or 1, limit or sys.maxsize)
        mapping = _MapSpec(request, function, shape, len(items), is_waited_for)
        return super()._map_async(function, items, mapping, size, *args, **kwargs)

    def _iteration(
        self, function: Callable[..., object], items: Iterable[object], size: int
    ) -> _MapSpec:
        self._check_running()
        latest, key = self._latest_iteration, function_key(function)
        if latest and latest[0] == key:
            latest[1].yield_to_retry()
        request = self._side.request(function, (), items)
        self._latest_iteration = (key, request.calls) if request else None
        shape = ONE_ITEM if size == 1 else MAP_CHUNK
        mapping = _MapSpec(request, function, shape, operator.length_hint(items), True)
        self._iterations[threading.get_ident()] = mapping
        return mapping

    def _guarded_task_generation(self, job: int, func: Any, iterable: Any, *more: Any) -> Any:
        iteration = self._iterations.pop(threading.get_ident(), None)
        mapping: Any = func if type(func) is _MapSpec else iteration
        request, function, _, rows, is_lazy = mapping
        if request and self._options.is_explicit and job in self._cache:
            guard_result(self._cache[job], request.calls)
        try:
            batches = (_calls_of(mapping, one) for one in iterable)
            tasks = self._side.tasks(request, function, batches, rows, is_lazy)
        except BaseException:
            # The pool would wait for its result before it ends.
            self._cache.pop(job, None)
            raise
        return _pool_messages(super()._guarded_task_generation(job, None, tasks, *more), self._side)

    @classmethod
    def _terminate_pool(cls, taskqueue: Any, inqueue: Any, *more: Any) -> None:
        side, supervisor, pipes, pool = inqueue.lull
        pipes.stop()
        # A worker that has just died may have held the lock that the next step takes.
        if pipes.damage or any(death.has_torn_pipe for death in supervisor.deaths()):
            worker_handler = more[3]
            worker_handler._state = "TERMINATE"
            supervisor.kill()
        else:
            super()._terminate_pool(taskqueue, inqueue, *more)
        if side.options.is_explicit:
            pipes.fail_unfinished(cancellation(), calls_back=False)
        # This cycle would keep the pipes open until the next garbage collection.
        del inqueue.lull
        side.is_terminated = True
        if pool() is None:
            open_sides()[side] = pool
        else:
            side.tracker.close()
            side.report()

    @classmethod
    def _help_stuff_finish(cls, inqueue: Any, *more: Any) -> None:
        super()._help_stuff_finish(inqueue, *more)
        inqueue.lull[2].drain()


def _calls_of(mapping: _MapSpec, task: Any) -> Calls:
    """Converts one task of the standard `Pool`'s `map` or `imap` to a `Calls` object.

    `task` is either a single item or a pair `(function, chunk of items)`.
    """
    items = (task,) if mapping.shape == ONE_ITEM else task[1]
    if mapping.request and mapping.shape == STARMAP_CHUNK:
        items = [tuple(row) for row in items]
    return Calls(mapping.shape, mapping.function, items)


def _pool_messages(messages: Iterator[Any], side: LocalSide) -> Iterator[Any]:
    """Rewrites the work orders that a standard `Pool` queues for its workers, to run Lull's tasks.

    Lull gives the pool `Task` objects in place of a map's items. Each is a callable that runs some
    of the user's calls. The pool would order `function(task)`, so this makes it `task(*task.body)`.
    """
    for job, index, function, args, kwargs in messages:
        if type(task := args[0]) is Task:
            function, args = task, task.body
            side.tracker.listen()
        yield job, index, function, args, kwargs


@functools.cache
def local_pool_class(package: str, *interfaces: type) -> Any:
    """Returns the `Pool` of `package`, "multiprocessing" or "multiprocess", with Lull's mixin."""
    standard = importlib.import_module(f"{package}.pool").Pool
    members = {"__module__": standard.__module__, "_package": sys.modules[package]}
    return type("Pool", (LocalPool, standard, *interfaces), members)
