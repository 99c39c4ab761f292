"""Derives the calls' streams from the seeds that a pool's initializer sets.

All workers run the same initializer, so a call draws the same numbers in any of them.
"""

from __future__ import annotations

import hashlib
from typing import Callable

from lull._base.generators import (
    RandomGenerator,
    default_generators,
    generator_digest,
    seed_sequence_of,
)
from lull._protocol.call_context import CAPTURED, RANDOM_SOURCES, STREAM_KEY_BYTES, PackedKeys
from lull._random.discovery import find_generators
from lull._random.states import seeded_test


class InitializerSeeds:
    def __init__(self) -> None:
        self.generators: list[RandomGenerator] = []
        """The generator objects whose seeds count for the current calls, in a fixed order."""
        self.older: set[int] | None = None
        """The ids of the generator objects from before the initializer, if there is one."""
        self._objects: list[RandomGenerator] = []
        self._salts: dict[str, str] = {}
        self._is_explicit: dict[int, bool] = {}

    def note_seeding(self, generator: RandomGenerator, is_explicit: bool) -> None:
        if generator in default_generators().values():
            self._is_explicit[id(generator)] = is_explicit

    def run(self, initializer: Callable[[], object]) -> object:
        def objects() -> list[RandomGenerator]:
            return find_generators([initializer], {*map(id, default_generators().values())})[0]

        # Holding the generators keeps their ids from being reused.
        before = {id(one): (one, generator_digest(one)) for one in objects()}
        numpy = default_generators().get("numpy.random")
        mark = numpy and seed_sequence_of(numpy)
        self.older, self._is_explicit = set(before), {}
        value = initializer()
        # No hook sees a `numpy.random.seed` that the script imported by name before a fork.
        self._is_explicit.setdefault(id(numpy), mark is not (numpy and seed_sequence_of(numpy)))
        changed = (one for one in objects() if before.get(id(one)) != (one, generator_digest(one)))
        self._objects = sorted((one for one in changed if seeded_test(one)()), key=generator_digest)
        self._salts = {
            source: generator_digest(one)
            for source, one in default_generators().items()
            if self._is_explicit.get(id(one))
        }
        if self._objects:
            self._salts[CAPTURED] = " ".join(map(generator_digest, self._objects))
        return value

    def apply(self, packed: PackedKeys) -> PackedKeys:
        """Replaces the tags of a chunk's calls by keys for the sources that were seeded."""
        end = len(RANDOM_SOURCES) + 1
        keys, tags = [*packed[0][:end]], b"".join(packed[0][end:])
        # There are no tags if the option `seed` overrides the program's seeds.
        self.generators = self._objects if tags else []
        for source, salt in self._salts.items() if tags else ():
            # The script's generator objects share their key with the initializer's.
            at = RANDOM_SOURCES.index(source)
            own = keys[at] if source == CAPTURED else b""
            rows = (slice(n, n + STREAM_KEY_BYTES) for n in range(0, len(tags), STREAM_KEY_BYTES))
            parts = (salt.encode() + tags[row] + own[row] for row in rows)
            keys[at] = b"".join(hashlib.sha256(one).digest()[:STREAM_KEY_BYTES] for one in parts)
        return keys, packed[1]
