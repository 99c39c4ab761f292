"""A call on its way, and its future."""

from __future__ import annotations

import concurrent.futures
import contextlib
import threading
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Callable

from lull._base.interruptible import wait_interruptibly
from lull._checking.sample_check import function_key
from lull._jobs.pieces import SplitItem
from lull._receiving.outcomes import OutcomeDecoder
from lull._receiving.receiver import Expected
from lull._resume.identity import CallIdentity
from lull._shipping.call_bundle import CallBundle, Invocation


class CallGroup:
    """The calls of one request, which the script gives up together."""

    def __init__(self, abandon: Callable[[list[CallIdentity]], None]) -> None:
        self._abandon = abandon
        self.unfinished = unfinished = set[Any]()
        self.identities: list[CallIdentity] = []
        self.is_interrupted = False
        self.has_just_raised = False
        """Whether the last result that the script took from its iterator was an error."""
        self.cancel: Callable[[], None] = lambda: cancel_futures(list(unfinished))

    @contextlib.contextmanager
    def blocking(self) -> Iterator[None]:
        """Ctrl-C cancels the calls, since the pool may live on, as in a notebook."""
        try:
            yield
        except KeyboardInterrupt:
            self.interrupt()
            raise

    def interrupt(self) -> None:
        self.is_interrupted = True
        self.cancel()
        self._abandon(self.identities)

    def on_raise(self) -> None:
        """One call's error costs the script the results of the others."""
        if len(self.identities) > 1:
            self._abandon(self.identities)


class CallFuture(concurrent.futures.Future[Any]):
    """Can be cancelled until its result arrives, since its effects arrive with that."""

    def __init__(self, group: CallGroup, on_settled: Callable[[CallFuture], None]) -> None:
        super().__init__()
        self.is_sent, self._on_settled = False, on_settled
        self._group, self._claimed = group, threading.Lock()
        group.unfinished.add(self)
        self.add_done_callback(group.unfinished.discard)

    def running(self) -> bool:
        return self.is_sent and not self.done()

    def exception(self, timeout: float | None = None) -> BaseException | None:
        if not self.done():
            with self._group.blocking():
                wait_interruptibly(lambda s: concurrent.futures.wait([self], s).done, timeout)
        return super().exception(0)

    def result(self, timeout: float | None = None) -> Any:
        if self.exception(timeout) is not None:
            self._group.on_raise()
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


def cancel_futures(futures: list[CallFuture]) -> None:
    for future in futures:
        future.cancel()


def fail_all(futures: Iterable[CallFuture], error: BaseException) -> None:
    for future in futures:
        # A future lets its callbacks raise SystemExit and the like.
        with contextlib.suppress(BaseException):
            future.fail(error)


class CallThread(threading.Thread):
    """One that runs the callbacks of futures, and so must never wait for all of them."""


class JobCall:
    """What an open job needs of a call. If the job ends early, `future` gets the error."""

    future: CallFuture
    item: SplitItem
    """It is empty once a large one has been sent."""
    on_result: Callable[[Any, str, dict[str, Any]], None]
    sent_bytes = 0


class Call(Expected, JobCall):
    on_draws: Callable[[Sequence[str]], None] | None = None

    def __init__(
        self,
        invocation: Invocation,
        future: CallFuture,
        bundle: CallBundle,
        item: SplitItem,
        decoder: OutcomeDecoder,
    ) -> None:
        super().__init__(
            invocation.name, decoder, len(invocation.args) if invocation.kwargs is None else None
        )
        self.function, self.future, self.bundle = function_key(invocation.function), future, bundle
        self.item, self.runs = item, 1
