"""Detects picklable values that force a `local=True` pool to run a function on this machine."""

from __future__ import annotations

import math
import sys
from typing import Any

from lull._shipping.unsendable import StaysLocal, refuse_shared_state
from lull._values.registry import UnsupportedValue

# The script and its gateway each hold copies.
_CAPTURED_BYTES_MAX = 100 * 2**20
_TOO_LARGE_TO_SEND = "brings its variables above 100 MB. Read such data from a file in shared="


class LocalLimits:
    """Keeps a function off donors if it uses shared memory, or variables too large to send."""

    def __init__(self, can_fork: bool) -> None:
        # Local workers that are not forked may need the same pickles, so no size limit applies.
        self._bytes_max = _CAPTURED_BYTES_MAX if can_fork else math.inf

    def check(self, value: Any, pickled_bytes: int) -> None:
        """Raises `StaysLocal` if the value is shared memory, or would make the pickle too large.

        `pickled_bytes` is the size of the pickle so far.
        """
        try:
            refuse_shared_state(value)
        except UnsupportedValue as error:
            raise StaysLocal(error.reason) from None
        kind, numpy = type(value), sys.modules.get("numpy")
        if numpy and issubclass(kind, numpy.ndarray):
            owner, pickled_bytes = value, pickled_bytes + value.nbytes
            while isinstance(owner, (numpy.ndarray, memoryview)):
                owner = owner.obj if isinstance(owner, memoryview) else owner.base
            is_shared = type(owner).__name__ == "mmap" or hasattr(owner, "_wrapper")
            if is_shared and value.flags.writeable:
                raise StaysLocal("is in shared memory, which donors cannot write to")
        elif kind.__name__ == "DataFrame" and kind.__module__.startswith("pandas"):
            pickled_bytes += value.memory_usage().sum()
        if pickled_bytes > self._bytes_max:
            raise StaysLocal(_TOO_LARGE_TO_SEND)
