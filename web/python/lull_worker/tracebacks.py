"""Formats an item's exception, which must never fail in turn."""

from __future__ import annotations

import contextlib
import traceback
import types


def format_traceback(error: BaseException, frames: types.TracebackType | None, limit: int) -> str:
    """Shows the last `limit` frames."""
    try:
        lines = traceback.format_exception(type(error), error, frames, -limit)
    except Exception:
        # To suggest a name, Python lists a frame's variables, and patsy's namespace refuses that.
        lines = ["Traceback (most recent call last):\n", *traceback.format_tb(frames, -limit)]
        lines.append(type(error).__name__)
        with contextlib.suppress(Exception):
            lines.append("\n".join([f": {error}", *getattr(error, "__notes__", ())]))
    return "".join(lines).rstrip()
