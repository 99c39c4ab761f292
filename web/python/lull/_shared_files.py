"""Lists the files of shared folders."""

from __future__ import annotations

import os
import posixpath
from collections.abc import Iterator
from typing import Any

from lull._errors import LullError

_SHARED_FILES_MAX = 100_000


def expand_folders(shared: dict[str, Any], with_hidden: bool = True) -> dict[str, Any]:
    """Replaces each folder with the files below it."""
    files: dict[str, Any] = {}
    for name, source in shared.items():
        is_folder = not isinstance(source, bytes) and os.path.isdir(source)
        for path, file in (
            _files_below(source, name, with_hidden) if is_folder else [(name, source)]
        ):
            files[path] = file
            if len(files) > _SHARED_FILES_MAX:
                raise LullError(f"A job may share at most {_SHARED_FILES_MAX} files.", "too-large")
    return files


def _files_below(folder: str, name: str, with_hidden: bool) -> Iterator[tuple[str, str]]:
    """Skips links, as the command line does: they may lead out of the folder."""
    for entry in sorted(os.scandir(folder), key=lambda entry: entry.name):
        if entry.name.startswith(".") and not with_hidden:
            continue
        path = posixpath.normpath(posixpath.join(name, entry.name))
        if entry.is_dir(follow_symlinks=False):
            yield from _files_below(entry.path, path, with_hidden)
        elif entry.is_file(follow_symlinks=False):
            yield path, entry.path
