"""What the user is told about default integers that exceed 32 bits."""

from __future__ import annotations

import os
import sys
from types import FrameType
from typing import Any

from lull_worker.notices import is_user_frame, log_difference, log_once, note_difference
from lull_worker.numerics.wrapped_arrays import WrappedArrays

_REFUSAL = (
    "a value does not fit in an array of NumPy's default integers, which have 32 bits on donors. "
    "Create the array with dtype=np.int64, or with np.int32 if it should wrap."
)
_WIDENING = (
    "NumPy's default integer exceeded 32 bits, so the result has 64, as on other machines. "
    "If it should wrap instead, use .astype(np.int32)."
)


class OverflowReports:
    def __init__(self, wrapped: WrappedArrays) -> None:
        self._wrapped = wrapped
        self.refuses_wraps = False
        """Whether even a masked overflow fails its call, which a local worker then runs."""
        self._last_refusal: OverflowError | None = None
        self._has_noted_widening = False

    def refuse(self) -> None:
        """For a value that cannot be widened, because it is written to an existing array."""
        self._log_caught_refusal()
        self._last_refusal = OverflowError(_located(_user_frame(), _REFUSAL))
        raise self._last_refusal

    def note_wrap(self, array: Any, key: Any = ...) -> None:
        """For an array that wrapped in place, which a mask may still make right."""
        if _is_called_by_numpy():
            self.refuse()
        message = _located(_user_frame(), _REFUSAL)
        self._wrapped.add(array, key, message, _user_frame())
        # A library that holds the array could read it unnoticed.
        if self.refuses_wraps:
            note_difference(message)
        else:
            log_once(f"Lull: {message}")

    def note_operation(self, name: str, a: Any, b: Any, result: Any) -> None:
        self._wrapped.note_operation(name, a, b, result, _user_frame())

    def note_assignment(self, array: Any, key: Any, values: Any) -> None:
        self._wrapped.note_assignment(array, key, values, _user_frame())

    @property
    def awaits_mask(self) -> bool:
        return self._wrapped.message is not None

    def end_call(self) -> None:
        """Raises if the call's result may hold a wrapped value."""
        self._log_caught_refusal()
        if error := self._wrapped.take_error():
            raise OverflowError(error)

    def abandon_call(self) -> None:
        self._wrapped.clear()

    def is_refusal(self, error: BaseException) -> bool:
        return error is self._last_refusal

    def _log_caught_refusal(self) -> None:
        """The code may have taken it for an error in its own data, and carried on."""
        error, self._last_refusal = self._last_refusal, None
        if error and error.__traceback__ and is_user_frame(error.__traceback__.tb_frame):
            log_difference(f"Lull: {error}")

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
