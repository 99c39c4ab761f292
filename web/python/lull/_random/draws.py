"""Records which kinds of random generator a call draws from, such as `numpy.random`.

`resume=` can then reuse the call's saved result even if the seeds of other kinds have changed.
"""

from __future__ import annotations

from collections.abc import Iterable

from lull._base.generators import GeneratorState, RandomGenerator, generator_state
from lull._protocol.call_context import ENTROPY
from lull._random.entropy import Entropy
from lull._random.states import same_state


class Draws:
    """Detects draws from generators, by comparing their states before and after a call."""

    def __init__(self, entropy: Entropy) -> None:
        self._entropy, self._sources = entropy, set[str]()
        self._watched: dict[int, tuple[str, RandomGenerator, GeneratorState]] = {}

    def watch(self, generators: Iterable[tuple[str, RandomGenerator]]) -> None:
        """Starts to watch generators that have just been seeded for a call.

        Each is paired with the name to report if it is drawn from, such as "numpy.random".
        """
        self._watched = {}
        for source, generator in generators:
            self.add(source, generator)

    def add(self, source: str, generator: RandomGenerator) -> None:
        self._watched[id(generator)] = source, generator, generator_state(generator)

    def release(self, generator: RandomGenerator) -> None:
        """Stops watching a generator, and records whether the call has drawn from it so far.

        Call this before the user's code reseeds it, as later draws do not depend on Lull's seed.
        """
        source, _, state = self._watched.pop(id(generator), ("", None, ()))
        if source and not same_state(generator_state(generator), state):
            self._sources.add(source)

    def release_all(self) -> None:
        for _, generator, _ in list(self._watched.values()):
            self.release(generator)
        if self._entropy.draws or self._entropy.other_draws:
            self._sources.add(ENTROPY)

    def take(self) -> list[str]:
        """Returns the names of the generators that have been drawn from, and forgets them."""
        self.release_all()
        sources, self._sources = self._sources, set()
        return sorted(sources)
