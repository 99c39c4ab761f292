"""Recognises a default generator that the script has neither seeded nor used.

Its state differs in every run and means nothing, but results for one seed are stale for another.
"""

from __future__ import annotations

import random
import sys

from lull._random.states import is_fresh_from_system, system_entropy_of


def is_unseeded(module: str) -> bool:
    """`module` is "random" or "numpy.random"."""
    return is_fresh_from_system(random.getstate()) if module == "random" else _is_numpy_unseeded()


def _is_numpy_unseeded() -> bool:
    numpy = sys.modules["numpy.random"]
    generator = numpy.mtrand._rand._bit_generator
    if type(generator) is not numpy.MT19937 or (entropy := system_entropy_of(generator)) is None:
        return False
    now, initial = generator.state["state"], numpy.MT19937(entropy).state["state"]
    return bool(now["pos"] == initial["pos"] and (now["key"] == initial["key"]).all())
