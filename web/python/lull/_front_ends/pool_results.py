"""Defines the objects that `Pool.apply_async`, `Pool.imap` and similar methods return."""

from __future__ import annotations

import collections
import concurrent.futures
import threading
from collections.abc import Iterator, Sequence
from typing import Any, Callable

from lull._base.errors import cancellation
from lull._base.interruptible import InterruptSafeCondition, wait_interruptibly
from lull._jobs.call import CallGroup, CallThread

AnyFuture = concurrent.futures.Future[Any]
Callback = Callable[[Any], Any]

_CALLS_AHEAD_MAX = 4096


def _timeout_error() -> Exception:
    # Imported late, because most programs never need it.
    import multiprocessing

    return multiprocessing.TimeoutError()


def _error_of(future: AnyFuture) -> BaseException | None:
    return cancellation() if future.cancelled() else future.exception()


class AsyncResult:
    """The result of `Pool.apply_async` or `map_async`, which is ready once all `futures` are done.

    `lock` keeps the callbacks of one pool from running at the same time.
    """

    def __init__(
        self,
        calls: CallGroup,
        futures: Sequence[AnyFuture],
        combine: Callable[[list[Any]], Any],
        callbacks: tuple[Callback | None, Callback | None],
        lock: threading.RLock,
    ) -> None:
        self._futures, self._combine, self._callbacks = futures, combine, callbacks
        self._calls, self._lock = calls, lock
        self._left = len(futures)
        self._value: Any = []
        self._error: BaseException | None = None
        self._ready = threading.Event()
        if not futures:
            self._ready.set()
        for future in futures:
            future.add_done_callback(self._on_done)

    def ready(self) -> bool:
        return self._ready.is_set()

    def successful(self) -> bool:
        if not self.ready():
            raise ValueError(f"{self!r} not ready")
        return self._error is None

    def wait(self, timeout: float | None = None) -> None:
        with self._calls.blocking():
            wait_interruptibly(self._ready.wait, timeout)

    def get(self, timeout: float | None = None) -> Any:
        self.wait(timeout)
        if not self.ready():
            raise _timeout_error()
        if self._error is not None:
            self._calls.on_raise()
            raise self._error
        return self._value

    def _on_done(self, _: AnyFuture) -> None:
        with self._lock:
            self._left -= 1
            if self._left == 0:
                try:
                    self._finish()
                finally:
                    self._ready.set()

    def _finish(self) -> None:
        futures, self._futures = self._futures, ()
        on_success, on_error = self._callbacks
        self._error = next((e for f in futures if (e := _error_of(f)) is not None), None)
        if self._error is None:
            self._value = self._combine([future.result() for future in futures])
            if on_success is not None:
                on_success(self._value)
        elif on_error is not None and not any(future.cancelled() for future in futures):
            on_error(self._error)


class ResultIterator:
    """The iterator that `Pool.imap` and `imap_unordered` return.

    Each of `futures` gives the list of results for one chunk. A separate thread reads `futures`,
    because the user's input iterable may block until an earlier result has been consumed.
    """

    def __init__(self, calls: CallGroup, futures: Iterator[AnyFuture], is_ordered: bool) -> None:
        self._calls, self._is_ordered = calls, is_ordered
        self._changed = InterruptSafeCondition()
        self._futures: collections.deque[AnyFuture] = collections.deque()
        self._values: collections.deque[Any] = collections.deque()
        self._unread = 0
        self._is_bounded = True
        self.is_fed = False
        CallThread(target=self._feed, args=(futures,), name="lull-input", daemon=True).start()

    def __iter__(self) -> ResultIterator:
        return self

    def next(self, timeout: float | None = None) -> Any:
        with self._calls.blocking(), self._changed:
            self._calls.has_just_raised = False
            while not self._values:
                if not self._wait_for(self._has_news, timeout):
                    raise _timeout_error()
                if not self._futures:
                    raise StopIteration
                future = self._futures.popleft()
                self._unread -= 1
                self._changed.notify_all()
                if (error := _error_of(future)) is not None:
                    self._calls.has_just_raised = True
                    raise error
                self._values.extend(future.result())
            return self._values.popleft()

    __next__ = next

    def stop_waiting_for_reader(self) -> None:
        with self._changed:
            self._is_bounded = False
            self._changed.notify_all()

    def wait_until_fed(self) -> None:
        with self._calls.blocking(), self._changed:
            self._wait_for(lambda: self.is_fed)

    def _wait_for(self, is_met: Callable[[], bool], timeout: float | None = None) -> bool:
        return wait_interruptibly(lambda seconds: self._changed.wait_for(is_met, seconds), timeout)

    def _has_news(self) -> bool:
        return self._futures[0].done() if self._futures else self.is_fed and not self._unread

    def _feed(self, futures: Iterator[AnyFuture]) -> None:
        try:
            for future in futures:
                self._add(future)
        except BaseException as error:
            failed: AnyFuture = concurrent.futures.Future()
            failed.set_exception(error)
            self._add(failed)
        with self._changed:
            self.is_fed = True
            self._changed.notify_all()

    def _add(self, future: AnyFuture) -> None:
        with self._changed:
            self._unread += 1
            if self._is_ordered:
                self._futures.append(future)
            future.add_done_callback(self._on_done)
            if self._unread >= _CALLS_AHEAD_MAX:
                # Waiting for half of them keeps batches large.
                self._changed.wait_for(
                    lambda: self._unread <= _CALLS_AHEAD_MAX // 2 or not self._is_bounded
                )

    def _on_done(self, future: AnyFuture) -> None:
        with self._changed:
            if not self._is_ordered:
                self._futures.append(future)
            self._changed.notify_all()
