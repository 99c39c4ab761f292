"""Gives each item its own random stream.

Every worker loads the same generators in the same state, so without this all workers would draw
the same numbers. An item's stream depends only on that state and the item's index.
"""

from __future__ import annotations

import functools
import gc
import hashlib
import itertools
import os
import random
import sys
import types
from collections.abc import Iterable
from typing import Any

from lull._generators import generator_state, is_generator, seed_generator, set_generator_state
from lull._modules import is_own_module
from lull._values.encoder import Encoder
from lull._values.instances import attributes_of

# How many elements of a collection are searched, and how many indexed generators are watched.
_SAMPLE = 32
_ATOMS = frozenset((int, float, str, bytes, bool, type(None)))


class Streams:
    """`salt` separates jobs that capture the same generator; with None its state is ignored."""

    def __init__(self, roots: list[Any], default_seeds: dict[str, int], salt: int | None) -> None:
        defaults = {"random": vars(random)["_inst"]}
        if "numpy.random" in sys.modules:
            defaults["numpy.random"] = sys.modules["numpy.random"].mtrand._rand
        for name in defaults.keys() & default_seeds.keys():
            seed_generator(defaults[name], default_seeds[name])
        shared, indexed = _find_generators([*defaults.values(), *roots])
        self._shared = [(generator, _base_seed(generator, salt)) for generator in shared]
        # With `generators[item]`, each belongs to one item and draws what it draws in a loop.
        if salt:
            for generator in indexed:
                seed_generator(generator, _base_seed(generator, salt))
        self._indexed = [(generator, generator_state(generator)) for generator in indexed]
        self._owners: dict[int, int] = {}
        self._begun: set[int] = set()

    def begin_item(self, index: int) -> None:
        if self._indexed and index in self._begun:
            # A retry draws what the first attempt drew.
            for generator, initial in self._indexed:
                set_generator_state(generator, initial)
        if self._indexed:
            self._begun.add(index)
        for generator, base in self._shared:
            seed_generator(generator, base << 64 | index)

    def end_item(self, index: int) -> None:
        """Raises if a generator that looked like one item's own turns out to be shared."""
        used = self._used(self._indexed[:_SAMPLE]) if self._indexed else ()
        for at in used:
            set_generator_state(*self._indexed[at])
        if any(self._owners.setdefault(at, index) != index for at in used):
            raise RuntimeError(
                "Several items draw from one random generator in a list or dictionary, so donors "
                "would repeat its numbers. Create it inside the function, or give it a variable."
            )

    def snapshot(self) -> Any:
        indexed = {at: generator_state(self._indexed[at][0]) for at in self._used(self._indexed)}
        return [generator_state(generator) for generator, _ in self._shared], indexed

    def restore(self, snapshot: Any) -> None:
        shared, indexed = snapshot
        for (generator, _), state in zip(self._shared, shared):
            set_generator_state(generator, state)
        for at, state in indexed.items():
            set_generator_state(self._indexed[at][0], state)

    @staticmethod
    def _used(generators: list[tuple[Any, Any]]) -> list[int]:
        states = ((generator_state(generator), initial) for generator, initial in generators)
        return [at for at, (now, initial) in enumerate(states) if not _same_state(now, initial)]


def _same_state(a: Any, b: Any) -> bool:
    # NumPy's states contain arrays, which do not compare to a single truth value.
    return bool(a == b) if isinstance(a, tuple) else Encoder({}).encode(a) == Encoder({}).encode(b)


def _base_seed(generator: Any, salt: int | None) -> int:
    key = os.urandom(16) if salt is None else Encoder({}).encode((generator_state(generator), salt))
    return int.from_bytes(hashlib.sha256(key).digest()[:16], "little")


def _find_generators(roots: list[Any]) -> tuple[list[Any], list[Any]]:
    """Those that all items share, and those that are one of several in a collection."""
    seen: dict[int, Any] = {}

    def search(start: Iterable[Any], found_collections: list[Any] | None = None) -> list[Any]:
        found, pending = [], list(start)
        for value in pending:
            if type(value) in _ATOMS or id(value) in seen:
                continue
            seen[id(value)] = value
            if is_generator(value):
                found.append(value)
            elif not issubclass(type(value), (list, tuple, dict)):
                pending += _members(value)
            elif found_collections is None:
                pending += itertools.islice(_collection_values(value), _SAMPLE)
            else:
                found_collections.append(value)
        return found

    found_collections: list[Any] = []
    named = search(roots, found_collections)
    inside: list[Any] = []
    alone: list[Any] = []
    for collection in found_collections:
        elements = iter(_collection_values(collection))
        found = search(itertools.islice(elements, _SAMPLE))
        found += search(elements) if found else []
        (alone if len(found) == 1 else inside).extend(found)
    return named + alone, inside


def _collection_values(collection: Any) -> Iterable[Any]:
    values: Iterable[Any] = collection.values() if isinstance(collection, dict) else collection
    return values


def _members(value: Any) -> Iterable[Any]:
    kind = type(value)
    if issubclass(kind, types.ModuleType):
        return _public_values(vars(value)) if is_own_module(value.__name__) else ()
    if issubclass(kind, type):
        return [*vars(value).values(), *value.__bases__] if is_own_module(value.__module__) else ()
    if kind is types.FunctionType:
        is_own = is_own_module(value.__globals__.get("__name__") or "__main__")
        return [
            *(value.__closure__ or ()),
            *(value.__defaults__ or ()),
            *(value.__kwdefaults__ or {}).values(),
            *vars(value).values(),
            *(_public_values(value.__globals__) if is_own else ()),
        ]
    if kind is functools.partial:
        return [value.func, *value.args, *value.keywords.values()]
    if kind in (types.CellType, types.MethodType, types.BuiltinMethodType, property):
        return gc.get_referents(value)
    if kind in (classmethod, staticmethod):
        return [value.__func__]
    return [kind, *attributes_of(value).values()]


def _public_values(variables: dict[str, Any]) -> list[Any]:
    return [value for name, value in variables.items() if not name.endswith("__")]
