"""Observes how generators are seeded, which their state does not show."""

from __future__ import annotations

import functools
import math
import random
import sys
from types import FrameType
from typing import Any, Callable

from lull._base.generators import seed_sequence_of
from lull._random.entropy import Entropy

# NumPy gives an unseeded generator 128 bits of entropy.
_ENTROPY_MIN = 2**96
_HASH_MODULUS = 2**61 - 1


def _portable_seed(seed: Any) -> Any:
    """A float seeds by its hash, so this returns the unsigned hash of a 64-bit Python."""
    if not isinstance(seed, float) or math.isnan(seed):
        return seed
    if math.isinf(seed):
        return hash(seed) % 2**64
    numerator, denominator = abs(seed).as_integer_ratio()
    size = numerator * pow(denominator, -1, _HASH_MODULUS) % _HASH_MODULUS
    signed = -size if seed < 0 else size
    return (-2 if signed == -1 else signed) % 2**64


class Seedings:
    """Hooks into the standard library's generators and NumPy's default one. Create it only once.

    `before` gets the generator, and the calling frame if that chose the seed. `after` gets the
    generator, and whether it was given a seed or a state.
    """

    def __init__(
        self,
        entropy: Entropy,
        before: Callable[[Any, FrameType | None], None],
        after: Callable[[Any, bool], None],
    ) -> None:
        self._entropy, self._before, self._after = entropy, before, after
        self.recent: set[int] = set()
        self._explicit: set[int] = set()
        self._hook_standard_library()
        if "numpy.random" in sys.modules:
            self._hook_numpy(sys.modules["numpy.random"])

    def _hook_standard_library(self) -> None:
        seed, setstate = random.Random.seed, random.Random.setstate

        def recording_seed(generator: Any, a: Any = None, version: int = 2) -> None:
            self._record(generator, a is not None, None if a is None else sys._getframe(1))
            seed(generator, self._entropy.seed() if a is None else _portable_seed(a), version)
            self._after(generator, a is not None)

        def recording_setstate(generator: Any, state: Any) -> None:
            self._record(generator, True, None)
            setstate(generator, state)
            self._after(generator, True)

        type.__setattr__(random.Random, "seed", recording_seed)
        type.__setattr__(random.Random, "setstate", recording_setstate)
        # The module's functions were bound to the original methods.
        default = vars(random)["_inst"]
        vars(random).update(seed=default.seed, setstate=default.setstate)

    def _hook_numpy(self, module: Any) -> None:
        original_seed, original_set_state = module.seed, module.set_state
        module.bit_generator.randbits = self._entropy.random_bits

        @functools.wraps(original_seed)
        def recording_seed(seed: Any = None) -> None:
            caller = None if seed is None else sys._getframe(1)
            self._record(module.mtrand._rand, seed is not None, caller)
            original_seed(seed)
            self._after(module.mtrand._rand, seed is not None)

        @functools.wraps(original_set_state)
        def recording_set_state(state: Any) -> None:
            self._record(module.mtrand._rand, True, None)
            original_set_state(state)
            self._after(module.mtrand._rand, True)

        for holder in (module, module.mtrand):
            vars(holder).update(seed=recording_seed, set_state=recording_set_state)

    def _record(self, generator: Any, is_explicit: bool, caller: FrameType | None) -> None:
        self.recent.add(id(generator))
        (self._explicit.add if is_explicit else self._explicit.discard)(id(generator))
        self._before(generator, caller)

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
        """Since `mark` was made and `recent` cleared."""
        if mark is None:
            return id(generator) in self.recent
        return generator._bit_generator._seed_seq is not mark
