"""Lists and names the files that a job shares, as web/client/node/shared-files.ts does."""

from __future__ import annotations

import functools
import itertools
import os
import pathlib
import posixpath
from collections.abc import Container, Iterator
from typing import Any, Callable

from lull._base.errors import LullError, notify
from lull._base.paths import JOURNAL_FOLDER, is_link

_SHARED_FILES_MAX = 100_000
_LINKS_SHOWN_MAX = 20


def expand_folders(shared: dict[str, Any], kept_links: Container[str] = ()) -> dict[str, Any]:
    """Returns `shared` with each folder replaced by the files below it, except hidden ones."""
    files: dict[str, Any] = {}
    for name, source in shared.items():
        if isinstance(source, bytes) or not os.path.isdir(source):
            files[name] = source
            continue
        found = dict(itertools.islice(_files_below(source, ""), _SHARED_FILES_MAX + 1))
        # This only cuts the walk short. The gateway checks the total.
        if len(found) > _SHARED_FILES_MAX:
            raise LullError(f"A job may share at most {_SHARED_FILES_MAX} files.", "too-large")
        folder = os.path.abspath(source)
        # A link may lead out of the folder.
        links, real = {p for p in found if is_link_entry(found[p])}, pathlib.Path(folder).resolve()
        if omitted := [p for p in found if p in links and str(real / p) not in kept_links]:
            _report_links(folder, tuple(omitted))
        for path in (path for path in found if path not in links):
            files[posixpath.normpath(posixpath.join(name, path))] = found[path].path
    return files


@functools.cache
def _report_links(folder: str, links: tuple[str, ...]) -> None:
    """Does so once, although joblib and Dask list their folders for each computation."""
    names = [name if name.isprintable() else repr(name) for name in links[:_LINKS_SHOWN_MAX]]
    more = f" and {len(links) - len(names)} more" * (len(links) > len(names))
    notify(
        f"warning: the links in {folder} are left out: {', '.join(names)}{more}. "
        "To share one, name it."
    )


def _files_below(folder: str, name: str) -> Iterator[tuple[str, os.DirEntry[str]]]:
    for entry in sorted(os.scandir(folder), key=lambda entry: entry.name):
        if entry.name == JOURNAL_FOLDER or entry.name.startswith("."):
            continue
        path = posixpath.join(name, entry.name)
        if entry.is_dir(follow_symlinks=False) and not is_link_entry(entry):
            yield from _files_below(entry.path, path)
        elif is_link_entry(entry) or entry.is_file():
            yield path, entry


def is_link_entry(entry: os.DirEntry[str]) -> bool:
    return entry.is_symlink() or (os.name == "nt" and is_link(entry.stat(follow_symlinks=False)))


def _shared_name(path: pathlib.Path) -> str:
    name = posixpath.normpath(path.as_posix())
    is_outside = path.anchor or name.split("/")[0] == ".."
    return os.path.basename(os.path.abspath(path)) if is_outside else name


def files_by_name(
    files: Any, name_of: Callable[[pathlib.Path], str] = _shared_name
) -> dict[str, Any]:
    if isinstance(files, dict):
        return files
    named: dict[str, pathlib.Path] = {}
    for file in [files] if isinstance(files, (str, os.PathLike)) else files:
        path = pathlib.Path(file)
        if named.setdefault(name_of(path), path) != path:
            raise LullError(f"Two shared files are named {name_of(path)}. Pass {{name: path}}.")
    return named
