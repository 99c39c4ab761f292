"""Imports modules for several jobs at once, so that none of them inherits a random state."""

from __future__ import annotations

import importlib
import os
import sys
from collections.abc import Iterable

from lull._base.generators import default_generators
from lull._random.entropy import Entropy
from lull_worker.draws import Draws

# For the examples in four docstrings, and for the key that `renew_authentication_key` replaces.
_HARMLESS_DRAWS = {"scipy.stats": 4, "multiprocessing": 1}


def import_for_reuse(modules: Iterable[str], entropy: Entropy) -> bool:
    """False if they have drawn other random numbers, or may have kept a generator."""
    draws = Draws(entropy)
    draws.watch(default_generators().items())
    # Not even a docstring may show one job's numbers to the next.
    entropy.begin(b"preload")
    try:
        for name in modules:
            importlib.import_module(name)
        entropy.draws -= sum(n for name, n in _HARMLESS_DRAWS.items() if name in sys.modules)
        return not draws.take()
    finally:
        entropy.begin(None)


def renew_authentication_key() -> None:
    if multiprocessing := sys.modules.get("multiprocessing"):
        multiprocessing.current_process().authkey = os.urandom(32)
