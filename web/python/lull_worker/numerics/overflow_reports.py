"""What the user is told about default integers that exceed 32 bits."""

from __future__ import annotations

import os
import sys
from types import FrameType
from typing import Callable, NoReturn

from lull_worker.notices import is_user_frame, log_once, note_difference

_REFUSAL = (
    "a value does not fit in an array of NumPy's default integers, which have 32 bits on donors. "
    "Create the array with dtype=np.int64, or with np.int32 if it should wrap."
)
_WIDENING = (
    "NumPy's default integer exceeded 32 bits, so the result has 64, as on other machines. "
    "If it should wrap instead, use .astype(np.int32)."
)


class OverflowReports:
    def __init__(self) -> None:
        self.discard_arrays: Callable[[], None] = lambda: None
        """Keeps later calls from reading an array that has wrapped, unless a guard does that."""
        self._last_refusal: OverflowError | None = None
        self._failure: OverflowError | None = None
        self._has_noted_widening = False

    def refuse(self) -> NoReturn:
        """Refuses a value that cannot be widened, because it is written to an existing array.

        A library may catch this error, and then use a wider type.
        """
        raise self._new_refusal()

    def refuse_wrap(self) -> NoReturn:
        """Fails the call, whoever catches the error, because an array's values are now wrong."""
        error = self._new_refusal()
        # NumPy's functions write to arrays of their own, and some are then repeated in 64 bits.
        if not _is_called_by_numpy():
            self._fail_call(error)
            self.discard_arrays()
        raise error

    def has_failed(self) -> bool:
        """Whether the running call has carried on after an overflow."""
        self._note_caught_refusal()
        return self._failure is not None

    def end_call(self) -> None:
        """Raises if the call has carried on after an overflow."""
        self._note_caught_refusal()
        error, self._failure = self._failure, None
        if error:
            raise error

    def abandon_call(self) -> None:
        self._note_caught_refusal()
        self._failure = None

    def is_refusal(self, error: BaseException) -> bool:
        return error is self._last_refusal

    def _new_refusal(self) -> OverflowError:
        self._note_caught_refusal()
        self._last_refusal = OverflowError(_located(_user_frame(), _REFUSAL))
        return self._last_refusal

    def _note_caught_refusal(self) -> None:
        """The user's code may have taken it for an error in its own data."""
        error, self._last_refusal = self._last_refusal, None
        if error and error.__traceback__ and is_user_frame(error.__traceback__.tb_frame):
            self._fail_call(error)

    def _fail_call(self, error: OverflowError) -> None:
        if self._failure is None:
            self._failure = error
            note_difference(str(error), error)

    def note_widening(self) -> None:
        """A few ways to get an int32, such as an image's pixels, look like the default."""
        if not self._has_noted_widening and (frame := user_calling_numpy()):
            self._has_noted_widening = True
            log_once(f"Lull: {_located(frame, _WIDENING)}")


def user_calling_numpy() -> FrameType | None:
    """None if another library has called NumPy."""
    frame = sys._getframe()
    while frame.f_back and _package_of(frame) in ("numpy", "lull_worker"):
        frame = frame.f_back
    return frame if is_user_frame(frame) else None


def _is_called_by_numpy() -> bool:
    frame = sys._getframe()
    while frame.f_back and _package_of(frame) == "lull_worker":
        frame = frame.f_back
    return _package_of(frame) == "numpy"


def _user_frame() -> FrameType | None:
    frame: FrameType | None = sys._getframe()
    while frame is not None and not is_user_frame(frame):
        frame = frame.f_back
    return frame


def _package_of(frame: FrameType) -> str:
    return str(frame.f_globals.get("__name__")).partition(".")[0]


def _located(frame: FrameType | None, message: str) -> str:
    if frame is None:
        return message
    return f"{os.path.basename(frame.f_code.co_filename)}, line {frame.f_lineno}: {message}"
