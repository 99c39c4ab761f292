"""Tells whether a call's result may depend on chance or on the clock.

Equal results of two runs prove little: a rare event is usually absent from both.
"""

from __future__ import annotations

import functools
import gc
import random
import sys
import time
from collections.abc import Collection
from typing import Any, Callable

from lull._base.generators import default_generators, generator_digest, is_generator, seed_generator

_CLOCKS = ("monotonic", "perf_counter", "process_time", "time")


class Repeatability:
    """Runs two equal calls, and notes whether they draw unseeded random numbers or read a clock.

    Create it before the job loads, so that the job imports the watched clocks. `own_files` are the
    file names of the user's code, since libraries read clocks only for logs and timeouts.
    """

    def __init__(self, own_files: Collection[str]) -> None:
        self.doubt = ""
        """The reason why the results so far may differ from those of donors, or ""."""
        self._own_files, self._entropy_draws = own_files, 0
        self._twisters: list[Any] = []
        self._generators: list[Any] = []
        self._seeds = random.Random()
        for name in (*_CLOCKS, *(f"{name}_ns" for name in _CLOCKS)):
            setattr(time, name, functools.partial(self._read_clock, getattr(time, name)))
        self._watch_entropy()

    def on_load(self) -> None:
        self.doubt = ""
        if numpy := sys.modules.get("numpy"):
            self._watch_twisters(numpy.random.mtrand)
        found = [*gc.get_objects(), *default_generators().values()]
        self._generators = [one for one in found if is_generator(one) and one is not self._seeds]

    def run(self, *calls: Callable[[], Any], before: Callable[[], None]) -> list[Any]:
        values, ends = [], []
        for call in calls:
            before()
            # As on donors, each run has its own streams.
            for generator in self._generators:
                seed_generator(generator, self._seeds.getrandbits(128))
            starts, self._entropy_draws = [*map(generator_digest, self._generators)], 0
            self._twisters.clear()
            values.append(call())
            states = zip(starts, map(generator_digest, self._generators))
            ends.append([end if end != start else None for start, end in states])
        # A call that seeds a generator leaves it in the same state each time. Only the second
        # run's entropy counts, because imports draw some too.
        discarded = sum(one._seed_seq is None for one in self._twisters)
        if ends[0] != ends[1] or self._entropy_draws > discarded:
            self.doubt = "it draws random numbers that it has not seeded"
        return values

    def _read_clock(self, clock: Callable[[], float]) -> float:
        if sys._getframe(1).f_code.co_filename in self._own_files:
            self.doubt = "it reads the clock"
        return clock()

    def _watch_entropy(self) -> None:
        """Counts the generators that are created without a seed, also by NumPy."""
        urandom, seed = vars(random)["_urandom"], random.Random.seed

        def draw(size: int) -> Any:
            self._entropy_draws += 1
            return urandom(size)

        def seed_visibly(generator: random.Random, a: Any = None, version: int = 2) -> None:
            seed(generator, draw(16) if a is None else a, version)

        vars(random)["_urandom"] = draw
        random.Random.seed = seed_visibly  # type: ignore[assignment, method-assign]

    def _watch_twisters(self, mtrand: Any) -> None:
        """Tracks NumPy's new generators, so that `RandomState(0)` is not taken to be unseeded.

        That call, which scikit-learn makes, reads the system's entropy and then discards it.
        """
        twister, created = getattr(mtrand, "_MT19937", object), self._twisters

        class Watching(type):
            def __call__(cls, *arguments: Any) -> Any:
                created.append(twister(*arguments))
                return created[-1]

            def __instancecheck__(cls, value: Any) -> bool:
                return isinstance(value, twister)

        mtrand._MT19937 = Watching("MT19937", (), {})
