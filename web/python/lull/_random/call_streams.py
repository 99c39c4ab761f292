"""Seeds the generators for each call of a pool, from the keys that the call brings."""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from typing import Any

from lull._base.generators import default_generators, generator_digest, seed_generator
from lull._protocol.call_context import (
    CAPTURED,
    ENTROPY,
    RANDOM_SOURCES,
    STREAM_KEY_BYTES,
    CallContext,
)
from lull._random.entropy import Entropy


class CallStreams:
    def __init__(self, entropy: Entropy) -> None:
        self._entropy = entropy
        self._loaded: dict[int, tuple[Any, str]] = {}
        """By id: a generator, and the digest of the state with which it arrived."""
        self.generators: list[tuple[str, int, Any]] = []
        """Each after its source and position, in an order that depends only on the call."""

    def note_loaded(self, generators: list[Any], digests: Mapping[int, str] | None = None) -> None:
        """Before anything seeds them. `digests`, by id, are those that the script knows them by."""
        for generator in generators:
            if (digest := (digests or {}).get(id(generator))) or id(generator) not in self._loaded:
                self._loaded[id(generator)] = generator, digest or generator_digest(generator)

    def begin_item(self, context: CallContext, shared: list[Any]) -> None:
        defaults, captured, others = default_generators(), [], list[tuple[str, int, Any]]()
        for generator in shared[len(defaults) :]:
            if (digest := self._loaded[id(generator)][1]) in context.generators:
                captured.append((CAPTURED, context.generators.index(digest), generator))
            else:
                others.append((ENTROPY, len(others), generator))
        captured.sort(key=lambda entry: entry[1])
        self.generators = [*((name, 0, one) for name, one in defaults.items()), *captured, *others]
        self._keys = {name: keys for name, keys in zip(RANDOM_SOURCES, context.keys) if keys}
        self.rows = max(len(keys) for keys in context.keys) // STREAM_KEY_BYTES
        """Unseeded calls of a chunk need no keys of their own, and continue the first's streams."""

    def begin_row(self, row: int) -> None:
        part = slice(row * STREAM_KEY_BYTES, (row + 1) * STREAM_KEY_BYTES)
        if key := self._keys[ENTROPY][part]:
            self._entropy.begin(key)
        for source, position, generator in self.generators:
            if key := self._keys.get(source, self._keys[ENTROPY])[part]:
                digest = hashlib.sha256(f"{source} {position} ".encode() + key).digest()
                seed_generator(generator, int.from_bytes(digest[:24], "little"))
