"""Runs tasks in loky, joblib's own process pool, while donors help with the waiting ones.

Both Lull's joblib backend with `local=True` and `python -m lull` use this module.
"""

from __future__ import annotations

import concurrent.futures
import functools
import gc
import sys
from collections.abc import Container
from typing import Any, Callable

from lull._jobs.call_encoder import WorkerSetup
from lull._local.calls import CALL_BATCH, Calls
from lull._local.local_side import LocalSide, end_side
from lull._local.messages import PackedResult
from lull._local.task import Task
from lull._local.worker_start import script_setting, start_loky_worker
from lull._options.options import Options

_TASKS_AHEAD_MAX = 1024
_BYTES_AHEAD_MAX = 64 * 2**20


class LokyWorkers:
    """Runs Lull's tasks in joblib's process pool, loky, for one `Parallel` loop at a time.

    `options` are those of joblib's `LokyBackend`.
    """

    def __init__(self, processes: int, parallel: Any, options: dict[str, Any]) -> None:
        import joblib.executor

        self._parallel, self._backend = parallel, joblib.parallel.LokyBackend(nesting_level=0)
        # The user's initializer comes with the code, since it must set up the same variables.
        own = {**options, "initializer": start_loky_worker, "initargs": script_setting()}
        # Calls may change their arguments. The backend itself would refuse one process.
        self._executor = self._backend._workers = joblib.executor.get_memmapping_executor(
            processes,
            env=self._backend._prepare_worker_env(n_jobs=processes),
            context_id=parallel._id,
            **{**own, "mmap_mode": "c"},
        )
        self._backend.parallel = parallel

    def start(self, task: Task) -> concurrent.futures.Future[object]:
        from joblib.parallel import BatchedCalls

        folders = self._executor._temp_folder_manager
        choose_folder = functools.partial(folders.set_current_context, self._parallel._id)
        nested = self._backend.get_nested_backend()
        batch = BatchedCalls([(task, task.body, {})], nested, choose_folder)
        opened: concurrent.futures.Future[object] = concurrent.futures.Future()
        opened.set_running_or_notify_cancel()
        self._executor.submit(batch).add_done_callback(functools.partial(_open, task, opened))
        return opened

    def kill(self, _tasks: Container[int]) -> None:
        if self._backend._workers:
            self._backend.abort_everything(ensure_ready=False)

    def release(self) -> None:
        self._backend.terminate()


def _open(
    task: Task,
    opened: concurrent.futures.Future[object],
    done: concurrent.futures.Future[list[PackedResult]],
) -> None:
    error = concurrent.futures.CancelledError() if done.cancelled() else done.exception()
    value, error = (None, error) if error else task.unpack(done.result()[0])
    opened.set_exception(error) if error else opened.set_result(value)


def patch_loky_backend(backend: Any, create_options: Callable[[], Options | None]) -> None:
    """Patches joblib's default backend, so that donors can compute its waiting calls.

    Its batches and worker processes stay as they are.
    """
    # Before joblib 1.5, the method is named `apply_async`.
    name = "submit" if "submit" in vars(backend) else "apply_async"
    standard_submit, standard_terminate = getattr(backend, name), backend.terminate

    def submit(self: Any, batch: Any, callback: Any = None) -> Any:
        if "_lull" not in vars(self):
            self._lull = (options := create_options()) and _TrackedLoop(self, options)
        submit_batch = functools.partial(standard_submit, self, callback=callback)
        return self._lull.submit(batch, submit_batch) if self._lull else submit_batch(batch)

    def terminate(self: Any) -> None:
        standard_terminate(self)
        if loop := vars(self).pop("_lull", None):
            end_side(loop.side)

    setattr(backend, name, submit)
    backend.terminate = terminate


def _only_value(batch: Callable[[], list[object]]) -> object:
    return batch()[0]


class _TrackedLoop:
    """Tracks one joblib loop under `python -m lull`, so donors can compute its waiting batches."""

    def __init__(self, backend: Any, options: Options) -> None:
        self._parallel, reduction = (
            backend.parallel,
            sys.modules["joblib.externals.loky.backend.reduction"],
        )
        setup = WorkerSetup(processes=backend._workers._max_workers)
        self.side = LocalSide(options, setup, reduction.get_loky_pickler())
        self._sizes: dict[Task, dict[int, int]] = {}

    def submit(self, batch: Any, submit_batch: Callable[[Any], Any]) -> Any:
        task = self.side.task(None, Calls(CALL_BATCH, batch.items[0][0], batch.items))
        self._sizes[task] = _sizes_of(batch.items)
        # The batch still sets up the backend of nested loops, around the one call that it has now.
        wrapped = object.__new__(type(batch))
        vars(wrapped).update(vars(batch), items=[(task, task.body, {})])
        self.side.tracker.listen()
        future = submit_batch(functools.partial(_only_value, wrapped))
        self.side.follow(task, future)
        future.add_done_callback(functools.partial(self._read_ahead, task))
        return future

    def _read_ahead(self, finished: Task, _future: object) -> None:
        """Makes joblib queue further batches, so that some are waiting for donors to take.

        By itself, joblib queues only two for each process.
        """
        parallel, sizes = self._parallel, self._sizes
        with parallel._lock:
            del sizes[finished]
            if not self.side.tracker.wants_more or len(sizes) > _TASKS_AHEAD_MAX / 2:
                return
            known = {key: size for one in sizes.values() for key, size in one.items()}
            total = sum(known.values())
            while (
                parallel._original_iterator
                and len(sizes) < _TASKS_AHEAD_MAX
                and total < _BYTES_AHEAD_MAX
            ):
                count = len(sizes)
                parallel.dispatch_next()
                if len(sizes) <= count:
                    return
                added = next(reversed(sizes.values()))
                total += sum(size for key, size in added.items() if key not in known)
                known.update(added)


def _sizes_of(calls: list[Any]) -> dict[int, int]:
    """Maps the id of each argument of these calls to an estimate of its size in bytes."""
    arguments = [one for _, args, kwargs in calls for one in (*args, *kwargs.values())]
    return {id(one): _rough_size(one) for one in arguments}


def _rough_size(value: Any, depth: int = 3) -> int:
    parts = gc.get_referents(value) if depth else []
    sample = [one for one in parts[:16] if not callable(one) and type(one) is not type(sys)]
    inner = (
        sum(_rough_size(one, depth - 1) for one in sample) * len(parts) // (len(parts[:16]) or 1)
    )
    is_array = type(value).__module__ == "numpy" and hasattr(value, "nbytes")
    return int(value.nbytes if is_array else object.__sizeof__(value) + inner + _length_of(value))


def _length_of(value: Any) -> int:
    return len(value) if type(value) in (bytes, bytearray, str) else 0
