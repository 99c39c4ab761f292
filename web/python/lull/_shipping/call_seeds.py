"""Derives each call's random seeds from the script's seeds, and from the call itself.

The script's random generators are read but never advanced. A process pool does not advance them
either, so drawing from them would change the numbers that the script itself gets.
"""

from __future__ import annotations

import collections
import functools
import hashlib
import inspect
import itertools
import os
import pathlib
import pickle
import random
from collections.abc import Iterator, Sequence
from typing import Any

from lull._base.digests import digest_of
from lull._base.errors import LullError
from lull._base.generators import (
    default_generators,
    generator_digest,
    generator_state,
    seed_sequence_of,
)
from lull._base.occurrences import Occurrences, Undo
from lull._protocol.call_context import RANDOM_SOURCES, STREAM_KEY_BYTES
from lull._protocol.default_states import pack_default_state
from lull._random.indexed import SHARED_INDEXED_ERROR
from lull._random.states import seeded_test
from lull._shipping.unseeded import is_unseeded
from lull._values.instances import attributes_of

# This limit bounds the memory of an endless `imap`.
CALLS_COUNTED_MAX = 2**20
# A skipped chunk takes about as much memory as this many of its calls.
_SKIPPED_CHUNK_COST = 8
_LABELLED_ELEMENTS_MAX = 32


class Seed:
    """Derives a separate random seed (a "key") for each call from one seed of the script.

    Apart from the script's seed, a key depends only on the call's function and arguments, and on
    how many equal calls came before it.
    """

    def __init__(self, state: str, *_origin: object) -> None:
        self._salt, self._calls = state, Occurrences()
        self._owners: dict[str, bytes] = {}
        self._skipped: list[Iterator[bytes]] = []
        self._skipped_count = 0

    def note_draws(self, key: bytes, drawn: Sequence[str]) -> None:
        """Raises if two calls drew the same numbers from a random generator in a list or dict.

        `key` identifies one call, and `drawn` has a digest of each generator that the call used.
        """
        generators = set(drawn[:_LABELLED_ELEMENTS_MAX]).difference(RANDOM_SOURCES)
        if [state for state in generators if self._owners.setdefault(state, key) != key]:
            raise LullError(SHARED_INDEXED_ERROR, "refused")

    def repetition(self, label: str, undo: Undo | None) -> int:
        """Counts a call, and returns how many equal ones came before, so that repeats differ.

        `label` is a digest of the call's function and arguments. If `undo` is a list, it receives a
        callback that takes this count back, so that a retry gets the same random numbers.
        """
        return self._calls.take(label, undo)

    def skip(self, labels: Iterator[bytes], count: int) -> None:
        """Notes `count` calls that need no keys, and counts them only once a later call does."""
        self._skipped.append(labels)
        self._skipped_count += count + _SKIPPED_CHUNK_COST
        if self._skipped_count > CALLS_COUNTED_MAX:
            self.keys_for([], None)

    def keys_for(self, labels: list[bytes], undo: Undo | None) -> bytes:
        skipped, self._skipped, self._skipped_count = self._skipped, [], 0
        for label in itertools.chain.from_iterable(skipped):
            self._key_for(label, None)
        return b"".join([self._key_for(label, undo) for label in labels])

    def _key_for(self, label: bytes, undo: Undo | None) -> bytes:
        if len(self._calls.counts) >= CALLS_COUNTED_MAX:
            self._salt, self._calls = digest_of(self._salt), Occurrences()
        text = f"{self._salt} {label.hex()} {self._calls.take(label, undo)}"
        return hashlib.sha256(text.encode()).digest()[:STREAM_KEY_BYTES]


# An unchanged generator keeps its count of calls across pools.
_default_seed, _captured_seed = functools.lru_cache(4)(Seed), functools.lru_cache(1024)(Seed)
_seedings: collections.deque[tuple[object, object]] = collections.deque([(object(), 0)], maxlen=1)


