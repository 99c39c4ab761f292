"""Lets donors take over some of the calls that wait in a standard process pool.

This is the part that runs in the script's process. It wraps calls in tasks for the pool's workers,
which ask it for the calls' code and for any results that donors have already computed.
"""

from __future__ import annotations

import ast
import atexit
import contextlib
import functools
import linecache
import os
import pickle
import sys
import threading
import types
import weakref
from collections.abc import Iterable, Iterator
from concurrent.futures import Future
from typing import TYPE_CHECKING, Any, Callable

from lull._base.weak_method import weak_method
from lull._jobs.call import CallGroup, CallThread
from lull._jobs.call_encoder import CallEncoder, WorkerSetup
from lull._local.calls import Calls
from lull._local.offers import script_offers
from lull._local.origin import WorkerOrigin
from lull._local.patched_workers import PatchedWorkers
from lull._local.reporter import Reporter
from lull._local.request import LocalRequest
from lull._local.router import FORKED, SCRIPTLESS, SPAWNED, Router
from lull._local.spool import Spool
from lull._local.supervisor import WorkerSupervisor
from lull._local.task import Task
from lull._local.task_executor import TaskExecutor, open_task_executor
from lull._local.task_tracker import TaskTracker
from lull._local.worker_session import WorkerSession
from lull._local.worker_start import WorkerStart
from lull._options.options import Options
from lull._shipping.call_bundle import Invocation
from lull._shipping.definition import parse_if_valid
from lull._shipping.local_limits import LocalLimits

if TYPE_CHECKING:
    from multiprocessing.context import BaseContext

_WAITING_FORKS_MAX = 16
_NOTHING = Invocation(int, (), {})


