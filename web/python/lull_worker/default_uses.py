"""Notes what a call does with the default generators, for a local worker that has its own."""

from __future__ import annotations

from typing import Any

from lull._base.generators import default_generators, generator_state
from lull._protocol.default_states import FROM_ENTROPY, pack_default_state
from lull._random.states import same_state
from lull_worker.seedings import Seedings


class DefaultUse:
    """One call's use of one generator, which has just been given a fresh state."""

    def __init__(self, generator: Any) -> None:
        self._generator, self._mark = generator, Seedings.mark(generator)
        self._fresh = generator_state(generator)
        self.has_drawn = False
        """The call has drawn from the fresh state."""
        self._is_explicit: bool | None = None
        """How the call has last seeded it. This is None while the fresh stream goes on."""

    def before_seeding(self) -> None:
        if self._is_explicit is None and not self._is_fresh():
            self.has_drawn, self._fresh = True, generator_state(self._generator)

    def after_seeding(self, is_explicit: bool) -> None:
        # A call may save the state, seed, and restore it.
        self._is_explicit = None if self._is_fresh() else is_explicit
        self._mark = Seedings.mark(self._generator)

    def lose_track(self) -> None:
        self.has_drawn = self._is_explicit = True

    def end(self) -> bytes | None:
        """Returns the final state, if the call has seeded the generator."""
        self.before_seeding()
        # NumPy's generator can also be seeded through its own method, which has no hook.
        if self._is_explicit or Seedings.mark(self._generator) is not self._mark:
            return pack_default_state(generator_state(self._generator))
        return None if self._is_explicit is None else FROM_ENTROPY

    def _is_fresh(self) -> bool:
        return same_state(generator_state(self._generator), self._fresh)


def watch_defaults() -> dict[int, tuple[str, DefaultUse]]:
    """By a generator's id: its source, and its use from now on."""
    return {id(one): (source, DefaultUse(one)) for source, one in default_generators().items()}
