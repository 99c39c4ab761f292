"""The interface of concurrent.futures."""

from __future__ import annotations

import concurrent.futures
import os
from collections.abc import Iterable, Iterator
from typing import Any, Callable, TypeVar

from lull._base.errors import LullError
from lull._jobs.dispatcher import Dispatcher
from lull._shipping.call_bundle import Invocation

_Value = TypeVar("_Value")


class Executor(concurrent.futures.Executor):
    """Replaces a ProcessPoolExecutor. All idle donors compute, whatever `max_workers` says.

    `initializer(*initargs)` runs once in each interpreter. `progress=True` shows a bar. Other
    options are those of `map`, such as limits, redundancy and shared.
    """

    def __init__(
        self,
        max_workers: int | None = None,
        mp_context: Any = None,
        initializer: Callable[..., Any] | None = None,
        initargs: Iterable[Any] = (),
        *,
        max_tasks_per_child: int | None = None,
        **options: Any,
    ) -> None:
        if max_workers is not None and max_workers <= 0:
            raise ValueError("max_workers must be greater than 0")
        if max_tasks_per_child is not None:
            raise LullError(
                "Donors cannot restart after a number of calls: omit max_tasks_per_child."
            )
        # Scripts read this to decide how to split their data.
        self._max_workers = max_workers or os.cpu_count() or 1
        self._dispatcher = Dispatcher(options, initializer, initargs, front_end=Executor)

    def submit(
        self, fn: Callable[..., _Value], /, *args: Any, **kwargs: Any
    ) -> concurrent.futures.Future[_Value]:
        self._dispatcher.refresh_files()
        return self._dispatcher.submit(Invocation(fn, args, kwargs))

    def map(
        self, fn: Callable[..., _Value], *iterables: Iterable[Any], **options: Any
    ) -> Iterator[_Value]:
        """`chunksize` has no effect, because donors size their parts themselves."""
        if options.get("chunksize", 1) < 1:
            raise ValueError("chunksize must be >= 1.")
        with self._dispatcher.batching():
            return super().map(fn, *iterables, **options)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        self._dispatcher.close()
        if cancel_futures:
            self._dispatcher.cancel_all()
        if not wait:
            return
        try:
            self._dispatcher.wait()
        except KeyboardInterrupt:
            self._dispatcher.cancel_all()
            raise

    def terminate_workers(self) -> None:
        """Cancels all calls without waiting. Donors have no signals, so killing is the same."""
        self.shutdown(wait=False, cancel_futures=True)

    kill_workers = terminate_workers

    def __exit__(self, kind: type[BaseException] | None, *_: Any) -> None:
        # Ctrl-C reaches the workers of a process pool too.
        self.shutdown(cancel_futures=kind is not None and issubclass(kind, KeyboardInterrupt))
