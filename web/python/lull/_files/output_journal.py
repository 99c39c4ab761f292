"""Keeps a write-ahead log of a job's appends, so that another process does not repeat them.

A logged append counts as done only if its bytes are in the output file, so a crash or a deleted
output loses nothing.
"""

from __future__ import annotations

import contextlib
import errno
import hashlib
import json
import os
import pathlib
import sys
import time
from collections.abc import Iterator
from typing import BinaryIO

from lull._base.errors import warn

# A journal is kept for longer than any job's results are retained.
_JOURNAL_SECONDS = 92 * 24 * 3600


class OutputJournal:
    def __init__(self, file: pathlib.Path) -> None:
        self._file = file
        # An item is also listed once Lull has checked the files that it failed to find.
        self.items: set[int | str] = set()
        """The items whose output this or another process has begun to write to the user's files."""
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
        """Locks the journal's file against other processes for the duration of a `with` block.

        On entry, it updates `items` and the known offsets with the records added since it last read
        the file. So it knows what other processes have appended to the job's output files.
        """
        with contextlib.ExitStack() as stack:
            # If the journal cannot be written, `record` says so.
            with contextlib.suppress(OSError):
                self._file.parent.mkdir(parents=True, exist_ok=True)
                file = stack.enter_context(self._file.open("a+b"))
                _lock(file)
                self._catch_up(file)
            yield

    def read(self) -> dict[str, dict[tuple[int | str, int], int]]:
        """Reads the journal without changing it, and returns the offset of each logged append.

        The result is keyed by the file's path, and then by the item and the index of its write.
        """
        with contextlib.suppress(OSError), self._file.open("rb") as file:
            self._catch_up(file)
        return self._offsets

    def begin_append(self, item: int | str, write: int, path: str, data: bytes) -> bytes:
        """Logs an append before it is made, and returns the part of `data` still to be written.

        An earlier process may have written some or all of the data already.
        """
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
        # The file ended at `offset`, so appends that were logged at or beyond it are gone.
        while offsets and next(reversed(offsets.values())) >= offset:
            offsets.popitem()
        offsets[item, write] = offset


def _lock(file: BinaryIO) -> None:
    """Takes an exclusive lock on `file`, which lasts until the file is closed.

    Failure is ignored, so that the journal can still be read on mounts that do not support locks.
    """
    with contextlib.suppress(OSError):
        if sys.platform == "win32":
            import msvcrt

            # A locked byte cannot be read or written, so this one lies beyond the records.
            file.seek(2**30)
            while True:
                try:
                    msvcrt.locking(file.fileno(), msvcrt.LK_LOCK, 1)
                    return
                except OSError as error:
                    # Windows reports a deadlock whenever it has waited for ten seconds.
                    if error.errno != errno.EDEADLK:
                        raise
        else:
            import fcntl

            fcntl.flock(file, fcntl.LOCK_EX)
