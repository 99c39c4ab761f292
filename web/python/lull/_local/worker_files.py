"""For `resume=`, reports the files that a call uses, before it does."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator
from typing import Any, Callable

from lull._local.messages import FileUse

_FILE_EVENTS = {
    *("open", "os.listdir", "os.mkdir", "os.remove", "os.rename", "os.scandir", "os.truncate"),
}
_NOT_DATA = re.compile(r"^/(dev/(?!shm/)|proc/|sys/)|[/\\](__pycache__|(site|dist)-packages)\b")
_CODE_READERS = ("importlib", "_frozen_importlib", "zipimport", "tokenize")


def watch_files(report: Callable[[FileUse], None]) -> None:
    """For the rest of this process's life."""

    def hook(event: str, arguments: tuple[Any, ...]) -> None:
        if event not in _FILE_EVENTS or isinstance(arguments[0], int):
            return
        caller = sys._getframe().f_back
        if caller and str(caller.f_globals.get("__name__")).startswith(_CODE_READERS):
            return
        for kind, name in _file_uses(event, *arguments):
            if not _NOT_DATA.search(path := os.path.abspath(os.fsdecode(name or "."))):
                report(FileUse("read", f"{path}/") if kind == "list" else FileUse(kind, path))

    sys.addaudithook(hook)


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
