"""For `resume=`, reports the files that a call uses, before it does."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator
from typing import Any, Callable, NamedTuple

_FILE_EVENTS = {
    *("open", "os.listdir", "os.mkdir", "os.remove", "os.rename", "os.scandir", "os.truncate"),
}
_NOT_DATA = re.compile(r"^/(dev/(?!shm/)|proc/|sys/)|[/\\](__pycache__|(site|dist)-packages)\b")
_UNSEEN_EVENTS = {
    "sqlite3.connect": "SQLite",
    **dict.fromkeys(("os.posix_spawn", "os.system", "subprocess.Popen"), "other programs"),
}
_UNSEEN_READERS = (
    *("cv2", "duckdb", "fiona", "h5py", "netCDF4", "osgeo", "polars", "pyarrow.parquet", "pyogrio"),
    *("pysam", "rasterio", "soundfile", "tables"),
)
_CODE_READERS = ("importlib", "_frozen_importlib", "zipimport", "tokenize")


class FileUse(NamedTuple):
    """The process waits for the answer, which is empty or says why it is refused."""

    kind: str
    """One of "read", "write" and "append", or "unseen"."""
    path: str
    """For "unseen", the name of what opens files without Python's knowledge."""


def watch_files(report: Callable[[FileUse], None]) -> None:
    """For the rest of this process's life."""

    def hook(event: str, arguments: tuple[Any, ...]) -> None:
        if event in _UNSEEN_EVENTS:
            report(FileUse("unseen", _UNSEEN_EVENTS[event]))
        if event not in _FILE_EVENTS or isinstance(arguments[0], int):
            return
        caller = sys._getframe().f_back
        if caller and str(caller.f_globals.get("__name__")).startswith(_CODE_READERS):
            return
        for kind, name in _file_uses(event, *arguments):
            if not _NOT_DATA.search(path := os.path.abspath(os.fsdecode(name or "."))):
                report(FileUse("read", f"{path}/") if kind == "list" else FileUse(kind, path))

    sys.addaudithook(hook)


def unseen_readers() -> list[FileUse]:
    """Compiled libraries raise no audit events, so having loaded one counts as using it."""
    return [FileUse("unseen", name) for name in _UNSEEN_READERS if name in sys.modules]


def _file_uses(event: str, path: Any, *details: Any) -> Iterator[tuple[str, Any]]:
    if event == "open":
        flags = details[1]
        if not flags & (os.O_TRUNC | os.O_APPEND | os.O_EXCL):
            yield "read", path
        if flags & (os.O_WRONLY | os.O_RDWR):
            yield "append" if flags & os.O_APPEND else "write", path
    elif event in ("os.listdir", "os.scandir"):
        yield "list", path
    # Otherwise the path is relative to a descriptor.
    elif event == "os.truncate" or details[-1] < 0:
        if event in ("os.rename", "os.truncate"):
            yield "read", path
        yield "write", path
        if event == "os.rename":
            yield "write", details[0]
