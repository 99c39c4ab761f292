"""Detects the threads, timers, and signal or exit handlers that a call leaves behind.

It also detects log records that go somewhere other than the console or a file.
"""

from __future__ import annotations

import atexit
import contextlib
import logging
import signal
import sys
import threading
from collections.abc import Iterator, Set
from typing import Any, Callable

from lull._traces.ownership import is_importing_library, loaded_namespace

NoteTrace = Callable[[str], None]
"""A callback that receives a description of a call's side effect, such as "started a program"."""


@contextlib.contextmanager
def replacing_attribute(owner: object, name: str, value: object) -> Iterator[None]:
    missing = object()
    former = vars(owner).get(name, missing)
    setattr(owner, name, value)
    try:
        yield
    finally:
        # The call may have replaced the attribute too.
        if vars(owner).get(name) is value:
            delattr(owner, name) if former is missing else setattr(owner, name, former)


@contextlib.contextmanager
def watching_registrations(note: NoteTrace) -> Iterator[None]:
    register, count_callbacks = atexit.register, atexit._ncallbacks
    callbacks, before = count_callbacks(), _registrations()

    def register_counting(*args: Any, **kwargs: Any) -> Any:
        nonlocal callbacks
        caller = sys._getframe(1)
        # The first use of `weakref.finalize`, as in a temporary folder, registers its clean-up.
        callbacks += caller.f_globals.get("__name__") == "weakref" or is_importing_library(caller)
        return register(*args, **kwargs)

    with replacing_attribute(atexit, "register", register_counting):
        yield
    if count_callbacks() > callbacks:
        note("registered a function with atexit")
    for phrase, entries in _registrations().items():
        if not entries <= before[phrase]:
            note(phrase)


@contextlib.contextmanager
def watching_log_records(note: NoteTrace) -> Iterator[None]:
    handle = logging.Handler.handle

    def handle_noting(handler: logging.Handler, record: logging.LogRecord) -> Any:
        consoles = sys.stdout, sys.stderr, sys.__stdout__, sys.__stderr__
        is_printed = isinstance(handler, logging.StreamHandler) and handler.stream in consoles
        # A log file counts like any other file.
        if not is_printed and not isinstance(handler, logging.FileHandler):
            note(f"wrote a log record to a {type(handler).__name__}")
        return handle(handler, record)

    with replacing_attribute(logging.Handler, "handle", handle_noting):
        yield


def _registrations() -> dict[str, Set[object]]:
    finalizers = list(loaded_namespace("multiprocessing.util").get("_finalizer_registry", ()))
    has_timer = hasattr(signal, "getitimer") and any(signal.getitimer(signal.ITIMER_REAL))
    handlers = {(number, id(signal.getsignal(number))) for number in signal.valid_signals()}
    # tqdm keeps a thread that only refreshes its bars.
    threads = {one for one in threading.enumerate() if type(one).__name__ != "TMonitor"}
    return {
        # Only a finalizer with a priority runs at exit.
        "registered a finalizer": {key for key in finalizers if key[0] is not None},
        "left a thread running": threads,
        "set a signal handler": handlers,
        "left a timer running": {signal.SIGALRM} if has_timer else set(),
        "replaced sys.stdout or sys.stderr": {("out", id(sys.stdout)), ("err", id(sys.stderr))},
    }
