"""Implements `lull.Pool`, which has the interface of `multiprocessing.Pool`."""

from __future__ import annotations

import math
import operator
import os
import threading
from collections.abc import Hashable, Iterable, Iterator, Mapping
from typing import Any, Callable

from lull._base.errors import LullError
from lull._checking.sample_check import function_key
from lull._front_ends.local_pool import CALLS_PER_MAP_MAX, local_pool_class
from lull._front_ends.mixing import become
from lull._front_ends.pool_results import AsyncResult, Callback, ResultIterator
from lull._jobs.call import CallGroup
from lull._jobs.call_encoder import WorkerSetup
from lull._jobs.dispatcher import Dispatcher
from lull._jobs.donor_request import DonorRequest
from lull._options.front_ends import POOL
from lull._options.options import Options
from lull._shipping.call_bundle import Invocation

_Function = Callable[..., Any]


class Pool:
    """Replaces a multiprocessing.Pool. Donors compute, whatever `processes` says.

    local      True makes it a standard pool of `processes`, which asks donors where that pays
    shared     the files and folders that calls read
    outputs    the folders or files that calls write
    resume     a folder that saves results, so that another run computes only the missing ones
    seed       makes all random numbers repeatable
    streams    False keeps the program's random generators, as a standard pool does

    `progress=True` shows a bar. The manual has the other options, such as limits and redundancy.
    """

    def __init__(
        self,
        processes: int | None = None,
        initializer: _Function | None = None,
        initargs: Iterable[Any] = (),
        maxtasksperchild: int | None = None,
        context: Any = None,
        **options: Any,
    ) -> None:
        if processes is not None and processes < 1:
            raise ValueError("Number of processes must be at least 1")
        if maxtasksperchild is not None and (
            not isinstance(maxtasksperchild, int) or maxtasksperchild < 1
        ):
            raise ValueError("maxtasksperchild must be a positive int or None")
        if (parsed := Options(POOL, options, Pool)).is_local:
            local = local_pool_class("multiprocessing", Pool)
            become(self, local, parsed, processes, initializer, initargs, maxtasksperchild, context)
            return
        # pathos reads these two to decide whether it can keep a pool.
        self._maxtasksperchild, self._state = maxtasksperchild, "RUN"
        # Scripts read these two to decide how to split their data.
        self._processes = processes or os.cpu_count() or 1
        self._pool = [None] * self._processes
        setup = WorkerSetup(initializer, initargs, maxtasksperchild)
        self._dispatcher = Dispatcher(parsed, setup)
        self._dispatcher.inherit()
        self._callback_lock = threading.RLock()
        self._iterators: list[ResultIterator] = []
        self._latest: tuple[Hashable, CallGroup] | None = None

    def apply(
        self, func: _Function, args: Iterable[Any] = (), kwds: Mapping[str, Any] | None = None
    ) -> Any:
        return self.apply_async(func, args, kwds).get()

    def apply_async(
        self,
        func: _Function,
        args: Iterable[Any] = (),
        kwds: Mapping[str, Any] | None = None,
        callback: Callback | None = None,
        error_callback: Callback | None = None,
    ) -> AsyncResult:
        request = self._request()
        futures = [request.submit(Invocation(func, tuple(args), dict(kwds or {})))]
        callbacks = callback, error_callback
        return AsyncResult(
            request.calls, futures, operator.itemgetter(0), callbacks, self._callback_lock
        )

    def map(self, func: _Function, iterable: Iterable[Any], chunksize: int | None = None) -> Any:
        return self.map_async(func, iterable, chunksize).get()

    def map_async(
        self,
        func: _Function,
        iterable: Iterable[Any],
        chunksize: int | None = None,
        callback: Callback | None = None,
        error_callback: Callback | None = None,
    ) -> AsyncResult:
        return self.starmap_async(func, zip(iterable), chunksize, callback, error_callback)

    def starmap(
        self, func: _Function, iterable: Iterable[Iterable[Any]], chunksize: int | None = None
    ) -> Any:
        return self.starmap_async(func, iterable, chunksize).get()

    def starmap_async(
        self,
        func: _Function,
        iterable: Iterable[Iterable[Any]],
        chunksize: int | None = None,
        callback: Callback | None = None,
        error_callback: Callback | None = None,
    ) -> AsyncResult:
        self._require_running()
        rows = [tuple(row) for row in iterable]
        # `chunksize` was chosen for a few cores, and would leave donors idle.
        size = math.ceil(len(rows) / CALLS_PER_MAP_MAX) or 1
        if self._maxtasksperchild is not None:
            size = min(size, chunksize or size)
        request = self._request(range(0, len(rows), size))
        if request.copies_generator(func):
            # The random numbers then depend on the chunks, so the standard chunk size is used.
            size = chunksize or math.ceil(len(rows) / (4 * self._processes)) or 1
        with request.mapping():
            futures = list(request.submit_chunks(func, self._guarded(rows), size))
        return AsyncResult(
            request.calls, futures, _flattened, (callback, error_callback), self._callback_lock
        )

    def imap(self, func: _Function, iterable: Iterable[Any], chunksize: int = 1) -> ResultIterator:
        return self._iterate(func, iterable, chunksize, is_ordered=True)

    def imap_unordered(
        self, func: _Function, iterable: Iterable[Any], chunksize: int = 1
    ) -> ResultIterator:
        return self._iterate(func, iterable, chunksize, is_ordered=False)

    def close(self) -> None:
        if self._state == "RUN":
            self._state = "CLOSE"

    def terminate(self) -> None:
        self._state = "TERMINATE"
        self._dispatcher.close()
        self._dispatcher.cancel_all()
        for iterator in self._iterators:
            iterator.stop_waiting_for_reader()

    def join(self) -> None:
        if self._state == "RUN":
            raise ValueError("Pool is still running")
        for iterator in () if self._state == "TERMINATE" else self._iterators:
            iterator.stop_waiting_for_reader()
            with self._dispatcher.blocking():
                iterator.wait_until_fed()
        self._dispatcher.close()
        self._dispatcher.wait()

    def __enter__(self) -> Pool:
        self._require_running()
        return self

    def __exit__(self, *_: Any) -> None:
        self.terminate()
        self.join()

    def __reduce__(self) -> Any:
        raise NotImplementedError("pool objects cannot be passed between processes or pickled")

    def _require_running(self) -> None:
        if self._state != "RUN":
            raise ValueError("Pool not running")

    def _request(self, *inputs: Iterable[Any]) -> DonorRequest:
        self._require_running()
        return DonorRequest(self._dispatcher, *inputs)

    def _iterate(
        self, function: _Function, items: Iterable[Any], size: int, is_ordered: bool
    ) -> ResultIterator:
        if size < 1:
            raise ValueError(f"Chunksize must be 1+, not {size}")
        if self._latest and self._latest[0] == function_key(function):
            self._latest[1].yield_to_retry()
        request = self._request(items)
        # The function's variables are captured now, not when the input thread gets to it.
        request.declare(function, is_only=True)
        futures = request.submit_chunks(function, self._paced(items), size)
        iterator = ResultIterator(request.calls, futures, is_ordered)
        self._iterators = [*(other for other in self._iterators if not other.is_fed), iterator]
        self._latest = function_key(function), request.calls
        return iterator

    def _paced(self, items: Iterable[Any]) -> Iterator[tuple[Any]]:
        for item in self._guarded(items):
            yield (item,)
            self._dispatcher.wait_for_room()

    def _guarded(self, items: Iterable[Any]) -> Iterator[Any]:
        for item in items:
            if self._state == "TERMINATE":
                raise LullError("The pool was terminated before its input ended.", "job-ended")
            yield item


def _flattened(chunks: list[list[Any]]) -> list[Any]:
    return [value for chunk in chunks for value in chunk]
