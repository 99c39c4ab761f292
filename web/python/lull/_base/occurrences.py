"""Numbers repeated calls with the same arguments, since each may draw its own random numbers."""

from __future__ import annotations

import collections
import heapq
import threading
from collections.abc import Hashable
from typing import Callable

Undo = list[Callable[[], object]]
"""Callbacks that undo the counting of a call, as the first, second, and so on, among equal calls.

A call's random seeds depend on that position. Running these before a retry gives it the same seeds.
"""


class Occurrences:
    """Gives equal calls the numbers 0, 1, 2 and so on, in the order in which they are made."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self.counts: collections.Counter[Hashable] = collections.Counter()
        self._returned: dict[Hashable, list[int]] = {}

    def take(self, call: Hashable, undo: Undo | None = None) -> int:
        """Returns the lowest number that no equal call has taken, starting at 0.

        It appends to `undo` a callback that makes the number available again.
        """
        with self._lock:
            if returned := self._returned.get(call):
                number = heapq.heappop(returned)
            else:
                number = self.counts[call]
                self.counts[call] += 1
        if undo is not None:
            undo.append(lambda: heapq.heappush(self._returned.setdefault(call, []), number))
        return number
