"""Defines the exceptions and the warning that users see, and helpers that report problems."""

from __future__ import annotations

import contextlib
import contextvars
import functools
import re
import sys
import warnings
from collections.abc import Iterator
from typing import Any

from lull._base.secrets import redact

_CONTROL_CHARACTER = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")
_REFUSALS = ("FileError", "TraceError", "UnsentValueError")
UNPICKLE_REMEDY = "On your own cores or in a private network, unpickle=True accepts more types."


def in_python(message: str) -> str:
    return message.replace("redundancy: 1", "redundancy=1")


class LullError(Exception):
    """A request was refused or could not be completed. `code` identifies the cause."""

    def __init__(self, message: str, code: str = "bad-input") -> None:
        super().__init__(in_python(redact(message)) if isinstance(message, str) else message)
        self.code = code
        self.results: list[Any] | None = None
        """The results of a job that ended early, with an ItemError for each unfinished item."""


class ItemError(Exception):
    """An item of a job failed, and will not be retried.

    `results` holds all of the job's results, with an ItemError in place of each failed item.
    """

    def __new__(cls, index: int, error: dict[str, Any] | None = None) -> ItemError:
        is_refusal = cls is ItemError and error is not None and error["name"] in _REFUSALS
        return super().__new__(UnsentValueItemError if is_refusal else cls)

    def __init__(self, index: int, error: dict[str, Any] | None = None) -> None:
        if error is None:
            # pickle passes the message alone, and then sets the attributes.
            super().__init__(index)
            return
        super().__init__(f"Item {index}: {describe_failure(error)}")
        self.index, self.name = index, error["name"]
        self.input = error.get("input")
        self.results: list[Any] | None = None
        self.__cause__ = RemoteTraceback(error["stack"])

    def __reduce__(self) -> tuple[Any, ...]:
        return type(self), self.args[:1], {**vars(self), "__cause__": self.__cause__}


class UnsentValueItemError(ItemError, LullError):
    """Lull has refused an item's outcome, because the user's own run would have gone otherwise.

    For example, it used a value that could not be sent. It is also a LullError, which programs
    catch to compute by other means. Pickles of results name this class.
    """

    code = "refused"


def describe_failure(error: dict[str, Any]) -> str:
    name, message = error["name"], in_python(error["message"])
    # A TimeoutError that the code raises has a traceback.
    if name == "TimeoutError" and not error["stack"]:
        message += ' Allow more with limits={"itemMs": ...}.'
    # Stored failures have no code. A message that ends in parentheses suggests a remedy itself.
    elif name == "ResultError" and " is a" in message and not message.endswith(")."):
        message += f" Return plain values or arrays instead. {UNPICKLE_REMEDY}"
    return message if name in ("FileError", "TraceError") else f"{name}: {message}"


def cancellation() -> LullError:
    return LullError(
        "The pool was terminated or interrupted before the call finished.", "job-ended"
    )


def broken_pool(message: str) -> Exception:
    # This is imported late, because it loads multiprocessing.
    from concurrent.futures.process import BrokenProcessPool

    return BrokenProcessPool(message)


class RemoteTraceback(Exception):
    def __str__(self) -> str:
        return f'\n"""\n{self.args[0]}\n"""'


class LullWarning(UserWarning):
    """Something was left out or approximated, so results may differ from a local run."""


PACKAGE = __name__.removesuffix("._base.errors")
_thread_warnings: dict[Any, Any] = {}
_held_warnings: contextvars.ContextVar[list[str] | None] = contextvars.ContextVar(
    "held", default=None
)


def is_lull_module(name: str) -> bool:
    return f"{name}.".startswith(f"{PACKAGE}.")


def _is_internal(name: str) -> bool:
    # Lull's Executor inherits `map` from concurrent.futures, so that frame is internal too.
    return is_lull_module(name) or name == "concurrent.futures._base"


@contextlib.contextmanager
def held_warnings(held: list[str] | None) -> Iterator[Any]:
    """Appends this thread's Lull warnings to `held` instead of issuing them, within the block.

    This is for warnings that matter only once work is sent to donors. Passing None makes warnings
    appear at once again.
    """
    token = _held_warnings.set(held)
    try:
        yield held
    finally:
        _held_warnings.reset(token)


def warn(message: str) -> None:
    """Issues a LullWarning, attributed to the first caller outside this package.

    Inside `held_warnings`, the message is collected instead.
    """
    if (held := _held_warnings.get()) is not None:
        return held.append(message)
    frame, level = sys._getframe(), 1
    while frame.f_back is not None and _is_internal(frame.f_globals.get("__name__", "")):
        frame, level = frame.f_back, level + 1
    if frame.f_globals.get("__name__") == "threading":
        # In a thread that Lull started, there is no user code to attribute the warning to.
        warnings.warn_explicit(message, LullWarning, PACKAGE, 0, registry=_thread_warnings)
    else:
        warnings.warn(message, LullWarning, stacklevel=level)


def printable(text: str) -> str:
    """Replaces control characters, except tabs and newlines, with U+FFFD.

    Logs and errors come from donors, and a terminal would obey any escape sequences in them.
    """
    return _CONTROL_CHARACTER.sub("\ufffd", text)


def notify(message: str) -> None:
    """Prints a message for the user to stderr.

    Unlike a warning, it cannot be filtered out and never raises, even on a broken pipe.
    """
    with contextlib.suppress(OSError, ValueError):
        print(f"lull: {message}", file=sys.stderr, flush=True)


notify_once = functools.cache(notify)
