"""Gives each item its own random stream.

Every worker loads the same generators in the same state, so without this all workers would draw
the same numbers. An item's stream depends only on that state and the item's index.
"""

from __future__ import annotations

import hashlib
import os
from typing import Any, Callable

from lull._base.generators import (
    default_generators,
    generator_state,
    seed_generator,
    set_generator_state,
)
from lull._random.discovery import find_generators
from lull._values.encoder import Encoder

# Comparing states after every item is slow, so only this many indexed generators are watched.
_WATCHED = 32


class Streams:
    """`salt` separates jobs that capture the same generator; with None its state is ignored.

    So is the state of a generator that `is_overridden` by the job's seed.
    """

    def __init__(
        self,
        roots: list[Any],
        default_seeds: dict[str, int],
        salt: int | None,
        is_overridden: Callable[[Any], bool],
    ) -> None:
        defaults = default_generators()
        for name in defaults.keys() & default_seeds.keys():
            seed_generator(defaults[name], default_seeds[name])
        shared, indexed = find_generators(roots, ignored={id(one) for one in defaults.values()})
        self.replaces_captured = bool(shared)
        self.shared_generators = shared = [*defaults.values(), *shared]
        self._shared = [
            (one, _base_seed(one, None if is_overridden(one) else salt)) for one in shared
        ]
        # With `generators[item]`, each belongs to one item and draws what it draws in a loop.
        self._indexed = self._loaded = [(one, generator_state(one)) for one in indexed]
        self._repetition = 0
        self.generator_ids = {id(generator) for generator in (*shared, *indexed)}
        self.owners: dict[int, tuple[int, Any]] = {}
        """By the id of an indexed generator: the item that has drawn from it, and itself."""
        self._begun: set[int] = set()
        self._previous_failed = False
        self.set_repetition(salt or 0)

    def set_repetition(self, count: int) -> None:
        """A loop would have advanced the indexed generators, so a repetition gets new numbers."""
        if count != self._repetition:
            for generator, state in self._loaded:
                set_generator_state(generator, state)
                if count:
                    seed_generator(generator, _base_seed(generator, count))
            self._indexed = [(one, generator_state(one)) for one, _ in self._loaded]
            self._repetition, self.owners = count, {}

    def begin_item(self, index: int) -> None:
        if self._indexed:
            # An item that runs again must draw what it drew before.
            if self._previous_failed or index in self._begun:
                for generator, initial in self._indexed:
                    set_generator_state(generator, initial)
            self._begun.add(index)
            self._previous_failed = True

    def seed_by_index(self, index: int) -> None:
        for generator, base in self._shared:
            seed_generator(generator, base << 64 | index)

    def end_item(self, index: int) -> list[Any]:
        """Returns the indexed generators that it has used. Raises if another item has too."""
        if not self._indexed:
            return []
        self._previous_failed = False
        used = [self._indexed[at] for at in self._used(self._indexed[:_WATCHED])]
        for generator, initial in used:
            set_generator_state(generator, initial)
        if any(self.owners.setdefault(id(rng), (index, rng))[0] != index for rng, _ in used):
            raise RuntimeError(
                "Several items draw from one random generator in a list or dictionary, so donors "
                "would repeat its numbers. Create it inside the function, or give it a variable."
            )
        return [generator for generator, _ in used]

    def snapshot(self) -> Any:
        indexed = {at: generator_state(self._indexed[at][0]) for at in self._used(self._indexed)}
        return [generator_state(generator) for generator in self.shared_generators], indexed

    def restore(self, snapshot: Any) -> None:
        shared, indexed = snapshot
        for generator, state in zip(self.shared_generators, shared):
            set_generator_state(generator, state)
        for at, state in indexed.items():
            set_generator_state(self._indexed[at][0], state)

    @staticmethod
    def _used(generators: list[tuple[Any, Any]]) -> list[int]:
        states = ((generator_state(generator), initial) for generator, initial in generators)
        return [at for at, (now, initial) in enumerate(states) if not same_state(now, initial)]


def same_state(a: Any, b: Any) -> bool:
    # NumPy's states contain arrays, which do not compare to a single truth value.
    return bool(a == b) if isinstance(a, tuple) else Encoder({}).encode(a) == Encoder({}).encode(b)


def _base_seed(generator: Any, salt: int | None) -> int:
    key = os.urandom(16) if salt is None else Encoder({}).encode((generator_state(generator), salt))
    return int.from_bytes(hashlib.sha256(key).digest()[:16], "little")
