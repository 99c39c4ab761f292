"""Notes, on a donor, how a call uses the generators behind `random` and `numpy.random`.

The submitter's worker has its own, and needs to know whether it may use the result.
"""

from __future__ import annotations

import functools
import sys
from typing import Any

from lull._base.generators import default_generators, generator_state
from lull._protocol.default_states import FROM_ENTROPY, pack_default_state
from lull._random.states import GeneratorWatch, same_state

_STATE_READERS = {"random": "getstate", "numpy.random": "get_state"}


class DefaultUse:
    """Tracks whether a call draws from or seeds the generator of `random` or `numpy.random`.

    The generator must be freshly seeded at `begin`.
    """

    def __init__(self, source: str) -> None:
        self.source, self._generator = source, default_generators()[source]
        self.begin()
        read_state = getattr(module := sys.modules[source], _STATE_READERS[source])

        @functools.wraps(read_state)
        def observed_read(*args: Any, **kwargs: Any) -> Any:
            self._has_read |= self._is_explicit is None
            return read_state(*args, **kwargs)

        setattr(module, _STATE_READERS[source], observed_read)

    def begin(self) -> None:
        self._fresh, self._watch = generator_state(self._generator), GeneratorWatch(self._generator)
        self._has_drawn = self._has_read = False
        self._is_explicit: bool | None = None
        """Whether the call last seeded the generator with a value, and not from the system.

        It is None while the generator goes on from the state that the call began with.
        """

    def before_seeding(self) -> None:
        if self._is_explicit is None and not self._is_fresh():
            self._has_drawn, self._fresh = True, generator_state(self._generator)

    def after_seeding(self, is_explicit: bool) -> None:
        self._is_explicit, self._watch = is_explicit, GeneratorWatch(self._generator)
        # A call may save the state, seed the generator for a while, and restore it.
        if self._is_fresh():
            self._is_explicit, self._has_read = None, False

    def assume_drawn_and_seeded(self) -> None:
        self._has_drawn = self._is_explicit = True

    def end(self) -> tuple[bool, bytes | None]:
        """Returns whether the call used the generator's initial state, and the state it left.

        The latter is encoded, and is None unless the call has seeded the generator.
        """
        self.before_seeding()
        has_used = self._has_drawn or self._has_read
        # NumPy's generator can also be seeded through its own method, which has no hook.
        if self._is_explicit or self._watch.is_reseeded():
            return has_used, pack_default_state(generator_state(self._generator))
        return has_used, None if self._is_explicit is None else FROM_ENTROPY

    def _is_fresh(self) -> bool:
        return same_state(generator_state(self._generator), self._fresh)
