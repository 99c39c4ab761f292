"""The interface of multiprocessing.Pool."""

from __future__ import annotations

import itertools
import math
import operator
import os
import threading
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, Callable

from lull._base.errors import LullError, warn
from lull._front_ends.pool_results import AnyFuture, AsyncResult, Callback, ResultIterator
from lull._jobs.dispatcher import Dispatcher
from lull._shipping.call_bundle import Invocation

_Function = Callable[..., Any]

_CALLS_PER_MAP_MAX = 4096


class Pool:
    """Replaces a multiprocessing.Pool. All idle donors compute, whatever `processes` says.

    shared     the files and folders that calls read
    outputs    the folders or files that calls write
    resume     a folder that saves results, so that another run computes only the missing ones

    `progress=True` shows a bar. Other options are those of `map`, such as limits.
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
        if maxtasksperchild is not None:
            if not isinstance(maxtasksperchild, int) or maxtasksperchild < 1:
                raise ValueError("maxtasksperchild must be a positive int or None")
            warn("maxtasksperchild has no effect: a call may see globals that others have changed.")
        # Scripts read these two to decide how to split their data.
        self._processes = processes or os.cpu_count() or 1
        self._pool = [None] * self._processes
        options = {"outputs": (), **options}
        self._dispatcher = Dispatcher(
            options, initializer, initargs, is_daemon=True, front_end=Pool
        )
        self._callback_lock = threading.RLock()
        self._iterators: list[ResultIterator] = []
        self._is_running, self._is_terminated = True, False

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
        self._begin_request()
        futures = [self._dispatcher.submit(Invocation(func, tuple(args), dict(kwds or {})))]
        callbacks = callback, error_callback
        return AsyncResult(futures, operator.itemgetter(0), callbacks, self._callback_lock)

    def map(self, func: _Function, iterable: Iterable[Any], chunksize: int | None = None) -> Any:
        return self.map_async(func, iterable).get()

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
        return self.starmap_async(func, iterable).get()

    def starmap_async(
        self,
        func: _Function,
        iterable: Iterable[Iterable[Any]],
        chunksize: int | None = None,
        callback: Callback | None = None,
        error_callback: Callback | None = None,
    ) -> AsyncResult:
        """Ignores `chunksize`, which was chosen for a few cores and would leave donors idle."""
        self._require_running()
        rows = [tuple(row) for row in iterable]
        self._begin_request()
        with self._dispatcher.batching():
            futures = list(
                self._submit_chunks(func, rows, math.ceil(len(rows) / _CALLS_PER_MAP_MAX))
            )
        return AsyncResult(futures, _flattened, (callback, error_callback), self._callback_lock)

    def imap(self, func: _Function, iterable: Iterable[Any], chunksize: int = 1) -> ResultIterator:
        return self._iterate(func, iterable, chunksize, is_ordered=True)

    def imap_unordered(
        self, func: _Function, iterable: Iterable[Any], chunksize: int = 1
    ) -> ResultIterator:
        return self._iterate(func, iterable, chunksize, is_ordered=False)

    def close(self) -> None:
        self._is_running = False

    def terminate(self) -> None:
        self._is_running, self._is_terminated = False, True
        self._dispatcher.close()
        self._dispatcher.cancel_all()
        for iterator in self._iterators:
            iterator.stop_waiting_for_reader()

    def join(self) -> None:
        if self._is_running:
            raise ValueError("Pool is still running")
        for iterator in () if self._is_terminated else self._iterators:
            iterator.stop_waiting_for_reader()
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
        if not self._is_running:
            raise ValueError("Pool not running")

    def _begin_request(self) -> None:
        self._require_running()
        self._dispatcher.refresh_files()

    def _iterate(
        self, function: _Function, items: Iterable[Any], size: int, is_ordered: bool
    ) -> ResultIterator:
        if size < 1:
            raise ValueError(f"Chunksize must be 1+, not {size}")
        self._begin_request()
        # Its globals are captured now, not when the thread gets to it.
        self._dispatcher.declare(function)
        iterator = ResultIterator(
            self._submit_chunks(function, self._paced(items), size), is_ordered
        )
        self._iterators = [*(other for other in self._iterators if not other.is_fed), iterator]
        return iterator

    def _paced(self, items: Iterable[Any]) -> Iterator[tuple[Any]]:
        for item in items:
            yield (item,)
            self._dispatcher.wait_for_room()

    def _submit_chunks(
        self, function: _Function, rows: Iterable[tuple[Any, ...]], size: int
    ) -> Iterator[AnyFuture]:
        rest = iter(rows)
        while chunk := tuple(itertools.islice(rest, size)):
            if self._is_terminated:
                raise LullError("The pool was terminated before its input ended.", "job-ended")
            yield self._dispatcher.submit(Invocation(function, chunk, None))


def _flattened(chunks: list[list[Any]]) -> list[Any]:
    return [value for chunk in chunks for value in chunk]
