"""Seeds the random generators for each call of a pool, from seeds that are sent with the call.

Donors and local workers both use this code, so a call draws the same numbers wherever it runs.
"""

from __future__ import annotations

import hashlib
from collections.abc import Mapping
from typing import Callable

from lull._base.generators import (
    RandomGenerator,
    default_generators,
    generator_digest,
    seed_generator,
)
from lull._protocol.call_context import (
    BOUND,
    CAPTURED,
    ENTROPY,
    UNDECIDED,
    UNNAMED_FOLLOW,
    PackedKeys,
    RowKeys,
    keyed_rows,
    row_keys,
)
from lull._random.ambiguous_draws import AmbiguousDraws
from lull._random.draws import Draws
from lull._random.entropy import Entropy
from lull._random.indexed import IndexedGenerators
from lull._random.initializer_seeds import InitializerSeeds
from lull._random.states import seeded_test


class CallStreams:
    """Reseeds every random generator that a call can reach, so that each has its own numbers."""

    def __init__(self, entropy: Entropy) -> None:
        self._entropy, self._flags = entropy, list[str]()
        self.indexed, self.draws = IndexedGenerators(), Draws(entropy)
        self.initializer, self.ambiguous = InitializerSeeds(), AmbiguousDraws()
        self.notes_draws = False
        self.seeds_entropy = True
        """Whether the seed sent with a call also seeds new generators, such as `default_rng()`.

        If it is false, a generator that is created without a seed uses the system's entropy.
        """
        self._shared: list[RandomGenerator] = []
        self._loaded: dict[int, tuple[RandomGenerator, str, Callable[[], bool]]] = {}
        """Remembers each generator that calls share, such as a global `rng`, by its id.

        The tuple also has the digest of its initial state, and a function that tells whether the
        program had seeded it.
        """
        self._chunk: PackedKeys = [], 0
        self.rows = 0
        """The number of calls in the current chunk that were sent with their own random seeds."""
        self.keys: RowKeys | None = None
        """The bytes from which the running call's generators are seeded."""
        self.generators: list[tuple[str, int, RandomGenerator]] = []
        """The running call's random generators, as tuples such as `("numpy.random", 0, generator)`.

        The kind and the index within that kind are the same on every worker. They are hashed into
        the seed, so that each generator gets its own numbers.
        """

    def load(self, shared: list[RandomGenerator], digests: Mapping[int, str]) -> None:
        """Registers the generators that calls share, such as a global `rng`, before any is seeded.

        `digests` maps a generator's id to the digest of its state in the submitting script.
        """
        self._shared = shared
        for generator in shared:
            _, digest, test = self._loaded.get(key := id(generator), (None, "", None))
            digest = digests.get(key) or digest or generator_digest(generator)
            self._loaded[key] = generator, digest, test or seeded_test(generator)

    def select(self, digests: list[str]) -> None:
        """Chooses the random generators to seed for the next call, and puts them in `generators`.

        `digests` lists the script's generators by their states, so that every worker numbers its
        copies in the same way and gives them the same seeds.
        """
        end = digests.index(UNNAMED_FOLLOW) if UNNAMED_FOLLOW in digests else len(digests)
        places = reversed(list(enumerate(digests[:end])))
        named, unnamed = (
            {one: at for at, both in places for one in both.split()},
            digests[end + 1 :],
        )
        self._flags = [flag for flag in (UNDECIDED, BOUND) if flag in named]
        seeded = {id(one): at for at, one in enumerate(self.initializer.generators)}
        captured, others = [], list[tuple[str, int, RandomGenerator]]()
        for generator in self._shared:
            digest = self._loaded[id(generator)][1]
            if id(generator) in seeded:
                captured.append((CAPTURED, end + seeded[id(generator)], generator))
            elif digest in named:
                captured.append((CAPTURED, named[digest], generator))
            elif digest in unnamed:
                others.append((ENTROPY, unnamed.index(digest), generator))
            elif end == len(digests):
                others.append((ENTROPY, len(others), generator))
        captured.sort(key=lambda entry: entry[1])
        defaults = [(name, 0, one) for name, one in default_generators().items()]
        self.generators = [*defaults, *captured, *others]

    def current_digests(self) -> list[str]:
        """Returns hashes of the current states of this worker's random generators.

        A donor gets copies of the generators, and uses the hashes to tell which is which. So the
        worker must draw no number between this call and the copying.
        """
        places: dict[str, list[str]] = {CAPTURED: [], ENTROPY: []}
        for source, position, generator in self.generators:
            if (digests := places.get(source)) is not None:
                digests += [""] * (position + 1 - len(digests))
                # A generator and its copy share a position, but a call may have drawn from one.
                digests[position] = f"{digests[position]} {generator_digest(generator)}".strip()
        return [*places[CAPTURED], *self._flags, UNNAMED_FOLLOW, *places[ENTROPY]]

    def begin_call(self, digests: list[str], chunk: PackedKeys) -> None:
        self.end_call()
        self._chunk = self.initializer.apply(chunk)
        self.select(digests)
        self.rows = keyed_rows(self._chunk)
        self.begin_row(0)

    def begin_row(self, row: int) -> None:
        keys = row_keys(self._chunk, row)
        self.indexed.set_repetition(keys.repetition)
        self.seed(keys)

    def seed(self, keys: RowKeys) -> None:
        self.end_row()
        self.keys = keys
        if keys.entropy:
            self._entropy.begin(keys.entropy if self.seeds_entropy else None)
        for source, position, generator in self.generators:
            if key := keys.of(source):
                seed_from_key(generator, source, position, key)
        self.watch()

    def watch(self) -> None:
        if self.notes_draws:
            # The initializer's seed may differ from run to run, as entropy does.
            own = self.initializer.generators
            self.draws.watch((ENTROPY if one in own else s, one) for s, _, one in self.generators)
        captured = [(at, one) for source, at, one in self.generators if source == CAPTURED]
        bound = {id(one) for at, one in captured if at == 0 and BOUND in self._flags}
        self.watch_copies([one for _, one in captured if self._flags], bound)

    def watch_copies(self, generators: list[RandomGenerator], bound: set[int]) -> None:
        self.ambiguous.watch([(one, self._loaded[id(one)][2]) for one in generators], bound)

    def add_numpy(self) -> None:
        """Appends NumPy's global generator to `generators` when a call first imports it.

        With `notes_draws`, its draws are then watched too. This method does not seed it.
        """
        self.generators.append(
            ("numpy.random", 0, generator := default_generators()["numpy.random"])
        )
        if self.notes_draws:
            self.draws.add("numpy.random", generator)

    def on_seeding(self, generator: RandomGenerator) -> None:
        """Stops watching for draws from a generator, as the user's code is about to reseed it."""
        self.draws.release(generator)
        self.ambiguous.release(generator)

    def end_call(self) -> None:
        self.end_row()
        self.rows, self.keys = 0, None

    def end_row(self) -> None:
        if self.notes_draws:
            self.draws.release_all()


def seed_from_key(generator: RandomGenerator, source: str, position: int, key: bytes) -> None:
    digest = hashlib.sha256(f"{source} {position} ".encode() + key).digest()
    seed_generator(generator, int.from_bytes(digest[:24], "little"))
