"""Encodes and validates the states of the generators behind `random` and `numpy.random`."""

from __future__ import annotations

import math
import struct

from lull._base.generators import GeneratorState
from lull._values.registry import require_type

DEFAULT_SOURCES = ("random", "numpy.random")
TWISTER_WORDS = 624
FROM_ENTROPY = b""
"""The encoded state of a random generator on which `seed()` was called without an argument."""

# A state has the Mersenne Twister's words and position, and a cached normal variate, if any.
_TWISTER_STATE = struct.Struct(f"<{TWISTER_WORDS + 1}I?d")


def pack_default_state(state: GeneratorState) -> bytes:
    if isinstance(state, tuple):
        _, numbers, variate = state
        return _TWISTER_STATE.pack(*numbers, variate is not None, variate or 0)
    words, position = state["state"]["key"].tolist(), state["state"]["pos"]
    return _TWISTER_STATE.pack(*words, position, state["has_gauss"], state["gauss"])


def unpack_default_state(source: str, data: bytes) -> tuple[object, ...]:
    """Decodes a random generator's state for `random.setstate` or `numpy.random.set_state`.

    `source` is "random" or "numpy.random". Raises a ValueError for a state that could crash the
    generator, or make it loop forever.
    """
    if len(data) != _TWISTER_STATE.size:
        raise ValueError("A generator's state is malformed.")
    *words, position, has_variate, variate = _TWISTER_STATE.unpack(data)
    is_varied = len(set(words)) > TWISTER_WORDS // 2
    if not (is_varied and position <= TWISTER_WORDS and math.isfinite(variate)):
        raise ValueError("A generator's state is malformed.")
    if source == "random":
        return 3, (*words, position), variate if has_variate else None
    return "MT19937", words, position, int(has_variate), variate


def check_default_states(pairs: object) -> None:
    """Validates the random generator states that a donor has sent, and raises if one is invalid.

    Each pair must hold the name "random" or "numpy.random", and an encoded state.
    """
    if len(checked := require_type(pairs, tuple, list)) > len(DEFAULT_SOURCES):
        raise ValueError("There are too many generators.")
    for pair in checked:
        source, data = require_type(pair, tuple, list)
        if require_type(source, str) not in DEFAULT_SOURCES:
            raise ValueError("The generator is unknown.")
        if require_type(data, bytes) != FROM_ENTROPY:
            unpack_default_state(source, data)
