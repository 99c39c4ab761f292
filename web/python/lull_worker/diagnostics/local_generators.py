"""Keeps an item from resuming without a random generator that it created and still draws from.

That generator would restart and repeat its numbers. Running the item again gives the right result.
"""

from __future__ import annotations

import pickle
import sys
from collections.abc import Iterable, Iterator
from types import FrameType
from typing import Any

from lull._base.generators import generator_state
from lull._base.modules import is_own_module
from lull._random.discovery import generators_in
from lull._values.encoder import Encoder


class LocalGenerators:
    """Watches one item. `managed` are the ids of the generators that every checkpoint includes."""

    def __init__(self, managed: set[int]) -> None:
        self._managed = managed
        self._omitted: list[tuple[str, Any, bytes]] = []
        self._seen: set[str] = set()
        self._in_use: set[str] = set()

    def can_resume_from(self, checkpoint: bytes, frames: Iterable[FrameType]) -> bool:
        self.report_draws()
        self._omitted = [
            (name, generator, _encoded_state(generator))
            for name, value in _variables(frames)
            for generator in generators_in(value)
            if id(generator) not in self._managed
            and not any(form in checkpoint for form in _saved_forms(generator))
        ]
        names = {name for name, _, _ in self._omitted}
        # One that served only the setup, or a single step, proves harmless by the next checkpoint.
        harmless = self._seen - self._in_use
        self._seen |= names
        return names <= harmless

    def report_draws(self) -> None:
        for name, generator, before in self._omitted:
            if name not in self._in_use and _encoded_state(generator) != before:
                self._in_use.add(name)
                print(
                    f"Lull: checkpoints are skipped, because they lack the random generator in "
                    f"{name}. Add it to the state, or the item starts over when it moves.",
                    file=sys.stderr,
                )


def _variables(frames: Iterable[FrameType]) -> Iterator[tuple[str, Any]]:
    for frame in frames:
        if is_own_module(frame.f_globals.get("__name__") or "__main__"):
            for name, value in frame.f_locals.items():
                yield f"{name!r} of {frame.f_code.co_name}()", value


def _encoded_state(generator: Any) -> bytes:
    return Encoder({}).encode(generator_state(generator))


def _saved_forms(generator: Any) -> Iterator[bytes]:
    """How a checkpoint may contain it. An encoded generator contains its encoded state."""
    yield _encoded_state(generator)
    yield pickle.dumps(generator_state(generator))
    if hasattr(generator, "get_state"):
        yield Encoder({}).encode(generator.get_state())
    if not is_own_module(type(generator).__module__):
        yield pickle.dumps(generator)
