"""Implements a key-value store of append-only files, as in Bitcask.

Each writer has its own file, so no file locks are needed. A record is one line: a checksum, a key
and typed JSON. A torn or damaged line loses only that record, and a donor's bytes cannot forge
another record, because the JSON contains no line breaks.

The files are in a hidden folder, which no donor can create among its outputs. This is the only
reason why Lull may load the pickles in them, and restore or delete the files that they name.
"""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import threading
import time
import zlib
from typing import Any

from lull._base.digests import digest_of
from lull._base.errors import LullError, notify
from lull._base.paths import JOURNAL_MARKER
from lull._transport.typed_json import load_typed, to_typed

_MARKER_TEXT = "Lull saves results here for resume=. Delete this folder to start over.\n"
_PRIVATE_FOLDER = ".private"
# Lull 0.5.0 kept its journal files beside this folder. They are trusted only if the folder exists.
_LOCAL_FOLDER = ".local"


def _checksum(body: bytes) -> bytes:
    return b"%08x " % zlib.crc32(body)


def _parse_record(line: bytes) -> tuple[str, bytes] | None:
    body = line[9:]
    key, _, value = body.partition(b" ")
    return (key.decode(), value) if line[:9] == _checksum(body) else None


class RecordIndex:
    """An index of the records that the given journal files held when the index was created.

    If several records have the same key, the last one wins.
    """

    def __init__(self, files: list[pathlib.Path]) -> None:
        self._places: dict[str, tuple[pathlib.Path, int]] = {}
        if damaged := sum(self._index(file) for file in sorted(files, key=lambda one: one.name)):
            notify(f"warning: damaged records in {files[0].parent} are ignored: {damaged:,}")

    def keys(self, prefix: str | tuple[str, ...]) -> list[str]:
        return [key for key in list(self._places) if key.startswith(prefix)]

    def __contains__(self, key: object) -> bool:
        return key in self._places

    def position(self, key: str) -> tuple[str, int]:
        """Returns the file name and offset of a record, which sort records from old to new."""
        path, offset = self._places[key]
        return path.name, offset

    def get(self, key: str) -> Any:
        """Returns the value stored under `key`, or None if it is absent or cannot be read."""
        with contextlib.suppress(KeyError, OSError, ValueError):
            path, offset = self._places[key]
            with path.open("rb") as file:
                file.seek(offset)
                record = _parse_record(file.readline())
            if record is not None and record[0] == key:
                return load_typed(record[1])
        return None

    def _index(self, path: pathlib.Path) -> int:
        """Adds a file's records to the index, and returns the number of damaged lines.

        An incomplete last line does not count, because it is normal after a crash.
        """
        offset = damaged = 0
        with path.open("rb") as file:
            for line in file:
                if record := _parse_record(line):
                    self._places[record[0]] = path, offset
                elif line.endswith(b"\n") and line != b"\n":
                    damaged += 1
                offset += len(line)
        return damaged


class Journal(RecordIndex):
    def __init__(self, folder: str) -> None:
        self._marker = pathlib.Path(folder, JOURNAL_MARKER)
        self.folder = self._marker.parent
        self.writer = f"{time.time_ns():020}-{os.urandom(4).hex()}"
        private, local = self.folder / _PRIVATE_FOLDER, self.folder / _LOCAL_FOLDER
        self._file = private / f"{self.writer}.calls"
        self._lock = threading.Lock()
        self._has_failed = False
        try:
            private.mkdir(parents=True, exist_ok=True)
            if not self._marker.exists():
                self._marker.write_text(_MARKER_TEXT)
            earlier, is_vouched = list(self.folder.glob("*.calls")), local.exists()
            super().__init__([*private.glob("*.calls"), *(earlier if is_vouched else ())])
            self.untrusted = RecordIndex([] if is_vouched else earlier)
            """The records that earlier releases have saved without `local=True`."""
        except OSError as error:
            raise LullError(f"resume= cannot use {folder}: {error.strerror}.", "storage") from None
        self.copies_folder = local if is_vouched else private

    def exists(self) -> bool:
        return self._marker.exists()

    def intern(self, prefix: str, value: Any) -> str:
        """Stores `value` once, under a key made of `prefix` and its digest, and returns the key."""
        if (key := prefix + digest_of(value)) not in self:
            self.put(key, value)
        return key

    def put(self, key: str, value: Any) -> bool:
        """Appends a record, and returns whether it was written.

        A failed write does not raise, because the run's results are useful even if they are not
        saved.
        """
        # A key may have a part that was copied from an untrusted record.
        if key.split() != [key]:
            return False
        body = f"{key} {json.dumps(to_typed(value, key))}\n".encode()
        with self._lock:
            try:
                with self._file.open("ab") as file:
                    # A failed write may have left part of a line.
                    file.write(b"\n" * self._has_failed)
                    offset = file.tell()
                    file.write(_checksum(body) + body)
            except OSError as error:
                if not self._has_failed:
                    notify(
                        f"warning: results cannot be saved in {self.folder}: {error.strerror}. "
                        "The run continues, but another would compute them again."
                    )
                self._has_failed = True
                return False
            self._places[key] = self._file, offset
            return True
