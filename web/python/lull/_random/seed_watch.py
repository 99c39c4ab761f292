"""Knows whether somebody has seeded a local worker's default generators. It changes no number."""

from __future__ import annotations

import functools
import os
import random
import sys
from typing import Any, Callable

from lull._base.generators import default_generators, seed_sequence_of
from lull._base.import_hooks import when_imported
from lull._random.entropy import Entropy
from lull._random.states import seeded_test


class SeedWatch:
    """Its hooks stay, so `seed_watch` creates it only once."""

    def __init__(self) -> None:
        self.entropy = Entropy()
        self.before_seeding: Callable[[Any], None] = lambda _: None
        self.on_numpy_import: Callable[[], None] = lambda: None
        self.tests: dict[str, Callable[[], bool]] = {}
        """By source: tells whether its generator is seeded. Each seeding replaces the function."""
        self._numpy_mark = object()
        self._hook_standard_library()
        when_imported("numpy.random", self._hook_numpy)
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._leave_key)

    def note(self, source: str, is_seeded: bool) -> None:
        self.tests[source] = lambda: is_seeded
        if source == "numpy.random":
            self._mark_numpy(is_seeded)

    def catch_up(self) -> None:
        """Notices a seeding of NumPy's generator that has bypassed the hooks."""
        generator = default_generators().get("numpy.random")
        if generator and generator._bit_generator._seed_seq is not self._numpy_mark:
            self.tests["numpy.random"] = seeded_test(generator)
            self._mark_numpy(is_seeded=False)

    def _mark_numpy(self, is_seeded: bool) -> None:
        """Seeding drops the generator's seed sequence. Only an unseeded one needs a new one."""
        generator = default_generators()["numpy.random"]
        bits = generator._bit_generator
        self._numpy_mark = bits._seed_seq if is_seeded else seed_sequence_of(generator)

    def _hook_standard_library(self) -> None:
        watch, default = self, default_generators()["random"]
        self.tests["random"] = seeded_test(default)

        class Watched:
            """`Random` calls these through `super()`, even in a method that was bound earlier."""

            __slots__ = ()

            def seed(self: Any, a: Any = None) -> None:
                watch.before_seeding(self)
                if a is None and (drawn := watch.entropy.seed()):
                    standard.seed(self, drawn)
                else:
                    compiled.seed(self, a)
                if self is default:
                    watch.note("random", a is not None)

            def setstate(self: Any, state: Any) -> None:
                watch.before_seeding(self)
                compiled.setstate(self, state)
                if self is default:
                    watch.note("random", True)

        standard: Any = random.Random
        compiled = standard.__base__
        standard.__bases__ = Watched, *standard.__bases__

    def _hook_numpy(self, module: Any) -> None:
        default = module.mtrand._rand
        self.catch_up()
        module.bit_generator.randbits = self.entropy.random_bits

        def watched(original: Any) -> Any:
            @functools.wraps(original)
            def set_up(*args: Any, **kwargs: Any) -> None:
                self.before_seeding(default)
                original(*args, **kwargs)
                self.note("numpy.random", any(a is not None for a in (*args, *kwargs.values())))

            return set_up

        # Numba recognises `seed` by its identity.
        for name in ("set_state",) if "numba" in sys.modules else ("set_state", "seed"):
            vars(module)[name] = vars(module.mtrand)[name] = watched(vars(module)[name])
        self.on_numpy_import()

    def _leave_key(self) -> None:
        """A process that a call forks must not share its numbers."""
        if self.entropy.key:
            self.entropy.begin(None)
            random.seed()


seed_watch = functools.cache(SeedWatch)
