"""A write-ahead log of a job's appends, so that another process does not repeat them.

A record counts only if its bytes are in the file, so a crash or a deleted output loses nothing.
"""

from __future__ import annotations

import contextlib
import hashlib
import json
import os
import pathlib
import sys
import time
from collections.abc import Iterator
from typing import BinaryIO

from lull._base.errors import warn

# Longer than any job's results are retained.
_JOURNAL_SECONDS = 92 * 24 * 3600


class OutputJournal:
    def __init__(self, file: pathlib.Path) -> None:
        self._file = file
        self.items: set[int | str] = set()
        """Those that have a record."""
        # For each file, where each write of an item starts, in ascending order.
        self._offsets: dict[str, dict[tuple[int | str, int], int]] = {}
        self._bytes_read = 0

    @classmethod
    def of_job(cls, job: str, outputs: list[str]) -> OutputJournal:
        home = os.environ.get("XDG_DATA_HOME") or os.environ.get("LOCALAPPDATA")
        folder = pathlib.Path(home or os.path.expanduser("~/.local/share"), "lull", "outputs")
        with contextlib.suppress(OSError):
            for other in folder.iterdir():
                if other.stat().st_mtime < time.time() - _JOURNAL_SECONDS:
                    other.unlink()
        return cls(folder / hashlib.sha256(json.dumps([job, outputs]).encode()).hexdigest())

    @contextlib.contextmanager
    def locked(self) -> Iterator[None]:
        """Keeps other collectors of the job waiting, and catches up with their records."""
        with contextlib.ExitStack() as stack:
            # If the journal cannot be written, `record` says so.
            with contextlib.suppress(OSError):
                self._file.parent.mkdir(parents=True, exist_ok=True)
                file = stack.enter_context(self._file.open("a+b"))
                _lock(file)
                self._catch_up(file)
            yield

    def read(self) -> dict[str, dict[tuple[int | str, int], int]]:
        """Returns where each write of an item starts, by file. It changes nothing."""
        with contextlib.suppress(OSError), self._file.open("rb") as file:
            self._catch_up(file)
        return self._offsets

    def begin_append(self, item: int | str, write: int, path: str, data: bytes) -> bytes:
        """Returns the part of `data` that the file still lacks."""
        size = os.path.getsize(path) if os.path.exists(path) else 0
        if (offset := self._offsets.get(path, {}).get((item, write), size)) < size:
            with open(path, "rb") as file:
                file.seek(offset)
                if data.startswith(present := file.read(len(data))):
                    return data[len(present) :]
        self.record(item, write, path, size)
        return data

    def record(self, item: int | str, write: int = 0, path: str = "", offset: int = 0) -> None:
        self._replay(item, write, path, offset)
        try:
            with self._file.open("a") as file:
                file.write(f"\n{json.dumps([item, write, path, offset])}")
        except OSError as error:
            warn(f"{self._file}: {error.strerror}. Collecting this job again would repeat appends.")

    def _catch_up(self, file: BinaryIO) -> None:
        file.seek(self._bytes_read)
        for line in file:
            # A crash may have cut a line short.
            with contextlib.suppress(TypeError, ValueError):
                self._replay(*json.loads(line))
        self._bytes_read = file.tell()

    def _replay(self, item: int | str, write: int, path: str, offset: int) -> None:
        self.items.add(item)
        offsets = self._offsets.setdefault(path, {})
        offsets.pop((item, write), None)
        # The file ended here, so what was recorded beyond is gone.
        while offsets and next(reversed(offsets.values())) >= offset:
            offsets.popitem()
        offsets[item, write] = offset


def _lock(file: BinaryIO) -> None:
    """Until the file is closed. Without locks, as on some mounts, the journal is still read."""
    with contextlib.suppress(OSError):
        if sys.platform == "win32":
            import msvcrt

            # A locked byte cannot be read or written, so this one lies beyond the records.
            file.seek(2**30)
            msvcrt.locking(file.fileno(), msvcrt.LK_LOCK, 1)
        else:
            import fcntl

            fcntl.flock(file, fcntl.LOCK_EX)
