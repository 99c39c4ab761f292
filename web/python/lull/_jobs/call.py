"""Defines the objects that track a call sent to donors: the call, its future and its group."""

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
    """The calls of one `map` or `submit`, which are abandoned together on Ctrl-C or an error."""

    def __init__(self, abandon: Callable[[list[CallIdentity]], None]) -> None:
        self._abandon = abandon
        self.unfinished = unfinished = set[Any]()
        self.identities: list[CallIdentity] = []
        self.is_interrupted = False
        self.has_just_raised = False
        """Whether the last result that the script took from this map's iterator was an error."""
        self.cancel: Callable[[], None] = lambda: cancel_futures(list(unfinished))

    @contextlib.contextmanager
    def blocking(self) -> Iterator[None]:
        """Cancels the group's calls if Ctrl-C interrupts the `with` block.

        In a notebook the pool outlives the interrupt, so the calls would otherwise keep running.
        """
        try:
            yield
        except KeyboardInterrupt:
            self.interrupt()
            raise

    def interrupt(self) -> None:
        self.is_interrupted = True
        self.cancel()
        self._abandon(self.identities)

    def yield_to_retry(self) -> None:
        """With `resume=`, cancels this `imap`'s remaining calls if its last `next()` raised.

        The pool calls this when the script maps the same function again, which is then a retry.
        """
        if self.has_just_raised and self.identities:
            self.interrupt()

    def on_raise(self) -> None:
        """Tells `resume=` that one call of this map has raised, so the script may repeat the map.

        The repeated calls then reuse saved results, instead of counting as additional calls. This
        cancels nothing, and has no effect without `resume=`.
        """
        if len(self.identities) > 1:
            self._abandon(self.identities)


class GuardedFuture(concurrent.futures.Future[Any]):
    """A future that cancels its group's calls if Ctrl-C ends a wait for it."""

    _group: CallGroup

    def exception(self, timeout: float | None = None) -> BaseException | None:
        def has_ended(seconds: float) -> bool:
            with contextlib.suppress(concurrent.futures.TimeoutError):
                concurrent.futures.Future.exception(self, seconds)
            return self.done()

        if not self.done():
            with self._group.blocking():
                wait_interruptibly(has_ended, timeout)
        return super().exception(0)

    def result(self, timeout: float | None = None) -> Any:
        if self.exception(timeout) is not None:
            self._group.on_raise()
        return super().result(0)


class CallFuture(GuardedFuture):
    """The future of a call that goes to donors.

    It can be cancelled until its result arrives, because only then are its files and printed text
    written on this machine.
    """

    changed_arguments: Sequence[int] = ()
    """See `Effects`."""

    def __init__(self, group: CallGroup, on_settled: Callable[[CallFuture], None]) -> None:
        super().__init__()
        self.is_sent, self._on_settled = False, on_settled
        self._group, self._claimed = group, threading.Lock()
        group.unfinished.add(self)
        self.add_done_callback(group.unfinished.discard)

    def running(self) -> bool:
        return self.is_sent and not self.done()

    def claim(self) -> bool:
        """Takes the sole right to set this future's outcome, and returns whether that succeeded.

        If the future was cancelled, this wakes `wait` and `as_completed` instead.
        """
        return self._claimed.acquire(blocking=False) and self.set_running_or_notify_cancel()

    def fail(self, error: BaseException) -> None:
        if self.claim():
            self.resolve(None, error)

    def resolve(self, value: object, error: BaseException | None) -> None:
        """Sets the future's result or error. `claim` must have returned True beforehand."""
        try:
            if error is None:
                self.set_result(value)
            else:
                self.set_exception(error)
        finally:
            # The future is settled only after its callbacks, because shutdown waits for them too.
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
    """A thread that runs the callbacks of futures.

    It must never wait for all of a pool's calls to finish, since it would be waiting for itself.
    """


class JobCall:
    """A call that is added to a running job. Its `future` fails if the job ends early."""

    future: CallFuture
    item: SplitItem
    """The call as encoded for donors. If it is large, its data is freed once it has been sent."""
    on_result: Callable[[Any, str, dict[str, Any]], None]
    sent_bytes = 0


class Call(Expected, JobCall):
    """A pool's call, or chunk of calls, that has been encoded for donors."""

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
