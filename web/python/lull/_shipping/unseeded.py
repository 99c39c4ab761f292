"""Recognises a default generator that the script has neither seeded nor used.

Its state differs in every run and means nothing, but results for one seed are stale for another.
"""

from __future__ import annotations

import random
import sys

_TWISTER_WORDS = 624


def is_unseeded(module: str) -> bool:
    """`module` is "random" or "numpy.random"."""
    return _is_random_unseeded() if module == "random" else _is_numpy_unseeded()


def _is_numpy_unseeded() -> bool:
    numpy = sys.modules["numpy.random"]
    generator = numpy.mtrand._rand._bit_generator
    # `seed` discards this sequence. The system's entropy has 128 bits.
    entropy = getattr(getattr(generator, "_seed_seq", None), "entropy", None)
    if type(generator) is not numpy.MT19937 or type(entropy) is not int or entropy < 2**64:
        return False
    now, initial = generator.state["state"], numpy.MT19937(entropy).state["state"]
    return bool(now["pos"] == initial["pos"] and (now["key"] == initial["key"]).all())


def _is_random_unseeded() -> bool:
    """Recovers the key by undoing both passes of the Mersenne Twister's `init_by_array`.

    The system's entropy fills all its words, whereas a seed is short and is repeated.
    """
    *state, position = random.getstate()[1]
    if (state[0], position) != (2**31, _TWISTER_WORDS):
        return False

    def mixed(word: int, factor: int) -> int:
        return (word ^ word >> 30) * factor

    initial, first_pass, key = 19650218, 0, set()
    for at in range(1, _TWISTER_WORDS):
        initial, previous = (mixed(initial, 1812433253) + at) % 2**32, first_pass
        first_pass = ((state[at] + at) ^ mixed(state[at - 1], 1566083941)) % 2**32
        key.add((first_pass - (initial ^ mixed(previous, 1664525))) % 2**32)
    return len(key) > 0.99 * _TWISTER_WORDS
