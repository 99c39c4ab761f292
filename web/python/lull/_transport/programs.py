"""Finds executables, but never in the working folder, which may hold files written by donors."""

from __future__ import annotations

import os
import sys
from collections.abc import Iterator, Sequence


def path_folders() -> list[str]:
    return [folder for folder in os.get_exec_path() if os.path.normpath(folder) != "."]


def find_programs(name: str, folders: Sequence[str]) -> Iterator[str]:
    """Yields each executable with this name in the folders.

    `shutil.which` is unsafe here: on Windows it searches the working folder first, and would accept
    a file such as lull.py.
    """
    names = (f"{name}.exe", f"{name}.cmd") if sys.platform == "win32" else (name,)
    paths = (os.path.join(folder, file) for file in names for folder in folders)
    return (path for path in paths if os.path.isfile(path) and os.access(path, os.X_OK))