class LocalSide(CallEncoder):
    """The part of a pool with `local=True` that lives in the script's process.

    It tracks the submitted calls so that donors can compute some, and answers the pool's workers.
    `pickler` is the class with which the pool pickles its tasks.
    """

    def __init__(self, options: Options, setup: WorkerSetup, pickler: Any = pickle.Pickler) -> None:
        super().__init__(options, setup)
        self.process_id = os.getpid()
        self.is_terminated = False
        """Whether the pool's workers have been stopped, so that no remaining task will finish."""
        self._setup, self._offers, self._spool = setup, script_offers(), Spool()
        if options.is_launched:
            self._reporter = launch_reporter()
            self._reporter.seed_remedy = options.front_end.seed_remedy * (not options.has_streams)
        else:
            self._reporter = Reporter(is_quiet=not options.shows_links)
            # Load the shared files now, so that a mistyped path raises in the constructor.
            _ = self._session.files
        self.tracker = tracker = TaskTracker(
            self.receiver, setup.processes or 1, self._reporter, self._offers.lock, pickler
        )
        self._kind = _kind_of_workers(setup.context, options)
        # Further forks would run the initializer again, which may then wait for ever for its id.
        is_initialized = setup.initializer is not None and self._kind != SCRIPTLESS
        can_fork = _can_fork(setup) and not is_initialized
        self._session.local_limits = LocalLimits(can_fork)
        self._pickles_code = pickler.__module__.partition(".")[0] not in (
            "_pickle",
            "multiprocessing",
        )
        self.tasks_max: int | None = None
        """How many tasks a worker runs before it is replaced, or None for no limit."""
        is_patched = (self._kind == SPAWNED or is_initialized) and options.is_explicit
        patched = PatchedWorkers(self, self._session) if is_patched else None
        open_forks = self._open_forks if can_fork else None
        self.router = Router(self, self._kind, patched, open_forks, self._open_helpers)
        tracker.open_session = functools.partial(WorkerSession, tracker, self._offers, self.router)
        # Once a large task has filled the pipe, it would be too late to read further.
        tracker.wants_more = self._offers.is_due
        tracker.on_idle = self._offers.end_round

    def open_supervisor(self, tasks_max: int | None = None) -> WorkerSupervisor:
        """Returns a multiprocessing context in which a worker's death fails only its own task."""
        context, start = self._setup.context, self._worker_start()._replace(tasks_max=tasks_max)
        if self._kind == SCRIPTLESS:
            context, start = (
                context.get_context("spawn"),
                start._replace(initargs=(), initializer=None),
            )
        elif self.router.patched:
            start = start._replace(endpoint=self.tracker.endpoint)
        supervisor = WorkerSupervisor(context, start, imports_script=self._kind != SCRIPTLESS)
        # Only the garbage collector frees this object, and the workers' pipes must not wait for it.
        self.tracker.kill = weak_method(supervisor.kill)
        if self.router.patched:
            self.router.patched.has_failed_start = weak_method(supervisor.has_failed_start)
        return supervisor

    @contextlib.contextmanager
    def starting(self, supervisor: WorkerSupervisor) -> Iterator[None]:
        """Wraps the start of the pool's first workers, and gives patched ones the initializer."""
        if not (patched := self.router.patched):
            yield
            return
        start = supervisor.worker_start
        if self._kind == FORKED:
            start = start._replace(origin=WorkerOrigin())
        has_name = callable(start.initializer) and self._can_name(start.initializer, start.initargs)
        with self.encoding, patched.starting(start, has_name, self.tracker.pickler) as adapted:
            supervisor.worker_start = adapted
            yield
            self.tracker.listen()

    def ease_initializer(self) -> bool:
        """Leaves an initializer that cannot be sent out of the bundles, since forks have run it."""
        if self._kind != FORKED or self.options.resume or self.initializer in (None, _NOTHING):
            return super().ease_initializer()
        self.initializer = _NOTHING
        return True

    def request(
        self,
        function: object,
        arguments: Iterable[object],
        *inputs: Iterable[object],
    ) -> LocalRequest | None:
        """Begins a map or a submission, and returns the object that pickles its calls.

        Returns None if the standard pool can send the calls without Lull's help.
        """
        self.router.note_start()
        if not self.options.is_explicit and self._can_name(function, arguments):
            return None
        self.wait_for_undoing()
        request = LocalRequest(self, self.router, *inputs)
        request.calls.cancel = functools.partial(
            _cancel_group, self.tracker, weakref.ref(request.calls)
        )
        return request

    def task(self, request: LocalRequest | None, calls: Calls, position: int = 0) -> Task:
        """Creates, tracks and returns the task for a single submission."""
        task = Task(self._offers.workload_of(calls.function, self.options), calls)
        return self.tracker.add(request.pack(task, self._spool, position) if request else task)

    def tasks(
        self,
        request: LocalRequest | None,
        function: Callable[..., object],
        batches: Iterable[Calls],
        rows: int,
        is_lazy: bool,
    ) -> Iterable[Task]:
        """Returns a task per chunk of a map. `rows` counts its calls, or is 0 if unknown."""
        workload = self._offers.workload_of(function, self.options)
        # If `resume=` may refuse one of its calls, none starts before all are looked up.
        looks_ahead = bool(request and rows and self.receiver.saved)
        # Unless the map is lazy, the arguments that Lull pickles itself are copied at once.
        spool = None if is_lazy and not looks_ahead else self._spool

        def made() -> Iterator[Task]:
            for calls in batches:
                task = Task(workload, calls)
                task.is_announced = rows > 0
                yield request.pack(task, spool) if request else task

        if not (request and spool):
            if request:
                request.declare(function, is_only=True)
            return self.tracker.add_all(workload, made(), rows)
        with request.calls.blocking():
            tasks = list(made()) if rows else made()
        for task in tasks if rows and request.refusal else ():
            task.failure = request.refusal
        return self.tracker.add_all(workload, tasks, rows)

    def follow(self, task: Task, future: Future[Any]) -> None:
        """Lets Lull cancel a task through its future, and notice when it has finished."""
        task.cancel_in_pool = future.cancel
        self.tracker.listen()
        future.add_done_callback(functools.partial(_finish_future, self.tracker, task))

    @contextlib.contextmanager
    def blocking(self) -> Iterator[None]:
        """Makes Ctrl-C in a `with` block cancel the pool's calls, if its workers ignore Ctrl-C."""
        try:
            yield
        except KeyboardInterrupt:
            if self.options.is_explicit:
                self.tracker.cancel()
                self.leave()
            raise

    def wait_for_undoing(self) -> None:
        """With `resume=`, waits until the file writes of cancelled calls have been undone.

        They must be undone before the script exits or retries the calls.
        """
        if self.receiver.saved and not isinstance(threading.current_thread(), CallThread):
            self.receiver.saved.ledger.wait_for_cancelled()

    def report(self) -> None:
        """Prints how much donors have helped, once the pool has ended."""
        if not self.options.is_launched and sys.exc_info()[1] is None:
            self._reporter.report()
        self._reporter = Reporter(is_quiet=True)

    def _can_name(self, function: object, arguments: Iterable[object]) -> bool:
        """Whether the pool's own pickler can send this call so that workers find its code.

        Only the function and the arguments themselves are examined, not what containers hold.
        """
        parts = [function, *arguments]
        for part in () if self._pickles_code else parts:
            if type(part) is functools.partial:
                parts += [part.func, *part.args, *part.keywords.values()]
            elif type(part) is types.MethodType:
                parts.append(part.__self__)
            elif not self.router.can_find(
                part if isinstance(part, (type, types.FunctionType)) else type(part)
            ):
                return False
        return True

    def _worker_start(self) -> WorkerStart:
        options, setup = self.options, self._setup
        layers = options.is_explicit, options.has_streams, bool(options.resume)
        initargs = self.initializer.args if self.initializer else ()
        return WorkerStart(*layers, setup.initializer, initargs)

    def _open_forks(self, objects: dict[int, object], calls: int) -> TaskExecutor:
        """Returns an executor of newly forked workers, for code that cannot be sent to old ones.

        `objects` holds that code's functions and classes, keyed by their numbers in pickles.
        """
        import multiprocessing

        start = self._worker_start()._replace(inherited=objects, is_explicit=True)
        supervisor = WorkerSupervisor(multiprocessing.get_context("fork"), start)
        # A `Parallel` or a graph is one step, but does not say how many calls it has.
        count = calls if self.options.front_end.inherits_globals else self.tracker.processes
        self.tracker.wait_for_fewer_routes(self.tracker.processes + _WAITING_FORKS_MAX)
        return self._open_extra_pool(supervisor, min(count, self.tracker.processes))

    def _open_helpers(self) -> TaskExecutor:
        """Returns an executor whose workers run the initializer only for a copy of the code."""
        import multiprocessing

        start = self._worker_start()._replace(
            is_explicit=True, initializer=None, initargs=(), tasks_max=self.tasks_max, inherited={}
        )
        context = multiprocessing.get_context(self._setup.context.get_start_method())
        supervisor = WorkerSupervisor(context, start)
        return self._open_extra_pool(supervisor, self.tracker.processes)

    def _open_extra_pool(self, supervisor: WorkerSupervisor, processes: int) -> TaskExecutor:
        executor = open_task_executor(supervisor, processes, is_for_route=True)
        self.tracker.add_helpers(executor)
        return executor


