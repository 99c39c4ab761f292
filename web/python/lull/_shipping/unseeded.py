"""Recognises a global random generator that the script has neither seeded nor used.

Such a generator's state differs in every run and can be ignored. A seeded generator's state
matters, because results saved for one seed are not valid for another.
"""

from __future__ import annotations

import random
import sys

from lull._random.states import is_fresh_from_system, system_entropy_of


def is_unseeded(module: str) -> bool:
    """Whether the global generator of `module` ("random" or "numpy.random") is still untouched."""
    return is_fresh_from_system(random.getstate()) if module == "random" else _is_numpy_unseeded()


def _is_numpy_unseeded() -> bool:
    numpy = sys.modules["numpy.random"]
    generator = numpy.mtrand._rand._bit_generator
    if type(generator) is not numpy.MT19937 or (entropy := system_entropy_of(generator)) is None:
        return False
    now, initial = generator.state["state"], numpy.MT19937(entropy).state["state"]
    return bool(now["pos"] == initial["pos"] and (now["key"] == initial["key"]).all())
