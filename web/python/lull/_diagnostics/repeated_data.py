"""Points out large data that travels with call after call, where a global would travel once."""

from __future__ import annotations

import sys

_SAMPLE_BYTES = 2**16
_REPEATED_BYTES_MIN = 2**24


class RepeatedData:
    def __init__(self) -> None:
        self._sample = b""
        self._repeated_bytes = 0

    def observe(self, item: bytes) -> None:
        """`item` is an encoded call."""
        if len(item) < 2 * _SAMPLE_BYTES or self._repeated_bytes >= _REPEATED_BYTES_MIN:
            return
        if self._sample and self._sample in item:
            self._repeated_bytes += len(item)
        self._sample = item[len(item) // 2 :][:_SAMPLE_BYTES]
        if self._repeated_bytes >= _REPEATED_BYTES_MIN:
            print(
                f"lull: each call sends {len(item) / 1e6:.1f} MB, and they repeat the same data. "
                "To send it once, make it a global or pass it to the pool's initializer.",
                file=sys.stderr,
            )
