"""A call on its way, and its future."""

from __future__ import annotations

import concurrent.futures
import dataclasses
import threading
from typing import Any, Callable

from lull._calls.effects import Effects
from lull._calls.encoding import CallBundle


class CallFuture(concurrent.futures.Future[Any]):
    """Can be cancelled until its result arrives, since its effects arrive with that."""

    def __init__(self) -> None:
        super().__init__()
        self._is_sent = False
        self._claimed = threading.Lock()

    def running(self) -> bool:
        return self._is_sent and not self.done()

    def mark_sent(self) -> None:
        self._is_sent = True

    def claim(self) -> bool:
        """Whether the caller may set the outcome. Otherwise it wakes `wait` and `as_completed`."""
        return self._claimed.acquire(blocking=False) and self.set_running_or_notify_cancel()


class CallThread(threading.Thread):
    """One that runs the callbacks of futures, and so must never wait for all of them."""


@dataclasses.dataclass(eq=False)
class Call:
    name: str
    future: CallFuture
    bundle: CallBundle
    item: bytes
    chunk_size: int | None
    on_effects: Callable[[Effects, str], None]
    on_settled: Callable[[CallFuture], None]
    on_logs: Callable[[int, list[str]], None]

    def settle(
        self, value: Any = None, error: BaseException | None = None, effects: Effects | None = None
    ) -> None:
        if not self.future.claim():
            return
        try:
            if effects is not None:
                self.on_effects(effects, self.name)
        except Exception as failure:
            failure.__cause__, error = error, failure
        try:
            if error is None:
                self.future.set_result(value)
            else:
                self.future.set_exception(error)
        finally:
            # After the future's callbacks, because shutdown waits for them too.
            self.on_settled(self.future)
