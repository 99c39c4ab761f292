"""Remembers how generators were seeded, which their states do not show."""

from __future__ import annotations

import random
from typing import Any

from lull._base.generators import seed_sequence_of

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

    @staticmethod
    def mark(generator: Any) -> object:
        if not isinstance(generator, random.Random) and hasattr(generator, "get_state"):
            return seed_sequence_of(generator)
        return None

    def is_reseeded(self, generator: Any, mark: object) -> bool:
        """Whether it has been seeded since `mark` was made and `recent` cleared."""
        if mark is None:
            return id(generator) in self.recent
        return generator._bit_generator._seed_seq is not mark
