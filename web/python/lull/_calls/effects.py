"""What a call did besides returning. It travels with the call's result."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

WITH_EFFECTS = "lull:effects"
"""The only key of such a result. Its value is the result, and its `Effects` as a dict."""


class Effects(NamedTuple):
    """Paths are absolute, or relative to the working folder."""

    stdout: bytes = b""
    written: Sequence[tuple[int, str, bytes | None, bool]] = ()
    """An output's index, a path below it, the content (None for a folder), whether to append."""
    missing: Sequence[str] = ()
    unwritable: Sequence[str] = ()
    """Files that could not be created."""
    listed: Sequence[str] = ()
    read: Sequence[str] = ()
    left_behind: Sequence[str] = ()
    removed: Sequence[str] = ()
