"""Gives a call in a local process the random numbers that it would draw on a donor."""

from __future__ import annotations

import contextlib
import functools
import importlib
import random
import sys
from collections.abc import Iterable
from typing import Any

from lull._base.generators import default_generators, generator_digest
from lull._local.messages import Scope
from lull._protocol.call_context import ENTROPY, CallContext
from lull._random.call_streams import CallStreams
from lull._random.discovery import find_generators
from lull._random.entropy import Entropy
from lull._random.streams import Streams


class LocalStreams:
    """Create it only once."""

    def __init__(self) -> None:
        self._entropy = entropy = Entropy()
        self._calls = CallStreams(entropy)
        self._streams: Streams | None = None
        self._older: set[int] | None = None
        self.rows = 0
        """Those of the current chunk that have keys of their own."""
        self._undrawn: set[tuple[str, object]] = set()
        self._drawn: set[str] = set()
        seed = random.Random.seed

        @functools.wraps(seed)
        def seed_from_stream(self: Any, a: Any = None, version: int = 2) -> None:
            seed(self, entropy.seed() if a is None else a, version)

        type.__setattr__(random.Random, "seed", seed_from_stream)
        # Numba recognises this function by its identity.
        if "numba" not in sys.modules:
            vars(random)["seed"] = default_generators()["random"].seed

    def before_initializer(self, initializer: Any) -> None:
        self._older = {id(one) for one in find_generators([initializer], ())[0]}

    def enter(self, scope: Scope, roots: dict[int, Any], others: Iterable[Any]) -> None:
        if scope.uses_numpy or "numpy" in sys.modules:
            with contextlib.suppress(ImportError):
                importlib.import_module("numpy.random")
        if self._streams:
            self._streams.set_repetition(0)
        # A fork has all of the script's data, which takes long to search.
        searched = [*roots.values(), *others] if scope.generators or self._older is not None else []
        self._streams, self._generators = Streams(searched, {}, None, bool), scope.generators
        found = self._streams.shared_generators[len(default_generators()) :]
        # Donors lack those that the code does not name, so these must not shift any positions.
        self._shared = sorted(found, key=lambda one: id(one) in (self._older or ()))
        digests = {id(roots[key]) if key < 0 else key: one for key, one in scope.digests.items()}
        self._calls.note_loaded(self._shared, digests)

    def begin_call(self, streams: tuple[list[bytes], int], notes_draws: bool) -> None:
        assert self._streams
        context = CallContext(b"", [], self._generators, streams)
        self._streams.set_repetition(context.repetition)
        self._calls.begin_item(context, [*default_generators().values(), *self._shared])
        self.rows = self._calls.rows
        self._calls.begin_row(0)
        self._drawn, self._undrawn = set(), self._states() if notes_draws else set()

    def begin_row(self, row: int) -> None:
        self._drawn = self.drawn()
        self._calls.begin_row(row)
        self._undrawn = self._undrawn and self._states()

    def drawn(self) -> set[str]:
        """The sources that the call has drawn from, if it was to note them."""
        changed = self._undrawn and self._undrawn - self._states()
        return self._drawn | {source for source, _ in changed}

    def _states(self) -> set[tuple[str, object]]:
        states = ((source, generator_digest(one)) for source, _, one in self._calls.generators)
        return {(ENTROPY, self._entropy.draws), *states}

    def end_call(self) -> None:
        self.rows = 0
        self._entropy.begin(None)
