"""Lines that Lull adds to an item's log."""

from __future__ import annotations

import sys
from types import CodeType, FrameType

_logged_notices: set[str] = set()
_differences: list[str] = []


def log_once(notice: str) -> None:
    if notice not in _logged_notices:
        _logged_notices.add(notice)
        print(notice, file=sys.stderr)


def log_difference(notice: str) -> None:
    """For something that would have gone otherwise on the submitter's machine."""
    log_once(notice)
    note_difference(notice.removeprefix("Lull: "))


def note_difference(description: str) -> None:
    if not _differences:
        _differences.append(description)


def raise_difference(kind: type[Exception] = RuntimeError) -> None:
    """For every later call too, since the code may have cached what it got instead."""
    if _differences:
        raise kind(_differences[0])


def is_called_by_user(through: str = "") -> bool:
    """Libraries are prepared for this platform. Skips the frames of the module `through`."""
    frame = sys._getframe(2)
    while frame.f_back and frame.f_globals.get("__name__") == through:
        frame = frame.f_back
    return is_user_frame(frame)


def is_user_frame(frame: FrameType) -> bool:
    return is_user_code(frame.f_code)


def is_user_code(code: CodeType) -> bool:
    return not code.co_filename.startswith(("/lib/", "<frozen", "lull_"))
