"""A call on its way, and its future."""

from __future__ import annotations

import concurrent.futures
import contextlib
import dataclasses
import threading
from collections.abc import Hashable, Iterable
from typing import Any, Callable

from lull._base.interruptible import wait_interruptibly
from lull._files.workspace import Workspace
from lull._jobs.pieces import SplitItem
from lull._resume.saved_results import ResultKey
from lull._shipping.call_bundle import CallBundle, CodeVersion


class CallFuture(concurrent.futures.Future[Any]):
    """Can be cancelled until its result arrives, since its effects arrive with that."""

    def __init__(self, on_settled: Callable[[CallFuture], None]) -> None:
        super().__init__()
        self.is_sent, self._on_settled = False, on_settled
        self._claimed = threading.Lock()

    def running(self) -> bool:
        return self.is_sent and not self.done()

    def result(self, timeout: float | None = None) -> Any:
        if not self.done():
            wait_interruptibly(
                lambda seconds: concurrent.futures.wait([self], seconds).done, timeout
            )
        return super().result(0)

    def claim(self) -> bool:
        """Whether the caller may set the outcome. Otherwise it wakes `wait` and `as_completed`."""
        return self._claimed.acquire(blocking=False) and self.set_running_or_notify_cancel()

    def fail(self, error: BaseException) -> None:
        if self.claim():
            self.resolve(None, error)

    def resolve(self, value: Any, error: BaseException | None) -> None:
        """It must have been claimed."""
        try:
            if error is None:
                self.set_result(value)
            else:
                self.set_exception(error)
        finally:
            # After its callbacks, because shutdown waits for them too.
            self._on_settled(self)


def fail_all(futures: Iterable[CallFuture], error: BaseException) -> None:
    for future in futures:
        # A future lets its callbacks raise SystemExit and the like.
        with contextlib.suppress(BaseException):
            future.fail(error)


class CallThread(threading.Thread):
    """One that runs the callbacks of futures, and so must never wait for all of them."""


@dataclasses.dataclass(eq=False)
class Call:
    name: str
    function: Hashable
    """Its `function_key`."""
    future: CallFuture
    bundle: CallBundle
    item: SplitItem
    """Empty once a large one has been sent."""
    chunk_size: int | None
    on_result: Callable[[Call, str, dict[str, Any]], None]
    identity: tuple[CodeVersion, str] | None
    """With `resume=`: its code, and its arguments and occurrence."""
    key: ResultKey | None = None
    workspace: Workspace = dataclasses.field(init=False)
    """The files that it was sent with."""
    compare: Callable[[Any], Exception | None] | None = None
    """Set if this machine computes it too."""
    runs: int = 1
    sent_bytes: int = 0
