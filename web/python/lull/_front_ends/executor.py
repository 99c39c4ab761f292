"""Implements `lull.Executor`, which has the interface of `concurrent.futures`."""

from __future__ import annotations

import concurrent.futures
import operator
import os
import threading
from collections.abc import Iterable, Iterator
from typing import Any, Callable, TypeVar

from lull._front_ends.local_executor import local_executor_class
from lull._front_ends.mixing import become
from lull._jobs.call_encoder import WorkerSetup
from lull._jobs.dispatcher import Dispatcher
from lull._jobs.donor_request import DonorRequest
from lull._options.front_ends import EXECUTOR
from lull._options.options import Options
from lull._shipping.call_bundle import Invocation

_Value = TypeVar("_Value")


class Executor(concurrent.futures.Executor):
    """Replaces a `ProcessPoolExecutor`. All idle donors compute, regardless of `max_workers`.

    `initializer(*initargs)` runs once in each interpreter. `progress=True` shows a progress bar.
    The other options are those of `Pool`.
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
        if max_tasks_per_child is not None and operator.index(max_tasks_per_child) < 1:
            raise ValueError("max_tasks_per_child must be >= 1")
        if (parsed := Options(EXECUTOR, options, Executor)).is_local:
            arguments = max_workers, mp_context, initializer, initargs
            local = local_executor_class(Executor)
            become(self, local, parsed, *arguments, max_tasks_per_child=max_tasks_per_child)
            return
        # Scripts read this to decide how to split their data.
        self._max_workers = max_workers or os.cpu_count() or 1
        setup = WorkerSetup(initializer, initargs, max_tasks_per_child)
        self._dispatcher = Dispatcher(parsed, setup)
        # This holds each thread's current map, because the inherited `map` calls `submit`.
        self._maps: dict[int, DonorRequest] = {}

    def submit(
        self, fn: Callable[..., _Value], /, *args: Any, **kwargs: Any
    ) -> concurrent.futures.Future[_Value]:
        request = self._maps.get(threading.get_ident()) or DonorRequest(self._dispatcher)
        return request.submit(Invocation(fn, args, kwargs))

    def map(
        self, fn: Callable[..., _Value], *iterables: Iterable[Any], **options: Any
    ) -> Iterator[_Value]:
        """Calls `fn` on the items of `iterables`, and returns an iterator over the results.

        `chunksize` has an effect only with `local=True`, because donors choose for themselves how
        many calls to take at once.
        """
        if options.get("chunksize", 1) < 1:
            raise ValueError("chunksize must be >= 1.")
        request = self._maps[threading.get_ident()] = DonorRequest(self._dispatcher, *iterables)
        try:
            with request.mapping():
                return super().map(fn, *iterables, **options)
        finally:
            self._maps.pop(threading.get_ident(), None)

    def shutdown(self, wait: bool = True, *, cancel_futures: bool = False) -> None:
        self._dispatcher.close()
        if cancel_futures:
            self._dispatcher.cancel_all()
        if wait:
            self._dispatcher.wait()

    def terminate_workers(self) -> None:
        """Shuts the executor down, and cancels all calls without waiting for them.

        `kill_workers` does the same, because donors cannot be sent signals.
        """
        self.shutdown(wait=False, cancel_futures=True)

    kill_workers = terminate_workers

    def __exit__(self, kind: type[BaseException] | None, *_: Any) -> None:
        # Ctrl-C reaches the workers of a process pool too.
        self.shutdown(cancel_futures=kind is not None and issubclass(kind, KeyboardInterrupt))
        if kind is not None:
            self._dispatcher.leave()
