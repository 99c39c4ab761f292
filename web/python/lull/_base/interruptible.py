"""Provides blocking waits that Ctrl-C can interrupt.

On Windows, Ctrl-C does not interrupt a wait for a lock or a socket (python/cpython#85609).
"""

from __future__ import annotations

import http.client
import math
import operator
import select
import socket
import sys
import threading
import time
from typing import Any, Callable

_SIGNAL_CHECK_SECONDS = 0.2


def wait_interruptibly(wait: Callable[[float], object], timeout: float | None = None) -> bool:
    """Calls `wait(seconds)` until it succeeds or `timeout` passes, and returns whether it did.

    Each wait is short, so that Python can run its signal handlers in between.
    """
    deadline = math.inf if timeout is None else time.monotonic() + timeout
    while not wait(max(0, min(_SIGNAL_CHECK_SECONDS, deadline - time.monotonic()))):
        if time.monotonic() >= deadline:
            return False
    return True


class InterruptSafeCondition(threading.Condition):
    """A Condition whose `with` statement cannot leave the lock held after Ctrl-C.

    It calls the lock's methods directly, because the standard Python wrappers around them can be
    interrupted while the lock is held.
    """

    __enter__: Any = property(operator.attrgetter("_lock.__enter__"))
    __exit__: Any = property(operator.attrgetter("_lock.__exit__"))


class _InterruptibleSocket(socket.socket):
    def recv_into(self, buffer: Any, nbytes: int = 0, flags: int = 0) -> int:
        wait_interruptibly(lambda seconds: select.select([self], [], [], seconds)[0])
        return super().recv_into(buffer, nbytes, flags)


class InterruptibleConnection(http.client.HTTPConnection):
    """An HTTP connection that lets Ctrl-C interrupt the wait for a response.

    If it has a timeout, it behaves like a plain HTTPConnection.
    """

    def connect(self) -> None:
        super().connect()
        if self.timeout is None:
            self.sock = _InterruptibleSocket(fileno=self.sock.detach())
            self.sock.settimeout(None)


def is_interrupted() -> bool:
    return isinstance(sys.exc_info()[1], KeyboardInterrupt) or is_exiting_after_interrupt()


def is_exiting_after_interrupt() -> bool:
    is_interrupted = isinstance(getattr(sys, "last_value", None), KeyboardInterrupt)
    return is_interrupted and not threading.main_thread().is_alive()