def end_side(side: LocalSide) -> None:
    """Prints how donors helped a pool that is shutting down, and cleans up once it is idle."""
    # A fork has a copy of the pool, whose locks another thread may have held at that moment.
    if os.getpid() != side.process_id:
        return
    if side.is_terminated:
        side.tracker.close()
    else:
        side.tracker.close_when_idle()
    side.report()


def _finish_future(tracker: TaskTracker, task: Task, future: Future[Any]) -> None:
    tracker.note_error(future._exception)
    if future.cancelled():
        tracker.advance(task, task.rows, "cancelled")
    tracker.finish(task)


def _cancel_group(tracker: TaskTracker, find_group: Callable[[], CallGroup | None]) -> None:
    tracker.cancel(find_group())


@functools.cache
def launch_reporter() -> Reporter:
    """Returns the object that prints notices for all pools under `python -m lull`.

    It prints their summary at exit.
    """
    reporter = Reporter(is_quiet=False, is_launched=True)
    atexit.register(reporter.report)
    return reporter


def _kind_of_workers(context: BaseContext | None, options: Options) -> int:
    # Lull chooses the workers in this case, and they do not import the script.
    if context is None:
        return SCRIPTLESS
    if context.get_start_method() == "fork":
        return FORKED
    return SPAWNED if not options.is_explicit or _has_guard() else SCRIPTLESS


def _can_fork(setup: WorkerSetup) -> bool:
    """Whether Lull may fork workers.

    Since Python 3.14, "fork" is no longer the default start method on Linux, but it still works.
    """
    import multiprocessing

    method = (setup.context or multiprocessing).get_start_method(allow_none=True)
    default = multiprocessing.get_all_start_methods()[0]
    return method == "fork" or (method in (None, default) and default != "spawn")


def _has_guard() -> bool:
    """Whether the script tests for `"__main__"`, so that importing it does not rerun its pool."""
    source = linecache.getlines(getattr(sys.modules["__main__"], "__file__", None) or "")
    ifs = (node for node in ast.walk(parse_if_valid("".join(source))) if isinstance(node, ast.If))
    return any("'__main__'" in ast.unparse(node.test) for node in ifs)
