"""Compares and classifies paths, on the client and on donors."""

from __future__ import annotations

import contextlib
import ntpath
import os
import stat
from collections.abc import Container

JOURNAL_FOLDER = "lull-journal"
"""The name of the subfolder in which `resume=` saves results. No job may share or write it."""
JOURNAL_MARKER = f"{JOURNAL_FOLDER}/README.txt"
# This bit of a Windows reparse tag means that the file is a link to another path.
_NAME_SURROGATE = 0x20000000


def is_within(path: str, folder: str) -> bool:
    path, folder = os.path.normcase(path), os.path.normcase(folder)
    return f"{path}{os.sep}".startswith(f"{folder.rstrip(os.sep)}{os.sep}")


def is_safe_to_look_up(path: str, known_drives: Container[str] = ()) -> bool:
    """Whether a path from a donor can be looked up without contacting an unknown server.

    On Windows, a UNC path could name any server, so its share must be in `known_drives`.
    """
    if os.name != "nt" or not path.startswith(("/", "\\")):
        return True
    return drive_of(path) in known_drives


def drive_of(path: str) -> str:
    return ntpath.normcase(ntpath.splitdrive(path)[0])


def relative_path(path: str, start: str) -> str:
    """Returns `path` relative to `start`, with forward slashes.

    A path on another drive stays absolute.
    """
    with contextlib.suppress(ValueError):
        path = os.path.relpath(path, start)
    return path.replace(os.sep, "/")


def is_link(found: os.stat_result) -> bool:
    """Whether an `lstat` result describes a symbolic link or a Windows junction.

    The placeholder of a cloud file is a reparse point too, but does not count.
    """
    return stat.S_ISLNK(found.st_mode) or bool(
        getattr(found, "st_reparse_tag", 0) & _NAME_SURROGATE
    )


def modified_ms(path: str | os.PathLike[str]) -> int:
    return os.stat(path).st_mtime_ns // 10**6
