"""Hooks `random` and `numpy.random` to report each time that a generator is seeded.

A generator's state alone does not show how it was seeded. An explicit seed still gives its usual
numbers.
"""

from __future__ import annotations

import functools
import hashlib
import math
import random
import sys
from types import FrameType
from typing import Any, Protocol

from lull._base.generators import RandomGenerator
from lull._random.entropy import Entropy

_HASH_MODULUS = 2**61 - 1


class SeedingListener(Protocol):
    """The callbacks that run before and after each seeding of a hooked generator."""

    def before_seeding(self, generator: RandomGenerator, caller: FrameType | None) -> None:
        """Runs before a random generator is seeded or has its state set.

        `caller` is the stack frame that passed the seed. It is None if no seed was passed, or if a
        whole state is set.
        """

    def after_seeding(self, generator: RandomGenerator, is_explicit: bool) -> None:
        """Runs after a random generator is seeded or has its state set.

        `is_explicit` is false if `seed()` was called without a seed.
        """


def hook_standard_generators(entropy: Entropy, listener: SeedingListener) -> None:
    """Reports each seeding of any `random.Random` to the listener, for the rest of the process."""
    standard: Any = random.Random
    compiled = standard.__base__

    class Observed:
        """A base class that is inserted under `random.Random` to intercept `seed` and `setstate`.

        `Random` calls both through `super()`, so this also intercepts methods that were bound
        earlier, such as `random.seed`.
        """

        __slots__ = ()

        def seed(self, a: object = None) -> None:
            listener.before_seeding(self, None if a is None else sys._getframe(1).f_back)
            if a is None and (drawn := entropy.seed()):
                # This is how `Random` expands bytes.
                compiled.seed(self, int.from_bytes(drawn + hashlib.sha512(drawn).digest(), "big"))
            else:
                compiled.seed(self, _portable_seed(a))
            listener.after_seeding(self, a is not None)

        def setstate(self, state: object) -> None:
            listener.before_seeding(self, None)
            compiled.setstate(self, state)
            listener.after_seeding(self, True)

    standard.__bases__ = Observed, *standard.__bases__


def hook_numpy_generators(module: Any, entropy: Entropy, listener: SeedingListener) -> None:
    """Reports calls of `numpy.random.seed` and `numpy.random.set_state` to the listener.

    `module` is `numpy.random`. Calls of a generator object's methods are not reported. Generators
    that are created without a seed take one from `entropy`.
    """
    default, original_seed, original_set_state = module.mtrand._rand, module.seed, module.set_state
    # A build of NumPy that the user supplies may have other internals.
    if hasattr(module, "bit_generator"):
        module.bit_generator.randbits = entropy.random_bits

    @functools.wraps(original_seed)
    def observed_seed(seed: object = None) -> None:
        listener.before_seeding(default, None if seed is None else sys._getframe(1))
        original_seed(seed)
        listener.after_seeding(default, seed is not None)

    @functools.wraps(original_set_state)
    def observed_set_state(state: object) -> None:
        listener.before_seeding(default, None)
        original_set_state(state)
        listener.after_seeding(default, True)

    for holder in (module, module.mtrand):
        holder.set_state = observed_set_state
        # Numba recognises this function by its identity.
        if "numba" not in sys.modules:
            holder.seed = observed_seed


def _portable_seed(seed: object) -> object:
    """Returns a seed that gives the same numbers on a 32-bit Python as on a 64-bit one.

    A float seeds by its hash, so it is replaced by the unsigned hash that it has in 64 bits.
    """
    if sys.maxsize > 2**32 or not isinstance(seed, float) or math.isnan(seed):
        return seed
    if math.isinf(seed):
        return hash(seed) % 2**64
    numerator, denominator = abs(seed).as_integer_ratio()
    size = numerator * pow(denominator, -1, _HASH_MODULUS) % _HASH_MODULUS
    signed = -size if seed < 0 else size
    return (-2 if signed == -1 else signed) % 2**64
