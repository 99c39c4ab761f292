"""Moves a joblib `Parallel` loop to local processes if donors cannot safely return its results.

A call that is run again locally does not take effect twice, because a donor's printed text and
output files are applied only if its result is accepted.
"""

from __future__ import annotations

import concurrent.futures
import functools
import threading
from typing import Any, Callable

from lull._base.errors import ItemError, LullError, notify_once
from lull._front_ends.local_dispatcher import LocalDispatcher, open_request
from lull._jobs.dispatcher import Dispatcher
from lull._shipping.call_bundle import Invocation


class LocalFallback:
    """Sends joblib's calls to donors, and switches to local processes if a result is refused.

    A result is refused if its type cannot safely be accepted from a donor. `start_processes()`
    returns joblib's own process backend, already configured.
    """

    def __init__(
        self, dispatcher: Dispatcher | LocalDispatcher, start_processes: Callable[[], Any]
    ) -> None:
        self.dispatcher, self._start_processes = dispatcher, start_processes
        self._is_local = self._is_stopped = False
        # This lock guards the local processes.
        self._lock = threading.Lock()
        self._processes: Any = None
        self._running: set[concurrent.futures.Future[Any]] = set()
        self.renew()

    def renew(self) -> None:
        """Begins a new `Parallel` loop, whose calls see the current values of global variables."""
        self.dispatcher.renew()
        self._request = open_request(self.dispatcher)

    def submit(self, call: Invocation) -> concurrent.futures.Future[Any]:
        outcome: concurrent.futures.Future[Any] = concurrent.futures.Future()
        if self._is_local:
            self._run_locally(call, outcome)
        else:
            on_done = functools.partial(self._on_remote_done, call, outcome)
            self._request.submit(call).add_done_callback(on_done)
        return outcome

    def stop(self) -> None:
        with self._lock:
            self._is_stopped = True
        self.dispatcher.end()
        if self._processes is not None:
            if self._running:
                self._processes.abort_everything(ensure_ready=False)
            self._processes.terminate()

    def _on_remote_done(self, call: Invocation, outcome: Any, future: Any) -> None:
        if future.cancelled():
            if self._is_local:
                self._run_locally(call, outcome)
        elif _is_refused_result(error := future.exception()):
            self._go_local(str(error))
            self._run_locally(call, outcome)
        else:
            _copy_outcome(outcome, future)

    def _go_local(self, reason: str) -> None:
        if not self._is_local:
            self._is_local = True
            notify_once(f"this Parallel runs on your own machine. {reason}")
            assert isinstance(self.dispatcher, Dispatcher)
            self.dispatcher.cancel_all()

    def _run_locally(self, call: Invocation, outcome: Any) -> None:
        from joblib.parallel import BatchedCalls

        try:
            with self._lock:
                if self._is_stopped:
                    return
                backend = self._processes = self._processes or self._start_processes()
                # Before joblib 1.5, `submit` is named `apply_async`.
                submit = getattr(backend, "submit", None) or backend.apply_async
                future = submit(BatchedCalls([tuple(call)], backend.get_nested_backend()))
                self._running.add(future)
        except Exception as error:
            outcome.set_exception(error)
        else:
            future.add_done_callback(self._running.discard)
            future.add_done_callback(lambda done: _copy_outcome(outcome, done, is_batch=True))


def _copy_outcome(outcome: Any, done: Any, is_batch: bool = False) -> None:
    if done.cancelled():
        outcome.set_exception(concurrent.futures.CancelledError())
    elif (error := done.exception()) is not None:
        outcome.set_exception(error)
    else:
        outcome.set_result(done.result()[0] if is_batch else done.result())


def _is_refused_result(error: BaseException | None) -> bool:
    """Whether a call failed only because its result cannot safely be sent back from a donor."""
    # Either the client refused the result, or the donor could not serialize it. An exception that
    # the call itself raised differs in having a `__cause__`.
    if type(error) is LullError:
        return error.__cause__ is None and error.code == "unreadable"
    return type(error) is ItemError and vars(error).get("name") == "ResultError"
