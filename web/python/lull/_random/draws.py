"""Notes which random sources a call draws from. With `resume=`, only their seeds count."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from lull._base.generators import generator_state
from lull._protocol.call_context import ENTROPY
from lull._random.entropy import Entropy
from lull._random.states import same_state


class Draws:
    def __init__(self, entropy: Entropy) -> None:
        self._entropy, self._sources = entropy, set[str]()
        self._watched: dict[int, tuple[str, Any, Any]] = {}

    def watch(self, generators: Iterable[tuple[str, Any]]) -> None:
        """Each generator comes after its source, and has just been given its stream."""
        self._watched = {}
        for source, generator in generators:
            self.add(source, generator)

    def add(self, source: str, generator: Any) -> None:
        self._watched[id(generator)] = source, generator, generator_state(generator)

    def release(self, generator: Any) -> None:
        """The generator is about to be seeded, so its later numbers are not from that stream."""
        source, _, state = self._watched.pop(id(generator), ("", None, None))
        if source and not same_state(generator_state(generator), state):
            self._sources.add(source)

    def release_all(self) -> None:
        for _, generator, _ in list(self._watched.values()):
            self.release(generator)
        if self._entropy.draws or self._entropy.other_draws:
            self._sources.add(ENTROPY)

    def take(self) -> list[str]:
        self.release_all()
        sources, self._sources = self._sources, set()
        return sorted(sources)
