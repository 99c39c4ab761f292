"""Gives each item of a closed job its own random stream.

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
    """Seeds every generator for each item, from the generator's first state and the item's index.

    `salt` separates jobs that capture the same generator. If it is None, the first state is
    ignored. So is the state of a generator that `is_overridden` by the job's seed.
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
