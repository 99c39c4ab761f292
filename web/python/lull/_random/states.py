"""Compares the states of random generators, and infers from a state whether it was seeded."""

from __future__ import annotations

import functools
import random
import sys
from collections.abc import Sequence
from typing import Any, Callable

from lull._base.generators import GeneratorState, RandomGenerator, generator_state, seed_sequence_of
from lull._protocol.default_states import TWISTER_WORDS
from lull._values.encoder import Encoder

# NumPy gives an unseeded generator 128 bits of entropy.
_SYSTEM_ENTROPY_MIN = 2**64
# Replaying this many blocks of a Mersenne Twister takes about a tenth of a second.
_REPLAYED_BLOCKS_MAX = 2**15
_BLOCKS_PER_STEP = 2**7


def same_state(a: GeneratorState, b: GeneratorState) -> bool:
    # NumPy's states contain arrays, which do not compare to a single truth value.
    return bool(a == b) if isinstance(a, tuple) else Encoder({}).encode(a) == Encoder({}).encode(b)


class GeneratorWatch:
    """Tells whether a generator has been used since now, or a NumPy RandomState reseeded."""

    def __init__(self, generator: Any) -> None:
        self.generator = generator
        is_legacy = hasattr(generator, "get_state") and not isinstance(generator, random.Random)
        self._sequence = seed_sequence_of(generator) if is_legacy else None
        self._state, self._children = generator_state(generator), self._spawned()

    def _spawned(self) -> object:
        return getattr(self._current_sequence(), "n_children_spawned", 0)

    def _current_sequence(self) -> object:
        return getattr(getattr(self.generator, "_bit_generator", None), "_seed_seq", None)

    def is_reseeded(self) -> bool:
        return self._sequence is not None and self._sequence is not self._current_sequence()

    def is_used(self) -> bool:
        is_drawn = not same_state(generator_state(self.generator), self._state)
        return (is_drawn or self._spawned() != self._children) and not self.is_reseeded()


def seeded_test(generator: RandomGenerator) -> Callable[[], bool]:
    """Returns a function that tells whether the generator's current state comes from a seed.

    The state is captured now, but the check is slow, so it runs only on demand. If in doubt, it
    returns True.
    """
    state = generator_state(generator)
    if isinstance(generator, random.Random):
        return functools.cache(lambda: not is_fresh_from_system(state))
    bits = generator._bit_generator
    entropy, is_legacy = system_entropy_of(bits), getattr(bits, "_seed_seq", None) is None

    def is_seeded() -> bool:
        if state["bit_generator"] != "MT19937":
            return entropy is None
        words = state["state"]["key"]
        if is_legacy:
            return not _has_random_key(words.tolist())
        return entropy is None or not _follows_from(entropy, words)

    return functools.cache(is_seeded)


def system_entropy_of(bit_generator: object) -> int | None:
    """Returns the system entropy that a NumPy bit generator was created from, or None.

    It is None if the generator was given a seed, at its creation or later through `seed()`.
    """
    entropy = getattr(getattr(bit_generator, "_seed_seq", None), "entropy", None)
    return entropy if type(entropy) is int and entropy >= _SYSTEM_ENTROPY_MIN else None


def is_fresh_from_system(state: Any) -> bool:
    """Whether a `random.Random` in this state has been neither seeded nor used."""
    is_twister = type(state) is tuple and len(state) == 3 and type(state[1]) is tuple
    return is_twister and state[1][TWISTER_WORDS:] == (TWISTER_WORDS,) and _has_random_key(state[1])


def _has_random_key(words: Sequence[int]) -> bool:
    """Whether the Mersenne Twister state `words` was initialised from the system's entropy.

    It recovers the seed array by inverting the algorithm's `init_by_array`. With system entropy,
    nearly all words of that array differ, whereas a program's seed is short and so repeats.
    """

    def mixed(word: int, factor: int) -> int:
        return (word ^ word >> 30) * factor

    # NumPy expands an integer seed as the first pass of `init_by_array` begins.
    if words[0] != 2**31 or words[1] == (mixed(words[0], 1812433253) + 1) % 2**32:
        return False
    initial, first_pass, key = 19650218, 0, set()
    for at in range(1, TWISTER_WORDS):
        initial, previous = (mixed(initial, 1812433253) + at) % 2**32, first_pass
        first_pass = ((words[at] + at) ^ mixed(words[at - 1], 1566083941)) % 2**32
        key.add((first_pass - (initial ^ mixed(previous, 1664525))) % 2**32)
    return len(key) > 0.99 * TWISTER_WORDS


def _follows_from(entropy: int, words: Any) -> bool:
    """Whether a Mersenne Twister that is seeded with `entropy` reaches the state `words`.

    Replaying its draws, up to a limit, is the only way to detect a call of `set_state`.
    """
    twister = sys.modules["numpy.random"].MT19937
    replay, target = twister(entropy), twister(0)
    if (replay.state["state"]["key"] == words).all():
        return True
    target.state = {"bit_generator": "MT19937", "state": {"key": words, "pos": 0}}
    block_start = target.random_raw(4)
    replay.random_raw(TWISTER_WORDS - replay.state["state"]["pos"])
    for _ in range(_REPLAYED_BLOCKS_MAX // _BLOCKS_PER_STEP):
        blocks = replay.random_raw((_BLOCKS_PER_STEP, TWISTER_WORDS))
        if (blocks[:, :4] == block_start).all(axis=1).any():
            return True
    return False
