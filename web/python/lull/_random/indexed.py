"""Manages collections of random generators with one for each item, as in `generators[item]`.

The first map leaves their states as they are, so it draws the same numbers as a plain loop. A
second map must not repeat those numbers, so each later map reseeds every generator from its
original state and a number that identifies the map (`repetition`).
"""

from __future__ import annotations

import hashlib

from lull._base.generators import (
    GeneratorState,
    RandomGenerator,
    generator_digest,
    generator_state,
    seed_generator,
    set_generator_state,
)
from lull._random.entropy import seed_bytes
from lull._random.states import same_state
from lull._values.encoder import Encoder

SHARED_INDEXED_ERROR = (
    "Several items draw from one random generator in a list or dictionary, so workers would repeat "
    "its numbers. Create it inside the function, or give it a variable."
)
# Comparing states after every item is slow, so only this many generators are watched.
_WATCHED = 32


class IndexedGenerators:
    """Tracks which of a map's items has drawn from each random generator in a collection."""

    def __init__(self) -> None:
        self.repetition = 0
        self.origins: dict[int, tuple[RandomGenerator, GeneratorState]] = {}
        """Maps the id of each random generator to the generator and its original state."""
        self._starts: list[tuple[RandomGenerator, GeneratorState]] = []
        """Pairs each random generator with the state that it must have at the next item's start."""
        self._owners: dict[int, int] = {}
        """The first item to use each random generator (by id), to detect items that share one."""

    def load(self, generators: list[RandomGenerator], keeps_owners: bool = True) -> None:
        self.set_repetition(0)
        former, self._starts = self.origins, [(one, generator_state(one)) for one in generators]
        self.origins = {id(pair[0]): former.pop(id(pair[0]), pair) for pair in self._starts}
        for generator, origin in former.values():
            set_generator_state(generator, origin)
        kept = self._owners.keys() & self.origins.keys() if keeps_owners else ()
        self._owners = {key: self._owners[key] for key in kept}

    def set_repetition(self, count: int) -> None:
        if count != self.repetition:
            for generator, origin in self.origins.values():
                set_generator_state(generator, origin)
                if count:
                    seed_generator(generator, base_seed(generator, count))
            self._starts = [(one, generator_state(one)) for one, _ in self._starts]
            self.repetition, self._owners = count, {}

    def by_label(self) -> dict[str, RandomGenerator]:
        """Returns the watched generators, by names that another worker gives its copies too."""
        found: dict[str, RandomGenerator] = {}
        for generator, _ in self._starts[:_WATCHED]:
            # Several may have the same seed on purpose.
            label = generator_digest(generator)
            while label in found:
                label += "+"
            found[label] = generator
        return found

    def rewind(self) -> None:
        for generator, start in self._starts:
            set_generator_state(generator, start)

    def end_item(self, item: int, rewinds: bool) -> tuple[list[RandomGenerator], bool]:
        """Returns the generators that a finished item drew from, and whether it shared one.

        A generator is shared if another item drew from it earlier. With `rewinds`, the generators
        are reset to the states that they had before this item.
        """
        used = []
        for at, state in self.changed_states(_WATCHED).items():
            generator, start = self._starts[at]
            used.append(generator)
            if rewinds:
                set_generator_state(generator, start)
            else:
                self._starts[at] = generator, state
        return used, self.claim(used, item)

    def claim(self, generators: list[RandomGenerator], item: int) -> bool:
        """Records that a map's item drew from `generators`, and returns whether another did."""
        return bool({self._owners.setdefault(id(one), item) for one in generators} - {item})

    def changed_states(self, limit: int | None = None) -> dict[int, GeneratorState]:
        """Returns {index: current state} for the generators that have left their start states.

        A start state is recorded by `load`, and updated by `set_repetition` and `end_item`. With
        `limit`, only the first `limit` generators are compared.
        """
        pairs = [(generator_state(one), start) for one, start in self._starts[:limit]]
        return {at: now for at, (now, start) in enumerate(pairs) if not same_state(now, start)}

    def restore(self, changed_states: dict[int, GeneratorState]) -> None:
        for at, state in changed_states.items():
            set_generator_state(self._starts[at][0], state)


def base_seed(generator: RandomGenerator, salt: int | None) -> int:
    """Derives a new seed from a generator's state and `salt`, or a random one if `salt` is None."""
    key = seed_bytes(16) if salt is None else Encoder({}).encode((generator_state(generator), salt))
    return int.from_bytes(hashlib.sha256(key).digest()[:16], "little")
