"""Notices a random generator that an item creates and leaves behind, as in a cache or a global.

Every worker would create its own, and repeat the others' numbers. It cannot get a stream for each
item: its first item has drawn from it before anyone can know that it will be kept.
"""

from __future__ import annotations

import random
import sys
import time
from typing import Any

from lull._generators import generator_state
from lull_worker.discovery import find_generators
from lull_worker.streams import same_state

_SEARCHED_OBJECTS = 5_000
# Short items run for this many times the duration of a search before the next one.
_SEARCH_INTERVAL = 100
# NumPy gives an unseeded generator 128 bits of entropy.
_ENTROPY_MIN = 2**96
_REMEDY = "Create it outside the function, or anew for each item."


class Seedings:
    """Records by id how the standard library's generators were seeded. Create it only once."""

    def __init__(self) -> None:
        self.recent: set[int] = set()
        self._explicit: set[int] = set()
        seed, setstate = random.Random.seed, random.Random.setstate

        def recording_seed(generator: Any, a: Any = None, version: int = 2) -> None:
            self._record(id(generator), a is None)
            seed(generator, a, version)

        def recording_setstate(generator: Any, state: Any) -> None:
            self._record(id(generator), False)
            setstate(generator, state)

        type.__setattr__(random.Random, "seed", recording_seed)
        type.__setattr__(random.Random, "setstate", recording_setstate)
        # The module's functions were bound to the original methods.
        default = vars(random)["_inst"]
        vars(random).update(seed=default.seed, setstate=default.setstate)

    def _record(self, key: int, from_entropy: bool) -> None:
        self.recent.add(key)
        (self._explicit.discard if from_entropy else self._explicit.add)(key)

    def is_unseeded(self, generator: Any) -> bool:
        if isinstance(generator, random.Random):
            return id(generator) not in self._explicit
        entropy = getattr(generator._bit_generator._seed_seq, "entropy", None)
        return isinstance(entropy, int) and entropy >= _ENTROPY_MIN


class KeptGenerators:
    """`managed` are the ids of the generators that have streams. A `repeatable` job is seeded or
    checked, so its results must not depend on which items a worker ran before.
    """

    def __init__(
        self, roots: list[Any], managed: set[int], seedings: Seedings, repeatable: bool
    ) -> None:
        self._roots, self._managed = roots, managed
        self._seedings, self._repeatable = seedings, repeatable
        self._watched: list[tuple[Any, Any]] = []
        self._items = 0
        self._next_search = 0.0
        self._has_warned = False

    def end_item(self) -> None:
        """Raises if a generator that an earlier item left behind has been drawn from."""
        self._items += 1
        start = time.perf_counter()
        is_power_of_two = self._items & (self._items - 1) == 0
        if start < self._next_search and not is_power_of_two:
            return
        is_reused = any(self._is_reused(*watched) for watched in self._watched)
        self._search()
        if is_reused:
            self._next_search = 0.0
            raise RuntimeError(
                "This item draws from a random generator that an earlier item created, so its "
                f"numbers would repeat on other donors or vary between runs. {_REMEDY}"
            )
        self._next_search = start + (time.perf_counter() - start + 1e-4) * _SEARCH_INTERVAL

    def _is_reused(self, generator: Any, state: Any) -> bool:
        is_independent = self._seedings.is_unseeded(generator) and not self._repeatable
        # Reseeding NumPy's RandomState cannot be observed, so the warning has to do.
        is_legacy = type(generator).__name__ == "RandomState"
        is_reseeded = is_legacy or id(generator) in self._seedings.recent
        return not (is_independent or is_reseeded or same_state(generator_state(generator), state))

    def _search(self) -> None:
        shared, indexed = find_generators(self._roots, self._managed, _SEARCHED_OBJECTS)
        self._watched = [(generator, generator_state(generator)) for generator in shared]
        self._seedings.recent.clear()
        # A worker may get only one item, and then never sees the generator used again.
        if (shared or indexed) and not self._has_warned:
            self._has_warned = True
            print(
                "Lull: a random generator outlives the item that created it. If it has a fixed "
                f"seed and is meant for later items too, donors repeat its numbers. {_REMEDY}",
                file=sys.stderr,
            )
