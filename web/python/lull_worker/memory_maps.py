"""Makes writes to a memory-mapped file reach that file.

Emscripten maps a copy. It writes that back whole, to whichever file has the descriptor's number by
then, and NumPy closes the descriptor at once. So mappings are private here, and save themselves.
"""

from __future__ import annotations

import functools
import mmap
import os
import sys
import weakref
from typing import Any

_BLOCK_BYTES = 65_536

_writable: weakref.WeakSet[FileMapping] = weakref.WeakSet()


def replace_mmap() -> None:
    vars(mmap)["mmap"] = FileMapping


def save_mappings() -> None:
    for mapping in list(_writable):
        mapping.flush()


class FileMapping(mmap.mmap):
    _descriptor: int | None = None
    """Its own, if writes have to reach a file."""
    _offset: int
    _saved: bytearray
    """The content when it last agreed with the file."""
    file_name: str

    def __new__(
        cls,
        fileno: int,
        length: int,
        flags: int = mmap.MAP_SHARED,
        prot: int = mmap.PROT_READ | mmap.PROT_WRITE,
        access: int = mmap.ACCESS_DEFAULT,
        offset: int = 0,
        **options: Any,
    ) -> FileMapping:
        create: Any = super().__new__
        save_mappings()
        is_default = access == mmap.ACCESS_DEFAULT
        is_shared = is_default and flags & mmap.MAP_SHARED and prot & mmap.PROT_WRITE
        self: FileMapping
        if fileno < 0 or not (is_shared or access == mmap.ACCESS_WRITE):
            self = create(cls, fileno, length, flags, prot, access, offset, **options)
            return self
        self = create(cls, fileno, length, access=mmap.ACCESS_COPY, offset=offset, **options)
        self._offset, self._saved = offset, bytearray(self)
        self.file_name = os.path.basename(os.readlink(f"/proc/self/fd/{fileno}"))
        self._descriptor = os.dup(fileno)
        _writable.add(self)
        _watch_opens()
        return self

    def flush(self, *_: Any) -> None:
        """Also takes in what was written to the file in other ways."""
        if self._descriptor is None:
            return
        for start in range(0, len(self), _BLOCK_BYTES):
            block, position = slice(start, start + _BLOCK_BYTES), self._offset + start
            own, saved = self[block], self._saved[block]
            stored = os.pread(self._descriptor, len(own), position)
            # Where the file has been truncated, nothing is left to write to.
            stored_bytes = len(stored)
            merged = _merged(saved, own, stored + saved[stored_bytes:])
            if merged[:stored_bytes] != stored:
                os.pwrite(self._descriptor, merged[:stored_bytes], position)
            self[block] = self._saved[block] = merged

    def close(self) -> None:
        self.flush()
        super().close()
        self._release()

    def __exit__(self, *_: object) -> None:
        self.close()

    def __del__(self) -> None:
        self.flush()
        self._release()

    def _release(self) -> None:
        if self._descriptor is not None:
            _writable.discard(self)
            os.close(self._descriptor)
            self._descriptor = None


def _merged(base: bytearray, own: bytes, other: bytes) -> bytes:
    if own == base:
        return other
    if other == base:
        return own
    return bytes(theirs if mine == was else mine for was, mine, theirs in zip(base, own, other))


@functools.cache
def _watch_opens() -> None:
    """Only from the first mapping on, because an audit hook slows every audited call."""
    sys.addaudithook(_save_before_open)


def _save_before_open(event: str, args: tuple[Any, ...]) -> None:
    if event == "open" and not isinstance(args[0], int):
        # Resolving the path would count as the call's lookup.
        name = os.path.basename(os.fsdecode(args[0]))
        for mapping in [one for one in _writable if one.file_name == name]:
            mapping.flush()
