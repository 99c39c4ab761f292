"""Implements the backend that `joblib.parallel_config(backend="lull")` selects."""

from __future__ import annotations

import concurrent.futures
import functools
import threading
from typing import Any, Callable

from lull._base.unknown_names import notice_near_misses
from lull._front_ends.local_dispatcher import open_dispatcher
from lull._front_ends.local_fallback import LocalFallback
from lull._front_ends.loky_workers import LokyWorkers
from lull._jobs.call_encoder import WorkerSetup
from lull._options.front_ends import JOBLIB
from lull._options.options import POOL_OPTIONS, Options
from lull._shipping.call_bundle import Invocation
from lull._shipping.call_seeds import Seed

_DEFAULT_PRE_DISPATCH, _SKLEARN_PRE_DISPATCH = "2 * n_jobs", "2*n_jobs"
_CALLS_IN_FLIGHT = 10_000
_PROCESS_OPTIONS = ("initargs", "initializer", "max_nbytes", "mmap_mode", "temp_folder")


class _JoblibBackend:
    """The joblib backend "lull", which sends the calls of a `Parallel` loop to donors.

    It is a mixin because joblib's base class can be imported only if joblib is installed.
    """

    default_n_jobs = -1
    supports_retrieve_callback = True
    nesting_level: int | None

    def __init__(self, **options: Any) -> None:
        super().__init__(nesting_level=options.pop("nesting_level", None))  # type: ignore[call-arg]
        self._defaults = self._settings = options
        self._lock = threading.Lock()
        self._active_calls = 0
        self._seeds: dict[str | None, Seed | None] = {}

    def configure(self, n_jobs: int | None = 1, parallel: Any = None, **keywords: Any) -> int:
        from joblib.parallel import FallbackToBackend, ThreadingBackend, get_active_backend

        # Such calls are short or change their arguments, as when scikit-learn fits a forest.
        # `Parallel(backend="lull")` still overrides the hint.
        if keywords.get("prefer") == "threads" and get_active_backend()[0] is self:
            raise FallbackToBackend(ThreadingBackend(nesting_level=self.nesting_level))
        notice_near_misses(keywords, POOL_OPTIONS, "option")
        known = keywords.keys() & {"initializer", "initargs", *POOL_OPTIONS}
        self._settings = {**self._defaults, **{name: keywords[name] for name in known}}
        # By default joblib would keep only a few donors busy.
        spelling = getattr(parallel, "pre_dispatch", None)
        is_sklearn_default = self._settings.get("local") and spelling == _SKLEARN_PRE_DISPATCH
        if spelling == _DEFAULT_PRE_DISPATCH or is_sklearn_default:
            parallel.pre_dispatch = _CALLS_IN_FLIGHT
        self._count = count = self.effective_n_jobs(n_jobs)
        options = {k: v for k, v in {**self._defaults, **keywords}.items() if k in _PROCESS_OPTIONS}
        self._start_processes = functools.partial(_local_backend, count, parallel, options)
        self._open_workers = functools.partial(LokyWorkers, parallel=parallel, options=options)
        return count

    def effective_n_jobs(self, n_jobs: int | None) -> int:
        """Returns the number of local processes that `n_jobs` stands for, such as all cores for -1.

        Donors are not counted, because scripts split their data by this number. A negative `n_jobs`
        gives at least 2, because joblib bypasses the backend for 1.
        """
        import joblib

        if n_jobs == 0:
            raise ValueError("n_jobs == 0 in Parallel has no meaning")
        n_jobs = self.default_n_jobs if n_jobs is None else n_jobs
        return n_jobs if n_jobs > 0 else max(int(joblib.cpu_count()) + 1 + n_jobs, 2)

    def start_call(self) -> None:
        """Prepares for a `Parallel` loop. joblib calls this when the loop begins."""
        with self._lock:
            # Loops that return generators can overlap. They then share one dispatcher, because
            # joblib does not say which loop a batch belongs to.
            if self._active_calls:
                self._calls.renew()
            else:
                options = dict(self._settings)
                start = options.pop("initializer", None), options.pop("initargs", ())
                parsed, setup = Options(JOBLIB, options), WorkerSetup(*start, processes=self._count)
                dispatcher = open_dispatcher(parsed, setup, self._open_workers)
                # Like the maps of a pool, the loops of one backend get different random numbers.
                dispatcher.seed = self._seeds.setdefault(parsed.seed, dispatcher.seed)
                self._calls: LocalFallback = LocalFallback(dispatcher, self._start_processes)
            self._active_calls += 1

    def stop_call(self) -> None:
        """Ends a `Parallel` loop, and cleans up if no other loop is running.

        joblib also calls this after an error, or when the loop's generator is abandoned.
        """
        with self._lock:
            self._active_calls -= 1
            calls = None if self._active_calls else self._calls
        if calls is not None:
            calls.stop()

    def submit(self, batch: Any, callback: Callable[[Any], None]) -> Any:
        """Submits the calls of a joblib batch one by one, so that donors do not need joblib."""
        futures = [self._calls.submit(Invocation(*call)) for call in batch.items]
        countdown = iter(range(len(futures) - 1, -1, -1))

        def on_done(_: concurrent.futures.Future[Any]) -> None:
            if next(countdown) == 0:
                callback(futures)

        for future in futures:
            future.add_done_callback(on_done)
        return futures

    # Before joblib 1.5, `submit` is named `apply_async`.
    apply_async = submit

    def retrieve_result_callback(self, futures: list[concurrent.futures.Future[Any]]) -> list[Any]:
        return [future.result() for future in futures]


def _local_backend(n_jobs: int, parallel: Any, options: dict[str, Any]) -> Any:
    import joblib

    backend = joblib.parallel.LokyBackend(nesting_level=0)
    # With one process, it would refuse to start.
    backend.configure(max(min(n_jobs, joblib.cpu_count()), 2), parallel, **options)
    return backend


def register_with_joblib(joblib: Any) -> None:
    bases = _JoblibBackend, joblib.parallel.ParallelBackendBase
    joblib.register_parallel_backend("lull", type("LullBackend", bases, {}))
