"""Compares normalised paths as text, on the client and on donors."""

from __future__ import annotations

import os

JOURNAL_FOLDER = "lull-journal"
"""Inside the folder of `resume=`. No job shares or writes a folder of this name."""
JOURNAL_MARKER = f"{JOURNAL_FOLDER}/README.txt"


def is_within(path: str, folder: str) -> bool:
    return f"{path}{os.sep}".startswith(f"{folder.rstrip(os.sep)}{os.sep}")


def is_safe_to_look_up(path: str) -> bool:
    """On Windows, a donor's path could name a server of its choice."""
    return os.name != "nt" or not path.startswith(("/", "\\"))
