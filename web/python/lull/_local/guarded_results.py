"""Cancels a map or call if the user presses Ctrl-C while the script waits for its result.

Otherwise its calls would keep running in a pool that outlives the interrupt. The classes here are
mixed into the standard result objects after the pool has created them.
"""

from __future__ import annotations

import functools
from typing import Any

from lull._base.interruptible import wait_interruptibly
from lull._jobs.call import CallGroup, GuardedFuture

_StandardResult: Any = object


def guard_result(result: Any, group: CallGroup) -> None:
    """Makes Ctrl-C cancel the calls in `group` while the script waits for `result`.

    That may be an `AsyncResult`, the iterator of an `imap`, or a future.
    """
    standard: type = type(result)
    result._group, result.__class__ = group, _guarded_class(standard)


class _GuardedAsyncResult(_StandardResult):  # type: ignore[misc]
    """A mixin for a `Pool`'s `AsyncResult` that cancels its calls if Ctrl-C ends a wait for it."""

    def wait(self, timeout: float | None = None) -> None:
        with self._group.blocking():
            wait_interruptibly(self._event.wait, timeout)

    def get(self, timeout: float | None = None) -> Any:
        self.wait(timeout)
        if self.ready() and not self.successful():
            self._group.on_raise()
        return super().get(0)


class _GuardedIterator(_StandardResult):  # type: ignore[misc]
    """A mixin for the iterator of an `imap` that cancels its calls if Ctrl-C ends a wait for it."""

    def next(self, timeout: float | None = None) -> Any:
        def has_news(seconds: float) -> Any:
            with self._cond:
                return self._cond.wait_for(
                    lambda: self._items or self._index == self._length, seconds
                )

        if not self._items:
            with self._group.blocking():
                wait_interruptibly(has_news, timeout)
        self._group.has_just_raised = bool(self._items) and not self._items[0][0]
        return super().next(0)

    __next__ = next


@functools.cache
def _guarded_class(standard: type) -> type:
    kinds = {"get": _GuardedAsyncResult, "next": _GuardedIterator, "result": GuardedFuture}
    guard = next(kind for method, kind in kinds.items() if hasattr(standard, method))
    return type(standard.__name__, (guard, standard), {"__module__": standard.__module__})
