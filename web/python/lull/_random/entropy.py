"""Replaces the system's entropy, so that a call's seed also determines `default_rng()`."""

from __future__ import annotations

import hashlib
import os
import random
import sys
import types
from typing import Callable


class Entropy:
    """A repeatable source of entropy, whose bytes derive from the running call's seed.

    Create it only once. Hooks in `random` and NumPy call its methods `seed` and `random_bits` for
    each generator that is given no seed.
    """

    def __init__(self) -> None:
        self.key: bytes | None = None
        """The running call's seed. If it is None, bytes come from the system."""
        self.draws = self.other_draws = 0
        """How often the running call has asked for entropy, as in `default_rng()` without a seed.

        Requests that must not affect the call's numbers, such as an import's, go in `other_draws`.
        """
        self.only_seeds = False
        """Whether code that runs during an import gets the system's entropy despite the key."""
        self.salt: bytes | None = None
        """The job's id, which makes UUIDs and secrets differ between jobs with one seed.

        It is empty in a job from before manifest version 5. If it is None, they are the system's.
        """
        self.on_system_draw: Callable[[types.FrameType], None] | None = None
        self.system = os.urandom

    def replace_urandom(self) -> None:
        vars(os)["urandom"] = vars(sys.modules[os.name])["urandom"] = self.urandom
        vars(random)["_urandom"] = self.urandom

    def begin(self, key: bytes | None) -> None:
        self.key, self.draws, self.other_draws = key, 0, 0

    def urandom(self, size: int, /) -> bytes:
        if self.salt and size >= 0:
            return hashlib.shake_256(self.salt + self._draw(16)).digest(size)
        if self.salt is not None:
            return self._draw(size)
        if not _is_inside_import():
            self.other_draws += 1
            if self.on_system_draw:
                self.on_system_draw(sys._getframe(1))
        return self.system(size)

    def seed(self) -> bytes | None:
        """Returns a seed for an unseeded `random.Random`, derived from the running call's seed.

        It returns None if the call has no seed.
        """
        if not _is_inside_import():
            self.draws += 1
        elif not self.only_seeds:
            self.other_draws += 1
        return self.key and self._draw(16)

    def random_bits(self, count: int) -> int:
        """Returns an integer of `count` random bits, derived from the running call's seed.

        It replaces NumPy's `randbits`, so that `default_rng()` is repeatable. The bits come from
        the system if the call has no seed, or during an import with `only_seeds`.
        """
        return int.from_bytes(self._draw((count + 7) // 8), "big") >> -count % 8

    def _draw(self, size: int) -> bytes:
        if not _is_inside_import():
            self.draws += 1
            position = b"%d" % self.draws
        elif self.only_seeds:
            return self.system(size)
        else:
            self.other_draws += 1
            position = b"import %d" % self.other_draws
        if self.key is None or size < 0:
            return self.system(size)
        return hashlib.shake_256(b"%s %s" % (self.key, position)).digest(size)


def seed_bytes(size: int) -> bytes:
    """Returns random bytes that, unlike those of `os.urandom`, follow from the job's seed."""
    owner = getattr(os.urandom, "__self__", None)
    if isinstance(owner, Entropy) and not owner.only_seeds:
        return owner.random_bits(8 * size).to_bytes(size, "big")
    return random.Random().randbytes(size)


def task_random() -> float:
    """Returns a random float in [0, 1), for the `task.random()` that a job's code can call."""
    return (int.from_bytes(seed_bytes(7), "big") >> 3) / 2.0**53


def _is_inside_import() -> bool:
    """Whether this thread is importing a module.

    Random numbers drawn during an import must not affect the call's own, because it differs from
    worker to worker which call is the first to import a module.
    """
    frame: types.FrameType | None = sys._getframe()
    # A fork inherits the script's frames, which may be those of an import too.
    while frame and frame.f_code.co_name != "_bootstrap":
        if frame.f_code.co_name == "_find_and_load":
            return True
        frame = frame.f_back
    return False
