"""Tracks whether `random` and `numpy.random` have been seeded in a local worker process."""

from __future__ import annotations

import functools
import os
import random
from types import FrameType, ModuleType
from typing import Any, Callable

from lull._base.generators import (
    RandomGenerator,
    default_generators,
    seed_sequence_of,
)
from lull._base.import_hooks import when_imported
from lull._random.entropy import Entropy
from lull._random.seeding_hooks import hook_numpy_generators, hook_standard_generators
from lull._random.states import seeded_test


class SeedWatch:
    """Observes each seeding of `random` and `numpy.random` in this process.

    Its hooks cannot be removed, so `seed_watch` creates only one instance.
    """

    def __init__(self) -> None:
        self.entropy = Entropy()
        self.on_seeding: Callable[[RandomGenerator], None] = lambda _: None
        self.on_seeded: Callable[[RandomGenerator, bool], None] = lambda *_: None
        self.on_numpy_import: Callable[[], None] = lambda: None
        self.tests = {"random": seeded_test(default_generators()["random"])}
        """Maps "random" and "numpy.random" to functions that tell whether the program seeded them.

        After a later `seed()` without an argument, the answer is False again.
        """
        self._numpy_mark = object()
        hook_standard_generators(self.entropy, self)
        when_imported("numpy.random", self._watch_numpy)
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._reseed_after_fork)

    def before_seeding(self, generator: RandomGenerator, caller: FrameType | None) -> None:
        self.on_seeding(generator)

    def after_seeding(self, generator: RandomGenerator, is_explicit: bool) -> None:
        self.on_seeded(generator, is_explicit)
        if generator is vars(random)["_inst"]:
            self.tests["random"] = lambda: is_explicit
        elif not isinstance(generator, random.Random):
            self.tests["numpy.random"] = lambda: is_explicit
            self._mark_numpy(generator, is_explicit)

    def catch_up(self) -> None:
        """Updates `tests["numpy.random"]` after any seeding that Lull's hooks have missed.

        For example, NumPy's global generator may have been seeded before the hooks were installed.
        """
        generator: Any = default_generators().get("numpy.random")
        if generator and generator._bit_generator._seed_seq is not self._numpy_mark:
            self.tests["numpy.random"] = seeded_test(generator)
            self._mark_numpy(generator, is_seeded=False)

    def _mark_numpy(self, generator: Any, is_seeded: bool) -> None:
        """Remembers the `SeedSequence` of NumPy's global generator, to detect a later seeding."""
        bits = generator._bit_generator
        # Seeding discards that object. `seed_sequence_of` gives one to a generator that has none,
        # without changing its state.
        self._numpy_mark = bits._seed_seq if is_seeded else seed_sequence_of(generator)

    def _watch_numpy(self, module: ModuleType) -> None:
        self.catch_up()
        hook_numpy_generators(module, self.entropy, self)
        self.on_numpy_import()

    def _reseed_after_fork(self) -> None:
        """Reseeds `random` in a child that a call has forked, so that it draws its own numbers."""
        if self.entropy.key:
            self.entropy.begin(None)
            random.seed()


seed_watch = functools.cache(SeedWatch)
