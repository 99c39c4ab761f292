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
        """Without one, the sandbox's own source serves."""
        self.draws = 0
        system = os.urandom

        def urandom(size: int, /) -> bytes:
            self.draws += 1
            if self.key is None or size < 0:
                return system(size)
            return hashlib.shake_256(b"%s %d" % (self.key, self.draws)).digest(size)

        vars(os)["urandom"] = vars(sys.modules[os.name])["urandom"] = staticmethod(urandom)
        vars(random)["_urandom"] = urandom

    def begin(self, key: bytes | None) -> None:
        self.key, self.draws = key, 0

    def seed(self) -> bytes | None:
        """For `random.seed()`, whose compiled code would bypass this."""
        self.draws += 1
        return self.key and os.urandom(16)
