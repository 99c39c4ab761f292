"""Gives each item of a job such as `lull.map`'s its own stream of random numbers.

Every worker loads the same generators in the same state, so without this all workers would draw
the same numbers. An item's stream depends only on that state and the item's index.
"""

from __future__ import annotations

from typing import Callable

from lull._base.generators import (
    RandomGenerator,
    default_generators,
    seed_generator,
)
from lull._random.indexed import base_seed


class IndexStreams:
    """Seeds every random generator for each item, from its first state and the item's index.

    `salt` gives different numbers to jobs that were sent the same generator. The first state is
    ignored if `salt` is None, or if `is_overridden` says that the job's seed replaces it.
    """

    def __init__(
        self,
        shared: list[RandomGenerator],
        default_seeds: dict[str, int],
        salt: int | None,
        is_overridden: Callable[[RandomGenerator], bool],
    ) -> None:
        defaults = default_generators()
        for name in defaults.keys() & default_seeds.keys():
            seed_generator(defaults[name], default_seeds[name])
        self._bases = [
            (one, base_seed(one, None if is_overridden(one) else salt))
            for one in (*defaults.values(), *shared)
        ]

    def begin_item(self, index: int) -> None:
        for generator, base in self._bases:
            seed_generator(generator, base << 64 | index)
