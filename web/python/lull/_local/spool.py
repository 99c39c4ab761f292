"""Stores the pickled arguments of waiting calls, in temporary files if memory use gets high.

Identical large pieces of data are stored only once.
"""

from __future__ import annotations

import contextlib
import functools
import hashlib
import pickle
import tempfile
import threading
import weakref
from typing import Any, Callable, Union

SPOOL_MEMORY_BYTES = 64 * 2**20
_SPOOLED_BYTES_MIN = 4096
_SEGMENT_FILE_BYTES = 512 * 2**20

_Block = Callable[[], bytes]


class _Segment:
    """A temporary file that holds pieces of data, and is deleted once none is needed any more."""

    def __init__(self) -> None:
        self._file, self._lock = tempfile.TemporaryFile(buffering=0), threading.Lock()  # noqa: SIM115
        weakref.finalize(self, self._file.close)
        self.size = 0

    def append(self, data: bytes) -> _Block:
        with self._lock:
            offset = self._file.seek(self.size)
            if self._file.write(data) < len(data):
                raise OSError("The disk is full.")
            self.size += len(data)
        return functools.partial(self._read, offset, len(data))

    def _read(self, offset: int, size: int) -> bytes:
        with self._lock:
            self._file.seek(offset)
            return self._file.read(size)


class Spool:
    """Keeps data in memory up to a limit, and beyond that in temporary files.

    For each piece of data, it returns a function that reads it back.
    """

    def __init__(self) -> None:
        self.blocks: weakref.WeakValueDictionary[bytes, _Block] = weakref.WeakValueDictionary()
        self._segment: Callable[[], _Segment | None] = lambda: None
        self._memory_bytes, self._freed = 0, list[int]()

    def store(self, data: bytes) -> _Block:
        while self._freed:
            self._memory_bytes -= self._freed.pop()
        if self._memory_bytes + len(data) > SPOOL_MEMORY_BYTES:
            with contextlib.suppress(OSError):
                if (segment := self._segment()) is None or segment.size > _SEGMENT_FILE_BYTES:
                    self._segment = weakref.ref(segment := _Segment())
                return segment.append(data)
        self._memory_bytes += len(data)
        weakref.finalize(block := functools.partial(bytes, data), self._freed.append, len(data))
        return block


class SpooledPickle:
    """A pickle whose large parts are stored in `spool`, on disk if necessary, until it is sent.

    `spool` may be None for a pickle that will be sent at once.
    """

    def __init__(self, spool: Spool | None) -> None:
        self._spool, self._parts = spool, list[Union[bytes, _Block]]()

    def write(self, buffer: Any) -> None:
        part: bytes = (
            buffer if type(buffer) is bytes else pickle.PickleBuffer(buffer).raw().tobytes()
        )
        if self._spool and len(part) >= _SPOOLED_BYTES_MIN:
            known = self._spool.blocks.get(digest := hashlib.sha256(part).digest())
            block = self._spool.blocks[digest] = known or self._spool.store(part)
            self._parts.append(block)
        else:
            self._parts.append(part)

    def read(self) -> bytes:
        return b"".join([part if isinstance(part, bytes) else part() for part in self._parts])

    def __reduce__(self) -> tuple[type[bytes], tuple[bytes]]:
        """Pickles as plain bytes, so the data is read only when the pool sends it to a worker."""
        return bytes, (self.read(),)
