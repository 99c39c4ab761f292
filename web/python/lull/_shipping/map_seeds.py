"""Chooses the seeds of a `lull.map`, from which donors derive the random numbers of each item."""

from __future__ import annotations

import random
from typing import Any

from lull._base.digests import digest_of
from lull._base.generators import (
    default_generators,
    generator_digest,
    generator_state,
    set_generator_state,
)
from lull._base.occurrences import Undo
from lull._protocol.call_context import CAPTURED
from lull._shipping.call_seeds import plain_outline, script_seeds
from lull._shipping.pickler import JobPickler
from lull._shipping.steps import Step
from lull._shipping.unseeded import is_unseeded

_GENERATORS_REMEMBERED = 1024

# This maps a generator's id to the generator and the number of jobs that it was sent with.
_generator_uses: dict[int, tuple[object, int]] = {}


class MapSeeds:
    """Derives the random seeds of one `lull.map` from the script's random generators.

    A plain loop would advance the generators, so the next map must get different numbers.
    """

    def __init__(self, job: JobPickler) -> None:
        self._job, self._reuse = job, 0
        self.drawn: dict[str, int] = {}
        self.by_source: dict[str, object] = {}
        self.undo: Undo = []

    def draw(self, has_own_seed: bool) -> Step:
        """Chooses the job's seeds for the random generators that its code refers to.

        Returns an object to add to the job's pickle. Unpickling it on a donor applies the seeds.
        """
        job = self._job
        for module, generator in default_generators().items():
            # Donors seed an untouched generator from the job's entropy, so that another run can
            # match.
            is_named = module in job.namespaces.default_generators and not has_own_seed
            if is_named and not (job.is_stable and is_unseeded(module)):
                self.drawn[module] = self.by_source[module] = self._draw_from(generator)
        # Captured generators are counted, not advanced: the function may never draw from them.
        before = {id(one): _generator_uses.get(id(one), (one, 0)) for one in job.generators}
        self.undo.append(lambda: _generator_uses.update(before))
        for generator in job.generators:
            _, uses = _generator_uses.pop(id(generator), (None, 0))
            _generator_uses[id(generator)] = (generator, uses + 1)
            self._reuse = max(self._reuse, uses)
        for key in list(_generator_uses)[:-_GENERATORS_REMEMBERED]:
            del _generator_uses[key]
        if job.generators and job.is_stable and not has_own_seed:
            states = [generator_digest(generator) for generator in job.generators]
            self.by_source[CAPTURED] = digest_of(self._reuse, *states)
        return Step("randomness", self.drawn, None if has_own_seed else self._reuse)

    def add_unnamed(self, function: object) -> None:
        """Adds seeds for `random` and `numpy.random` even if the job's code does not mention them.

        A library that the code calls may still draw from them.
        """
        label = ascii(plain_outline(function)).encode()
        others = {
            module: int.from_bytes(seed.keys_for([label], self.undo), "little")
            for module, seed in script_seeds().items()
            if module not in self.drawn
        }
        if others:
            self.by_source.update(others)
            self._job.dump(Step("randomness", {**self.drawn, **others}, self._reuse))

    def _draw_from(self, generator: Any) -> int:
        before = generator_state(generator)
        if isinstance(generator, random.Random):
            seed = generator.getrandbits(128)
        else:
            seed = int.from_bytes(generator.bytes(16), "little")
        after = generator_digest(generator)

        def restore() -> None:
            if generator_digest(generator) == after:
                set_generator_state(generator, before)

        self.undo.append(restore)
        return seed
