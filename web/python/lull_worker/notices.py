"""Collects the ways in which a call has gone otherwise here than on the submitter's machine."""

from __future__ import annotations

import sys
from types import CodeType, FrameType


class Differences:
    """Belongs to the interpreter, because the hooks that report to it do."""

    def __init__(self) -> None:
        self.are_refused = False
        """Whether the job has a guard. Otherwise no Python is there to compare with."""
        self.is_former_job = False
        """Whether the job is from Lull 0.6.0 or earlier, and so began with 32-bit limits."""
        self.found: list[tuple[str, BaseException | None]] = []
        """Each has a sentence for the user, and the exception that revealed it, if any."""
        self.variables: set[str] = set()
        """The environment variables that the user's code has read. The client checks those."""


_DIFFERENCES_MAX = 10
differences = Differences()
_logged_notices: set[str] = set()


def log_once(notice: str) -> None:
    if notice not in _logged_notices:
        _logged_notices.add(notice)
        print(notice, file=sys.stderr)


def for_submitter(with_client: str, on_page: str) -> str:
    """Only a job with a guard comes from Python or the command line, whose options a page lacks."""
    return with_client if differences.are_refused else on_page


def log_difference(notice: str) -> None:
    """Fails the call, or logs the notice if the job has no guard."""
    if differences.are_refused:
        note_difference(notice.removeprefix("Lull: "))
    else:
        log_once(notice)


def note_difference(description: str, error: BaseException | None = None) -> None:
    """Fails the call when it ends, if the job has a guard. The code could catch an exception."""
    if differences.are_refused and len(differences.found) < _DIFFERENCES_MAX:
        differences.found.append((description, error))


def is_called_by_user(*through: str) -> bool:
    """Libraries are prepared for this platform. Skips the frames of the modules `through`."""
    frame = sys._getframe(2)
    while frame.f_back and frame.f_globals.get("__name__") in through:
        frame = frame.f_back
    return is_user_frame(frame)


def is_user_frame(frame: FrameType) -> bool:
    return is_user_code(frame.f_code)


def is_user_code(code: CodeType) -> bool:
    return not code.co_filename.startswith(("/lib/", "<frozen", "lull_"))
