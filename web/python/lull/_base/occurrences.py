"""Numbers equal calls, because each may draw its own random numbers."""

from __future__ import annotations

import collections
import heapq
import threading
from collections.abc import Hashable
from typing import Callable

Undo = list[Callable[[], object]]
"""Functions to run so that a call counts as never made, and a retry takes its place."""


class Occurrences:
    """Gives equal calls the numbers 0, 1, 2 and so on, in the order in which they are made."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self.counts: collections.Counter[Hashable] = collections.Counter()
        self._returned: dict[Hashable, list[int]] = {}

    def take(self, call: Hashable, undo: Undo | None = None) -> int:
        """Returns the call's lowest free number, and adds a step that frees it again to `undo`."""
        with self._lock:
            if returned := self._returned.get(call):
                number = heapq.heappop(returned)
            else:
                number = self.counts[call]
                self.counts[call] += 1
        if undo is not None:
            undo.append(lambda: heapq.heappush(self._returned.setdefault(call, []), number))
        return number
