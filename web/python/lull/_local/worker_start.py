"""Prepares a new worker process, before the standard pool's own loop takes over."""

from __future__ import annotations

import _thread
import contextlib
import functools
import os
import pickle
import signal
import sys
import time
from collections.abc import Mapping
from typing import Any, Callable, NamedTuple

from lull._base.digests import digest_of
from lull._base.errors import broken_pool, cancellation
from lull._local.link import Endpoint
from lull._local.messages import CodeUpdate
from lull._local.origin import WorkerOrigin
from lull._local.worker import PoolWorker
from lull._local.worker_status import WorkerStatus

_PARENT_POLL_SECONDS = 0.5


class WorkerStart(NamedTuple):
    """The settings with which the workers of one pool start."""

    is_explicit: bool
    """Whether the user opted in to Lull's pool behavior, such as recovery from crashes.

    Passing `local=True` opts in, and so does `--seed` or `--resume` under `python -m lull`.
    Otherwise, workers behave like those of the standard pool.
    """
    has_streams: bool
    resumes: bool
    initializer: Callable[..., object] | bytes | None
    """The pool's initializer, or a pickle of it, to load after the patch that may define it.

    It is None if the worker gets the initializer with the code that is sent by value.
    """
    initargs: tuple[object, ...]
    endpoint: Endpoint | None = None
    """The script's address, if the worker must report the initial values of its variables there."""
    tasks_max: int | None = None
    """The executor's `max_tasks_per_child`, which Python itself supports only without `fork`."""
    variables: Mapping[str, str] = {}
    """The environment variables to set in the worker."""
    script_file: str | None = None
    inherited: Mapping[int, object] | None = None
    origin: WorkerOrigin | None = None
    """A forked worker's initial variables, which the script reads once for all workers."""


def start_worker(
    start: WorkerStart,
    status: WorkerStatus,
    loop: Callable[..., object],
    queues: Any,
    *more: object,
) -> None:
    """Sets up a new worker process, and then runs `loop`, the standard pool's worker function.

    `loop` is called with the queues, an initializer, the initializer's arguments, and `more`.
    """
    os.environ.update(start.variables)
    name_script(start.script_file)
    # At its exit, a fork would wake the script's executors, whose locks it may have inherited held.
    getattr(sys.modules.get("concurrent.futures.process"), "_threads_wakeups", {}).clear()
    if start.inherited is not None:
        _avoid_openmp_hang()
    worker = PoolWorker(status, start.inherited)
    if start.is_explicit:
        _follow_script()
    patch = None
    if start.endpoint:
        worker.code.expect_patch(origin := start.origin or WorkerOrigin())
        try:
            patch = worker.link_to(start.endpoint).report_origin(origin.digests)
        except (EOFError, OSError):
            # The pool has ended before this worker was needed.
            start, worker.failure = start._replace(initializer=None), cancellation()
    worker.prepare(start.has_streams, start.is_explicit, start.resumes)

    def retire_if_due() -> None:
        if worker.tasks_run == start.tasks_max:
            sys.exit()

    status.attach(queues[0], queues[1], retire_if_due)
    loop(*queues, _initialize, (worker, start, patch), *more)


def name_script(file: str | None) -> None:
    """Sets `__main__.__file__` in a worker that has not imported the script."""
    if file:
        vars(sys.modules["__main__"]).setdefault("__file__", file)


def script_setting() -> tuple[str | None, str]:
    """Returns the script's file, and a digest of the process state that new workers inherit.

    That state is the environment, the working directory, `sys.path` and `sys.argv`.
    """
    setting = os.getpid(), dict(os.environ), os.getcwd(), sys.path, sys.argv
    return getattr(sys.modules["__main__"], "__file__", None), digest_of(ascii(setting))


def start_loky_worker(file: str | None, _setting: str) -> None:
    """Initializes a joblib worker: it sets `__main__.__file__`, and exits when the script does.

    `_setting` is unused. It is passed because joblib replaces its workers whenever the
    initializer's arguments change.
    """
    name_script(file)
    _follow_script()


def _initialize(worker: PoolWorker, start: WorkerStart, patch: CodeUpdate | None) -> None:
    """Runs the pool's initializer. If that raises, the worker's tasks will fail with its error.

    The error must not propagate, because a standard `Pool` would then start new workers for ever.
    """
    try:
        if patch:
            worker.code.start(patch)
        if start.initializer is not None:
            worker.code.initialize(functools.partial(_load(start.initializer), *start.initargs))
    except Exception as error:
        worker.failure = error


def _load(initializer: Any) -> Any:
    try:
        return pickle.loads(initializer) if isinstance(initializer, bytes) else initializer
    except (AttributeError, ImportError) as error:
        raise broken_pool(f"Other processes cannot import the initializer: {error}") from None


def _follow_script() -> None:
    """Makes the worker ignore Ctrl-C, which the script handles, and exit when the script does."""
    # Unlike SIG_IGN, a handler is not inherited by the programs that calls start.
    signal.signal(signal.SIGINT, lambda *_: None)
    # A thread of `threading` would make libraries think that a fork is unsafe.
    _thread.start_new_thread(_exit_with_script, ())


def _exit_with_script() -> None:
    import multiprocessing

    script: Any = multiprocessing.parent_process()
    if script and script._sentinel is not None:
        script.join()
    else:
        # loky gives its workers nothing to wait on.
        parent = os.getppid()
        while os.getppid() == parent:
            time.sleep(_PARENT_POLL_SECONDS)
    os._exit(1)


def _avoid_openmp_hang() -> None:
    """Limits GNU OpenMP to one thread, since in a fork it would wait for the parent's threads."""
    import ctypes

    with contextlib.suppress(OSError), open("/proc/self/maps", encoding="utf-8") as maps:
        for library in {line.split(maxsplit=5)[-1].strip() for line in maps if "libgomp" in line}:
            (openmp := ctypes.CDLL(library)).omp_set_num_threads(1)
            # This also covers a region that asks for its own number of threads.
            openmp.omp_set_max_active_levels(0)
