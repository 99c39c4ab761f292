"""Puts the file of each path in the input where that path points."""

from __future__ import annotations

import builtins
import os
import pathlib

from lull._base.file import File
from lull_worker.call_files import CallFiles


class InputPath(pathlib.Path, File):  # type: ignore[override]
    """A path that also has the interface of a `lull.File`."""

    type = ""

    @property
    def size(self) -> int:  # type: ignore[override]
        return self.stat().st_size

    def bytes(self) -> builtins.bytes:
        return self.read_bytes()

    def text(self, encoding: str = "utf-8-sig") -> str:
        return self.read_bytes().decode(encoding)

    def __repr__(self) -> str:
        return repr(pathlib.Path(self))


class _PosixInputPath(InputPath, pathlib.PosixPath):  # type: ignore[override]
    pass


class _WindowsInputPath(InputPath, pathlib.WindowsPath):  # type: ignore[override]
    pass


def input_path(text: str) -> InputPath:
    return _PosixInputPath(text) if os.sep == "/" else _WindowsInputPath(text)


class InputFiles:
    def __init__(self, watched: CallFiles) -> None:
        self._created: list[InputPath] = []
        self.add = watched.unrecorded(self._add)

    def _add(self, text: str, data: bytes, modified_ms: int = 0) -> InputPath:
        path = input_path(text)
        if not path.exists():
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(data)
            if modified_ms:
                os.utime(path, ns=(modified_ms * 10**6,) * 2)
            self._created.append(path)
        elif path.read_bytes() != data:
            raise FileExistsError(f"{text} is also a shared file, with other content")
        return path

    def keep(self) -> None:
        """The files so far stay for the whole job."""
        self._created.clear()

    def remove(self) -> None:
        """Files take up memory, and an item must not see those of earlier items."""
        while self._created:
            self._created.pop().unlink(missing_ok=True)
