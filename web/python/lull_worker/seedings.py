"""Remembers how generators were seeded, which their states do not show."""

from __future__ import annotations

import random
from typing import Any

# NumPy gives an unseeded generator 128 bits of entropy.
_ENTROPY_MIN = 2**96


class Seedings:
    def __init__(self) -> None:
        self.recent: set[int] = set()
        self._explicit: set[int] = set()

    def record(self, generator: Any, is_explicit: bool) -> None:
        self.recent.add(id(generator))
        (self._explicit.add if is_explicit else self._explicit.discard)(id(generator))

    def is_unseeded(self, generator: Any) -> bool:
        if isinstance(generator, random.Random):
            return id(generator) not in self._explicit
        entropy = getattr(generator._bit_generator._seed_seq, "entropy", None)
        return isinstance(entropy, int) and entropy >= _ENTROPY_MIN