def script_seeds() -> dict[str, Seed]:
    """Maps "random" and "numpy.random" to a `Seed` made from that generator's current state.

    A generator that the script has neither seeded nor drawn from is left out.
    """
    seeds = {}
    for module, generator in default_generators().items():
        state = _state_digest(generator)
        if not _is_untouched(module, state):
            seeds[module] = _default_seed(state, _seeding_of(generator))
    return seeds


def inherited_states() -> dict[str, bytes]:
    """Returns the state of `numpy.random`, if seeded, for donors to inherit like forked workers.

    `random` is left out, because Python reseeds it in a forked process.
    """
    generator = default_generators().get("numpy.random")
    if generator is None or not seeded_test(generator)():
        return {}
    if (state := generator_state(generator))["bit_generator"] != "MT19937":
        raise LullError("With streams=False, numpy.random must have its default bit generator.")
    return {"numpy.random": pack_default_state(state)}


def captured_seed(generators: Sequence[object]) -> Seed:
    """Returns a `Seed` derived from the current states of the script's random generator objects."""
    return _captured_seed(digest_of(*(_state_digest(rng) for rng in generators)), *generators)


def _state_digest(generator: object) -> str:
    """Returns the digest of a generator's state, cached by the pickle of that state.

    Every call asks for the digest, and pickling a state is much faster than digesting it.
    """
    return _cached_state_digest(generator, pickle.dumps(generator_state(generator)))


@functools.lru_cache(64)
def _cached_state_digest(generator: object, _state: bytes) -> str:
    return generator_digest(generator)


@functools.lru_cache(4)
def _is_untouched(module: str, _state: str) -> bool:
    return is_unseeded(module)


def _seeding_of(generator: object) -> object:
    """Returns a token that changes whenever the random generator is seeded again.

    This lets a script that sets the same seed twice get the same numbers from its calls both times,
    as it would in a plain loop.
    """
    if not isinstance(generator, random.Random):
        return seed_sequence_of(generator)
    # `seed` stores None in this attribute, where the class's default means the same.
    if (spare := vars(generator).get("gauss_next", 0)) is None:
        type.__setattr__(random.Random, "gauss_next", None)
        vars(generator).pop("gauss_next", None)
    # `gauss` replaces that None with its spare number, which is a new object each time.
    if spare is None or (spare and spare is not _seedings[0][1]):
        _seedings.append((object(), spare))
    return _seedings[0]


def plain_outline(value: Any, depth: int = 4) -> object:
    """Returns a short summary of a value, from which a call's random seed is derived.

    The summary is the same in every run of the script. Unequal values may have the same summary.
    """
    kind = type(value)
    if value is None or kind in (bool, float, complex, range):
        return value
    if kind is int:
        return value % 2**128
    if issubclass(kind, (str, bytes, pathlib.PurePath)):
        text = os.fspath(value)[-200:]
        # Projects move, and temporary folders have random names.
        return os.path.splitext(text)[1] and os.path.basename(text) if os.path.isabs(text) else text
    if kind.__module__ == "numpy" and hasattr(kind, "flat"):
        parts = value.flat[:_LABELLED_ELEMENTS_MAX].tolist()
    elif issubclass(kind, (list, tuple)):
        parts = value
    elif kind is functools.partial:
        parts = value.func, value.args, value.keywords
    elif issubclass(kind, dict) or hasattr(kind, "__dataclass_fields__"):
        entries = value if issubclass(kind, dict) else attributes_of(value)
        # A dictionary that was built from a set has another order in each run.
        is_small = len(entries) <= _LABELLED_ELEMENTS_MAX and depth
        return is_small and sorted(ascii(plain_outline(v, depth - 1)) for v in entries.values())
    else:
        return value.__name__ if inspect.isroutine(value) else kind.__name__
    first = itertools.islice(parts, _LABELLED_ELEMENTS_MAX if depth else 0)
    return [plain_outline(part, depth - 1) for part in first]
