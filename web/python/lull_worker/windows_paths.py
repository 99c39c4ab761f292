"""Makes `os`, `os.path` and `pathlib` spell paths as on Windows.

`os.name` stays, or libraries would import modules that only Windows has. windows-paths.ts makes the
file system accept such paths.
"""

from __future__ import annotations

import errno
import ntpath
import os
import pathlib
import sys
from collections.abc import Iterator
from os import getcwd, rename, scandir
from typing import Any, Protocol


class PathMapping(Protocol):
    def realPath(self, path: str) -> str: ...

    def toWindows(self, path: str) -> str: ...


def use_windows_paths(mapping: PathMapping) -> None:
    def realpath(path: Any, *, strict: bool = False) -> Any:
        if strict:
            os.stat(path)
        absolute = ntpath.abspath(path)
        real = mapping.realPath(os.fsdecode(absolute))
        return os.fsencode(real) if isinstance(absolute, bytes) else real

    os.environ["USERPROFILE"] = mapping.toWindows(os.path.expanduser("~"))
    sys.modules["os.path"] = ntpath
    vars(ntpath)["realpath"] = realpath
    vars(os).update(
        {name: getattr(ntpath, name) for name in ("sep", "altsep", "pathsep", "devnull")},
        path=ntpath,
        getcwd=lambda: mapping.toWindows(getcwd()),
        getcwdb=lambda: os.fsencode(os.getcwd()),
        rename=_rename_without_replacing,
        scandir=_FolderScan,
        DirEntry=_FolderEntry,
    )
    vars(pathlib)["os"] = _OsNamedNt()
    classes: Any = pathlib
    classes.PurePath.parser = ntpath
    del classes.WindowsPath.__new__


class _OsNamedNt:
    """`Path` and `PurePath` choose their subclass by this name."""

    name = "nt"

    def __getattr__(self, name: str) -> Any:
        return getattr(os, name)


def _rename_without_replacing(src: Any, dst: Any, **options: Any) -> None:
    if not options and os.path.lexists(dst) and not os.path.samefile(src, dst):
        raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), src, None, dst)
    rename(src, dst, **options)


class _FolderEntry:
    """The built-in one joins its path with a slash."""

    def __init__(self, folder: Any, entry: os.DirEntry[Any]) -> None:
        self._entry, self.name = entry, entry.name
        self.path = self.name if isinstance(folder, int) else ntpath.join(folder, self.name)

    def __getattr__(self, name: str) -> Any:
        return getattr(self._entry, name)

    def __fspath__(self) -> Any:
        return self.path

    def __repr__(self) -> str:
        return repr(self._entry)

    def __class_getitem__(cls, _: Any) -> type:
        return cls


class _FolderScan(Iterator[_FolderEntry]):
    def __init__(self, path: Any = None) -> None:
        self._folder = "." if path is None else path
        self._entries = scandir(self._folder)
        self.close = self._entries.close

    def __next__(self) -> _FolderEntry:
        return _FolderEntry(self._folder, next(self._entries))

    def __enter__(self) -> _FolderScan:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()
