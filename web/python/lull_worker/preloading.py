"""Imports modules that later jobs will reuse, and checks that they keep no random state."""

from __future__ import annotations

import importlib
import os
import sys
from collections.abc import Iterable

from lull._base.generators import default_generators
from lull._random.draws import Draws
from lull._random.entropy import Entropy

# These imports draw entropy harmlessly: SciPy for the examples in four docstrings, and
# multiprocessing for the key that `renew_authentication_key` replaces.
_HARMLESS_DRAWS = {"scipy.stats": 4, "multiprocessing": 1}


class _FailedImport:
    """An import finder that raises the error of a module's failed import again.

    A second attempt would trip over what the first has left.
    """

    def __init__(self, name: str, error: Exception) -> None:
        self._name, self._error = name, error

    def find_spec(self, name: str, path: object = None, target: object = None) -> None:
        if name == self._name:
            raise self._error


def _import_once(name: str) -> None:
    parent = name.rpartition(".")[0]
    if parent:
        _import_once(parent)
    try:
        importlib.import_module(name)
    except Exception as error:
        sys.meta_path.insert(0, _FailedImport(name, error))
        raise


def import_for_reuse(modules: Iterable[str], entropy: Entropy) -> bool:
    """Imports the modules, and returns whether other jobs may reuse them.

    They may not if the imports drew random numbers other than the harmless ones, or may have kept a
    generator.
    """
    draws = Draws(entropy)
    draws.watch(default_generators().items())
    # Not even a docstring may show one job's numbers to the next.
    entropy.begin(b"preload")
    try:
        for name in modules:
            _import_once(name)
        entropy.other_draws -= sum(n for name, n in _HARMLESS_DRAWS.items() if name in sys.modules)
        return not draws.take()
    finally:
        entropy.begin(None)


def renew_authentication_key() -> None:
    if multiprocessing := sys.modules.get("multiprocessing"):
        multiprocessing.current_process().authkey = os.urandom(32)
