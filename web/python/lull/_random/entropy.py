"""Stands in for the system's entropy, so that a call's seed covers `default_rng()` and the like."""

from __future__ import annotations

import hashlib
import os
import random
import sys


class Entropy:
    """Create it only once."""

    def __init__(self) -> None:
        self.key: bytes | None = None
        """Without one, the system's own source serves."""
        self.draws = 0
        self._system = os.urandom
        vars(os)["urandom"] = vars(sys.modules[os.name])["urandom"] = self.urandom
        vars(random)["_urandom"] = self.urandom

    def urandom(self, size: int, /) -> bytes:
        self.draws += 1
        if self.key is None or size < 0:
            return self._system(size)
        return hashlib.shake_256(b"%s %d" % (self.key, self.draws)).digest(size)

    def begin(self, key: bytes | None) -> None:
        self.key, self.draws = key, 0

    def seed(self) -> bytes | None:
        """For `random.seed()`, whose compiled code would bypass this."""
        self.draws += 1
        return self.key and os.urandom(16)
