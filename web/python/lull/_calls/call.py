"""A call on its way, and its future."""

from __future__ import annotations

import concurrent.futures
import dataclasses
import threading
from typing import Any, Callable

from lull._calls.effects import Effects
from lull._calls.encoding import CallBundle
from lull._files.workspace import Workspace
from lull._interruptible import wait_interruptibly


class CallFuture(concurrent.futures.Future[Any]):
    """Can be cancelled until its result arrives, since its effects arrive with that."""

    def __init__(self) -> None:
        super().__init__()
        self._is_sent = False
        self._claimed = threading.Lock()

    def running(self) -> bool:
        return self._is_sent and not self.done()

    def result(self, timeout: float | None = None) -> Any:
        if not self.done():
            wait_interruptibly(
                lambda seconds: concurrent.futures.wait([self], seconds).done, timeout
            )
        return super().result(0)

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
    on_result: Callable[[Call, Any, BaseException | None, Effects], None]
    on_settled: Callable[[CallFuture], None]
    on_logs: Callable[[int, list[str]], None]
    workspace: Workspace
    """The files that it was sent with."""
    runs: int = 1
    sent_bytes: int = 0

    def fail(self, error: BaseException) -> None:
        if self.future.claim():
            self.resolve(None, error)

    def resolve(self, value: Any, error: BaseException | None) -> None:
        """The future must have been claimed."""
        try:
            if error is None:
                self.future.set_result(value)
            else:
                self.future.set_exception(error)
        finally:
            # After the future's callbacks, because shutdown waits for them too.
            self.on_settled(self.future)
