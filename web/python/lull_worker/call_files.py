"""Turns the entries of file-journal.ts into a call's effects."""

from __future__ import annotations

import builtins
import contextlib
import importlib.machinery
import io
import json
import os
import sys
import tempfile
import weakref
from typing import Any

from lull._calls.effects import PATH_CHARS_MAX, Effects
from lull._files.paths import is_within

# In the sandbox. Not all of /tmp, because the user's folders may be mirrored there.
_SCRATCH = "/tmp/lull-scratch"
# Libraries look for optional settings here.
_SYSTEM_FOLDERS = ("/bin", "/dev", "/etc", "/lib", "/proc", "/sbin", "/sys", "/usr")


class CallFiles:
    def __init__(self, journal: Any, outputs: list[str], reports_reads: bool) -> None:
        self._journal, self._reports_reads = journal, reports_reads
        self._cwd = os.getcwd()
        self._outputs = [os.path.realpath(path) for path in outputs]
        os.makedirs(_SCRATCH, exist_ok=True)
        os.environ.update(TMPDIR=_SCRATCH, XDG_CACHE_HOME=_SCRATCH, XDG_CONFIG_HOME=_SCRATCH)
        tempfile.tempdir, sys.dont_write_bytecode = _SCRATCH, True
        self._ignore_imports()
        if outputs:
            vars(builtins)["open"] = vars(io)["open"] = staticmethod(_open_watching_position)

    def begin(self) -> None:
        self._journal.isRecording = True

    def end(self) -> Effects:
        self._journal.isRecording = False
        if not (text := self._journal.take()):
            return Effects()
        entries = json.loads(text)
        missing = [path for path in entries["missing"] if not os.path.isdir(path)]
        removed = [path for path in entries["removed"] if not os.path.lexists(path)]
        written, left_behind = [], []
        for path, offset, is_open in sorted(entries["changes"]):
            index = self._output_of(path)
            if index is not None and not os.path.islink(path):
                below = path[len(self._outputs[index]) :].lstrip("/")
                written.append((index, below, _take(path, offset, is_open), offset is not None))
            elif not os.path.isdir(path):
                left_behind.append(path)
        return Effects(
            written=written,
            missing=self._reported(missing),
            unwritable=self._reported(entries["unwritable"]),
            listed=self._reported(entries["listed"]),
            read=self._reported(
                [
                    p
                    for p in entries["read"]
                    if self._reports_reads or self._output_of(p) is not None
                ]
            ),
            left_behind=self._reported(left_behind),
            removed=self._reported(removed),
        )

    def _output_of(self, path: str) -> int | None:
        found = (at for at, output in enumerate(self._outputs) if is_within(path, output))
        return None if is_within(path, _SCRATCH) else next(found, None)

    def _reported(self, paths: list[str]) -> list[str]:
        """System calls put the working folder before a relative path, and keep its `..`."""
        ignored = [f for f in (_SCRATCH, *_SYSTEM_FOLDERS) if not is_within(self._cwd, f)]
        return sorted(
            os.path.normpath(f"{path}/".removeprefix(f"{self._cwd}/"))
            for path in paths
            if 0 < len(path) <= PATH_CHARS_MAX
            and not any(is_within(path, folder) for folder in ignored)
        )

    def _ignore_imports(self) -> None:
        """Every import lists the working folder."""
        finder: Any = importlib.machinery.FileFinder
        journal, find_spec = self._journal, finder.find_spec

        def unrecorded(*args: Any, **kwargs: Any) -> Any:
            was_recording, journal.isRecording = journal.isRecording, False
            try:
                return find_spec(*args, **kwargs)
            finally:
                journal.isRecording = was_recording

        finder.find_spec = unrecorded


_plain_open: Any = open


def _open_watching_position(*args: Any, **kwargs: Any) -> Any:
    """`tell` reveals the size of an appended file. Below Python it looks like any flush."""
    file = _plain_open(*args, **kwargs)
    if "a" in file.mode:
        # A cycle would keep a dropped file from being flushed.
        reference, name = weakref.ref(file), file.name

        def tell() -> Any:
            if (alive := reference()) is None:
                return os.stat(name).st_size
            os.fstat(alive.fileno())
            return type(alive).tell(alive)

        file.tell = tell
    return file


def _take(path: str, offset: int | None, is_open: bool) -> bytes | None:
    """Removes the file, so that what a later call sees does not depend on where it runs."""
    if os.path.isdir(path):
        return None
    with open(path, "rb") as file:
        file.seek(offset or 0)
        content = file.read()
    if not is_open:
        with contextlib.suppress(PermissionError):
            os.unlink(path)
    return content
