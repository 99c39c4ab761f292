"""Compares normalised paths as text, on the client and on donors."""

from __future__ import annotations

import os


def is_within(path: str, folder: str) -> bool:
    return f"{path}{os.sep}".startswith(f"{folder.rstrip(os.sep)}{os.sep}")
