"""Runs the calls of `lull.map`, Dask and joblib with `local=True`, in reusable processes.

These processes do not import the script, so each map, loop or graph sends them its code and
variables again.
"""

from __future__ import annotations

import concurrent.futures
import os
import sys
import threading
from collections.abc import Iterable
from typing import Any, Callable

from lull._base.interruptible import wait_interruptibly
from lull._front_ends.loky_workers import LokyWorkers
from lull._jobs.call_encoder import NO_SETUP, WorkerSetup
from lull._jobs.dispatcher import Dispatcher
from lull._jobs.donor_request import DonorRequest
from lull._local.calls import Calls
from lull._local.local_side import LocalSide, end_side
from lull._local.supervisor import WorkerSupervisor
from lull._local.task import Task
from lull._local.task_executor import TaskExecutor, open_task_executor, usable_processes
from lull._local.worker_start import WorkerStart, script_setting
from lull._options.options import Options
from lull._shipping.call_bundle import Invocation

_THREAD_VARIABLES = (
    *(f"{name}_NUM_THREADS" for name in ("OMP", "OPENBLAS", "MKL", "BLIS", "NUMBA", "NUMEXPR")),
    "VECLIB_MAXIMUM_THREADS",
)

_kept_executors: dict[str, TaskExecutor] = {}


class LocalDispatcher(LocalSide):
    """Runs one `lull.map`, joblib loop or Dask graph in local processes, with donors' help.

    If `open_workers` is given, `open_workers(n)` starts `n` of joblib's processes to run the calls.
    Otherwise they run in a `ProcessPoolExecutor`.
    """

    def __init__(
        self,
        options: Options,
        setup: WorkerSetup = NO_SETUP,
        open_workers: Callable[[int], LokyWorkers] | None = None,
    ) -> None:
        count = usable_processes(options.processes or setup.processes)
        super().__init__(options, setup._replace(processes=count))
        # loky starts no processes inside a worker of a `Pool`.
        if open_workers and sys.modules["multiprocessing"].current_process().daemon:
            open_workers = None
        self._workers = open_workers(count) if open_workers else _kept_executor(count)
        self.tracker.kill = self._workers.kill
        self._futures: set[concurrent.futures.Future[Any]] = set()
        self._owner = threading.current_thread()

    def start(self, task: Task) -> concurrent.futures.Future[Any]:
        if task.failure:
            future = concurrent.futures.Future[Any]()
            future.set_exception(task.failure)
        else:
            future = self._workers.start(task)
        self._futures.add(future)
        self.follow(task, future)
        future.add_done_callback(self._futures.discard)
        return future

    def end(self) -> None:
        """Cancels the unfinished calls of the map, loop or graph, and prints how donors helped."""
        self.tracker.cancel()
        self.leave()
        # A callback would wait for its own thread.
        if threading.current_thread() is self._owner:
            running = [future for future in list(self._futures) if not future.done()]
            wait_interruptibly(lambda s: not concurrent.futures.wait(running, s).not_done)
            self.tracker.close()
        getattr(self._workers, "release", int)()
        end_side(self)


class LocalSubmitter:
    """Submits the calls of one `lull.map`, joblib loop or Dask graph to local processes.

    It has the same `declare` and `submit` methods as `DonorRequest`, which submits to donors, so
    callers can use either class.
    """

    def __init__(self, dispatcher: LocalDispatcher, *inputs: Iterable[object]) -> None:
        request = dispatcher.request(None, (), *inputs)
        assert request
        self._dispatcher, self.request, self.declare = dispatcher, request, request.declare

    def submit(self, call: Invocation, position: int = 0) -> concurrent.futures.Future[Any]:
        task = self._dispatcher.task(self.request, Calls.single(*call), position)
        return self._dispatcher.start(task)


def open_dispatcher(
    options: Options, setup: WorkerSetup, open_workers: Callable[[int], LokyWorkers] | None = None
) -> Dispatcher | LocalDispatcher:
    return (
        LocalDispatcher(options, setup, open_workers)
        if options.is_local
        else Dispatcher(options, setup)
    )


def open_request(dispatcher: Dispatcher | LocalDispatcher) -> DonorRequest | LocalSubmitter:
    if isinstance(dispatcher, Dispatcher):
        return DonorRequest(dispatcher)
    return LocalSubmitter(dispatcher)


def _kept_executor(processes: int) -> TaskExecutor:
    """Returns a process pool that successive maps, joblib loops and Dask graphs reuse.

    The pool is replaced if it is broken, or if its size, the environment variables, the working
    directory, `sys.path` or `sys.argv` have changed.
    """
    import multiprocessing.util

    threads = str(max(usable_processes(None) // processes, 1))
    # Like joblib's own processes, the workers share the cores, and run nested loops in threads.
    defaults = {**dict.fromkeys(_THREAD_VARIABLES, threads), "JOBLIB_MULTIPROCESSING": "0"}
    variables = {name: value for name, value in defaults.items() if name not in os.environ}
    file, setting = script_setting()
    start = WorkerStart(True, False, False, None, (), None, None, variables, file)
    key = ascii([processes, start, setting])
    if key not in _kept_executors or _kept_executors[key]._broken:
        _kept_executors.clear()
        supervisor = WorkerSupervisor(
            multiprocessing.get_context("spawn"), start, imports_script=False
        )
        executor = _kept_executors[key] = open_task_executor(supervisor, processes)
        # A child of multiprocessing waits for its own children before its executors end.
        multiprocessing.util.Finalize(None, _kept_executors.clear, exitpriority=20)
        return executor
    return _kept_executors[key]
