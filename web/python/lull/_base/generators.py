"""Provides one interface to the random generators of the standard library and NumPy."""

from __future__ import annotations

import json
import random
import sys
from typing import TYPE_CHECKING, Any, Union

from lull._base.digests import digest_of

if TYPE_CHECKING:
    import numpy.random as np_random

RandomGenerator = Union[random.Random, "np_random.Generator", "np_random.RandomState"]
GeneratorState = Union[tuple[Any, ...], dict[str, Any]]
"""The state of a generator is a tuple for `random`, and a dictionary for NumPy."""


def is_generator(value: Any) -> bool:
    kind = type(value)
    if issubclass(kind, random.Random):
        return not issubclass(kind, random.SystemRandom)
    numpy = sys.modules.get("numpy.random")
    return numpy is not None and issubclass(kind, (numpy.Generator, numpy.RandomState))


def default_generators() -> dict[str, RandomGenerator]:
    """Returns the global generators of `random` and, if imported, `numpy.random`, by module."""
    found = {"random": vars(random)["_inst"]}
    if "numpy.random" in sys.modules:
        found["numpy.random"] = sys.modules["numpy.random"].mtrand._rand
    return found


def generator_state(generator: Any) -> Any:
    if isinstance(generator, random.Random):
        return generator.getstate()
    if hasattr(generator, "get_state"):
        return generator.get_state(legacy=False)
    return generator.bit_generator.state


def generator_digest(generator: Any) -> str:
    """Returns a digest of a random generator's state, which is the same here and on donors."""
    text = json.dumps(generator_state(generator), default=lambda one: one.tolist(), sort_keys=True)
    return digest_of(text.encode())


def seed_sequence_of(generator: Any) -> object:
    """Returns the seed sequence of a NumPy RandomState, first giving it one if it has none.

    RandomState's methods cannot be patched, but reseeding discards the sequence. A different return
    value therefore shows that the generator was reseeded.
    """
    bits = generator._bit_generator
    if bits._seed_seq is None:
        state = generator.get_state(legacy=False)
        bits.__init__(0)
        generator.set_state(state)
    return bits._seed_seq


def set_generator_state(generator: Any, state: Any) -> None:
    if isinstance(generator, random.Random):
        generator.setstate(state)
    elif hasattr(generator, "set_state"):
        generator.set_state(state)
    else:
        generator.bit_generator.state = state


def seed_generator(generator: Any, seed: int) -> None:
    if isinstance(generator, random.Random):
        generator.seed(seed)
    elif hasattr(generator, "bit_generator"):
        # Unlike setting the state, this also replaces the sequence that `spawn` derives from.
        generator.bit_generator.__init__(seed)
    elif (name := type(generator._bit_generator).__name__) == "MT19937":
        generator.seed([seed >> shift & 0xFFFFFFFF for shift in range(0, 192, 32)])
    else:
        generator.set_state(getattr(sys.modules["numpy.random"], name)(seed).state)
