"""Notices a random generator that an item creates and leaves behind, as in a cache or a global.

Every worker would create its own, and repeat the others' numbers. It cannot get a stream for each
item: its first item has drawn from it before anyone can know that it will be kept.
"""

from __future__ import annotations

import time
from typing import Any

from lull._random.discovery import find_generators
from lull._random.states import GeneratorWatch
from lull_worker.notices import log_once
from lull_worker.seedings import Seedings

_SEARCHED_OBJECTS = 5_000
# Short items run for this many times the duration of a search before the next one.
_SEARCH_INTERVAL = 100
# Comparing states is slow, so only this many generators in collections are watched.
_INDEXED_MAX = 32
_REMEDY = "Create it outside the function, or anew for each item."


class KeptGenerators:
    """`managed` are the ids of the generators that have streams. A `repeatable` job is seeded or
    checked, so its results must not depend on which items a worker ran before.
    """

    def __init__(
        self, roots: list[Any], managed: set[int], seedings: Seedings, repeatable: bool
    ) -> None:
        self._roots, self._managed = roots, managed
        self._seedings, self._repeatable = seedings, repeatable
        self._watched: list[GeneratorWatch] = []
        # A generator in a collection may belong to one item, so its first use is allowed.
        self._unused: set[int] = set()
        self._used: dict[int, Any] = {}
        self._items = 0
        self._next_search = 0.0

    def end_item(self) -> None:
        """Raises if a generator that an earlier item left behind has been drawn from."""
        self._items += 1
        start = time.perf_counter()
        is_power_of_two = self._items & (self._items - 1) == 0
        if start < self._next_search and not is_power_of_two:
            return
        drawn = {id(w.generator): w.generator for w in self._watched if self._has_continued(w)}
        is_reused = not drawn.keys() <= self._unused
        self._used.update(drawn)
        self._search()
        if is_reused:
            self._next_search = 0.0
            raise RuntimeError(
                "This item draws from a random generator that an earlier item created, so its "
                f"numbers would repeat on other donors or vary between runs. {_REMEDY}"
            )
        self._next_search = start + (time.perf_counter() - start + 1e-4) * _SEARCH_INTERVAL

    def _has_continued(self, watch: GeneratorWatch) -> bool:
        is_independent = self._seedings.is_unseeded(watch.generator) and not self._repeatable
        is_reseeded = id(watch.generator) in self._seedings.recent
        return not (is_independent or is_reseeded) and watch.is_used()

    def _search(self) -> None:
        shared, indexed = find_generators(self._roots, self._managed, _SEARCHED_OBJECTS)
        indexed = indexed[:_INDEXED_MAX]
        self._used = {id(one): one for one in indexed if id(one) in self._used}
        self._unused = {id(one) for one in indexed} - self._used.keys()
        self._watched = [GeneratorWatch(one) for one in (*shared, *indexed)]
        self._seedings.recent.clear()
        # A worker may get only one item, and then never sees the generator used again.
        if shared or indexed:
            log_once(
                "Lull: a random generator outlives the item that created it. If it has a fixed "
                f"seed and is meant for later items too, donors repeat its numbers. {_REMEDY}"
            )
