"""Observes how generators are seeded, which their states do not show. It changes no number."""

from __future__ import annotations

import functools
import hashlib
import math
import random
import sys
from types import FrameType
from typing import Any, Protocol

from lull._random.entropy import Entropy

_HASH_MODULUS = 2**61 - 1


class SeedingListener(Protocol):
    def before_seeding(self, generator: Any, caller: FrameType | None) -> None:
        """`caller` is the frame that has chosen a seed. It is None for entropy or a whole state."""

    def after_seeding(self, generator: Any, is_explicit: bool) -> None:
        """The seeding `is_explicit` unless the generator has taken entropy."""


def hook_standard_generators(entropy: Entropy, listener: SeedingListener) -> None:
    """Covers every `random.Random`, for the rest of the process."""
    standard: Any = random.Random
    compiled = standard.__base__

    class Observed:
        """`Random` calls these through `super()`, even in a method that was bound earlier."""

        __slots__ = ()

        def seed(self, a: Any = None) -> None:
            listener.before_seeding(self, None if a is None else sys._getframe(1).f_back)
            if a is None and (drawn := entropy.seed()):
                # This is how `Random` expands bytes.
                compiled.seed(self, int.from_bytes(drawn + hashlib.sha512(drawn).digest(), "big"))
            else:
                compiled.seed(self, _portable_seed(a))
            listener.after_seeding(self, a is not None)

        def setstate(self, state: Any) -> None:
            listener.before_seeding(self, None)
            compiled.setstate(self, state)
            listener.after_seeding(self, True)

    standard.__bases__ = Observed, *standard.__bases__


def hook_numpy_generators(module: Any, entropy: Entropy, listener: SeedingListener) -> None:
    """`module` is `numpy.random`. The listener hears only of its own two functions."""
    default, original_seed, original_set_state = module.mtrand._rand, module.seed, module.set_state
    # A wheel of the user's may have other internals.
    if hasattr(module, "bit_generator"):
        module.bit_generator.randbits = entropy.random_bits

    @functools.wraps(original_seed)
    def observed_seed(seed: Any = None) -> None:
        listener.before_seeding(default, None if seed is None else sys._getframe(1))
        original_seed(seed)
        listener.after_seeding(default, seed is not None)

    @functools.wraps(original_set_state)
    def observed_set_state(state: Any) -> None:
        listener.before_seeding(default, None)
        original_set_state(state)
        listener.after_seeding(default, True)

    for holder in (module, module.mtrand):
        holder.set_state = observed_set_state
        # Numba recognises this function by its identity.
        if "numba" not in sys.modules:
            holder.seed = observed_seed


def _portable_seed(seed: Any) -> Any:
    """A float seeds by its hash, so a 32-bit Python takes the unsigned hash of a 64-bit one."""
    if sys.maxsize > 2**32 or not isinstance(seed, float) or math.isnan(seed):
        return seed
    if math.isinf(seed):
        return hash(seed) % 2**64
    numerator, denominator = abs(seed).as_integer_ratio()
    size = numerator * pow(denominator, -1, _HASH_MODULUS) % _HASH_MODULUS
    signed = -size if seed < 0 else size
    return (-2 if signed == -1 else signed) % 2**64
