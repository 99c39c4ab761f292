"""Detects a use of a seeded generator that has two readings.

A standard pool copies a generator in a `partial` for each chunk, and a call may copy a global one.
Every call then draws the same numbers, which is a bug in one program and the point of another.
"""

from __future__ import annotations

import copy
import functools
from typing import Any, Callable

from lull._base.generators import RandomGenerator
from lull._random.states import GeneratorWatch

_CAUSE = "A call draws from a seeded random generator in a partial, a method's object or a copy"
AMBIGUOUS_IN_POOL = (
    f"{_CAUSE}. Pass streams=True to give each call numbers of its own, or streams=False for a "
    "standard pool's numbers, which repeat from copy to copy."
)


class AmbiguousDraws:
    """Watches the generators of one call at a time, from just after Lull has seeded them."""

    def __init__(self) -> None:
        self._originals: dict[int, tuple[GeneratorWatch, Callable[[], bool]]] = {}
        self._copies: dict[int, tuple[GeneratorWatch, int]] = {}
        self._bound: set[int] = set()

    def watch(
        self, generators: list[tuple[RandomGenerator, Callable[[], bool]]], bound: set[int]
    ) -> None:
        """Each generator comes with a test of whether the program has seeded it.

        `bound` has the id of a seeded one in the mapped function, which must not be used at all.
        """
        self._originals = {id(one): (GeneratorWatch(one), test) for one, test in generators}
        self._copies, self._bound = {}, bound
        if generators:
            _copy_listeners()[:] = [self._on_copy]

    def release(self, generator: RandomGenerator) -> None:
        """Stops watching a generator that the call seeds, since both readings then agree."""
        self._originals.pop(id(generator), None)
        self._copies.pop(id(generator), None)

    def take(self) -> bool:
        """Returns whether the call has made an ambiguous draw, and stops watching."""
        originals, copies, self._originals, self._copies = self._originals, self._copies, {}, {}
        copied = {source for twin, source in copies.values() if twin.is_used()}
        for key in (copied | self._bound) & originals.keys():
            original, is_seeded = originals[key]
            if key in self._bound and (key in copied or original.is_used()):
                return True
            # If the original advances too, each call's copy differs in a loop as well.
            if key in copied and not (original.is_used() or original.is_reseeded()) and is_seeded():
                return True
        return False

    def _on_copy(self, original: object, twin: object) -> None:
        if id(original) in self._originals:
            self._copies[id(twin)] = GeneratorWatch(twin), id(original)


@functools.cache
def _copy_listeners() -> list[Callable[[object, object], None]]:
    """Hooks `copy.copy` and `copy.deepcopy`, since NumPy's generators cannot be patched."""
    listeners, reconstruct = list[Callable[[object, object], None]](), vars(copy)["_reconstruct"]

    def observed(original: object, *arguments: Any, **options: Any) -> object:
        twin = reconstruct(original, *arguments, **options)
        for listener in listeners:
            listener(original, twin)
        return twin

    vars(copy)["_reconstruct"] = observed
    return listeners
