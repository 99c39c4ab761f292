"""Compares and classifies paths, on the client and on donors."""

from __future__ import annotations

import contextlib
import ntpath
import os
import stat
from collections.abc import Container

JOURNAL_FOLDER = "lull-journal"
"""Inside the folder of `resume=`. No job shares or writes a folder of this name."""
JOURNAL_MARKER = f"{JOURNAL_FOLDER}/README.txt"
# The bit of a reparse tag that makes it stand for another name.
_NAME_SURROGATE = 0x20000000


def is_within(path: str, folder: str) -> bool:
    path, folder = os.path.normcase(path), os.path.normcase(folder)
    return f"{path}{os.sep}".startswith(f"{folder.rstrip(os.sep)}{os.sep}")


def is_safe_to_look_up(path: str, known_drives: Container[str] = ()) -> bool:
    """On Windows, a donor's path could name a server of its choice."""
    if os.name != "nt" or not path.startswith(("/", "\\")):
        return True
    return drive_of(path) in known_drives


def drive_of(path: str) -> str:
    return ntpath.normcase(ntpath.splitdrive(path)[0])


def relative_path(path: str, start: str) -> str:
    """With slashes. A path on another drive stays absolute."""
    with contextlib.suppress(ValueError):
        path = os.path.relpath(path, start)
    return path.replace(os.sep, "/")


def is_link(found: os.stat_result) -> bool:
    """Also a junction on Windows, but not the placeholder of a cloud file."""
    return stat.S_ISLNK(found.st_mode) or bool(
        getattr(found, "st_reparse_tag", 0) & _NAME_SURROGATE
    )
