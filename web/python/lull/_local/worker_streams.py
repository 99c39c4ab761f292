"""Seeds a local worker's random generators, and decides if a donor's random numbers are valid.

By default, each call comes with its own seeds, which local workers and donors both use. With
`streams=False`, a worker's generators keep their state from call to call, as in a standard pool.
Donors then use freshly seeded generators, so a result is valid only if the call drew from no
generator that the user had seeded earlier.
"""

from __future__ import annotations

import contextlib
import importlib
import itertools
import sys
from collections.abc import Iterable, Iterator, Set
from typing import Any, Callable, NamedTuple

from lull._base.errors import LullError
from lull._base.generators import (
    default_generators,
    generator_state,
    set_generator_state,
)
from lull._protocol.call_context import (
    ENTROPY,
    RANDOM_SOURCES,
    STREAM_KEY_BYTES,
    UNKNOWN_REPETITION,
    PackedKeys,
    RowKeys,
    row_keys,
)
from lull._protocol.default_states import DEFAULT_SOURCES, unpack_default_state
from lull._protocol.effects import Effects
from lull._protocol.revision import worker_call
from lull._random.ambiguous_draws import AMBIGUOUS_IN_POOL
from lull._random.call_streams import CallStreams, seed_from_key
from lull._random.discovery import find_generators
from lull._random.indexed import SHARED_INDEXED_ERROR
from lull._random.seed_watch import seed_watch
from lull._values.msgpack import pack, unpack

# Comparing states takes longer than many calls, and sharing shows early.
_WATCHED_ROWS_MAX = 256


class StreamScope(NamedTuple):
    """Describes the random generators that a function can use, so that a worker can seed them."""

    generators: list[str]
    """A digest of each random generator's state in the script, which identifies the generator.

    A generator's index in this list goes into its seed, so that each gives different numbers.
    """
    # A generator pickled along with the function has its negative number in pickles as its key.
    digests: dict[int, str]
    """Maps the `id()` in the script of each generator that the function can use to a digest.

    The digest is of the generator's state when the script captured the function's variables for the
    submitted calls. A forked worker uses it to identify its inherited copy of the generator.
    """
    uses_numpy: bool = False
    has_seed: bool = False
    """Whether the user has passed the option `seed`."""


def donor_prelude(has_streams: bool, has_seed: bool) -> str:
    """Returns the lines of a job's code that make donors seed generators as local workers do."""
    return worker_call("match_local_generators", has_streams, has_seed)


def _refuse_sharing(is_shared: bool) -> None:
    if is_shared:
        raise LullError(SHARED_INDEXED_ERROR, "refused")


class LocalStreams:
    """Seeds one worker's random generators for each call, and tracks which of them calls use."""

    def __init__(self, has_streams: bool) -> None:
        self.has_streams, self._watch = has_streams, seed_watch()
        self._entropy = self._watch.entropy
        self._calls = CallStreams(self._entropy)
        self._watch.on_seeded = self._calls.initializer.note_seeding
        self._watch.on_seeding = self._calls.on_seeding
        self._watch.on_numpy_import = self._seed_late_numpy
        self._scope, self._managed = StreamScope([], {}), list[object]()
        self._checked_keys: RowKeys | None = None
        self._row_numbers, self._watched_rows = itertools.count(), 0
        self._drawn: set[str] = set()
        self._row = 0

    @property
    def rows(self) -> int:
        """How many calls of the current chunk have their own seeds, or 0 with `streams=False`."""
        return self._calls.rows

    def run_initializer(self, initializer: Callable[[], object]) -> object:
        return self._calls.initializer.run(initializer) if self.has_streams else initializer()

    def enter(self, scope: StreamScope, roots: dict[int, object], others: Iterable[object]) -> None:
        """Finds the random generators that the user's code can reach, to seed them for each call.

        `roots` has the calls' functions and classes, and `others` the rest of the loaded code. This
        must be called whenever the worker's function or its settings change.
        """
        if scope.uses_numpy or "numpy" in sys.modules:
            with contextlib.suppress(ImportError):
                importlib.import_module("numpy.random")
        self._scope = scope
        if scope.has_seed:
            self._entropy.replace_urandom()
        shared, older = list[Any](), self._calls.initializer.older
        # A fork has all of the script's data, which takes long to search.
        if scope.generators or older is not None:
            defaults = {id(one) for one in default_generators().values()}
            shared, indexed = find_generators([*roots.values(), *others], defaults)
            self._calls.indexed.load(indexed)
        # Donors lack generators that the code does not name, so those must not shift any positions.
        shared.sort(key=lambda one: id(one) in (older or ()))
        digests = {id(roots[key]) if key < 0 else key: one for key, one in scope.digests.items()}
        self._calls.load(shared, digests)
        self._calls.select(scope.generators)
        self._managed, self._watched_rows = shared, 0

    def begin_call(self, streams: PackedKeys | None, notes_draws: bool) -> None:
        """Seeds the random generators for a task's first call.

        `streams` has the seeds of the task's calls, or is None if they have none of their own. If
        `notes_draws` is true, the generators that the calls use are recorded for `drawn()`.
        """
        calls = self._calls
        calls.notes_draws = notes_draws
        calls.seeds_entropy = streams is not None and self._scope.has_seed
        self._entropy.only_seeds = not calls.seeds_entropy
        if notes_draws:
            # Only this replacement shows a use of `os.urandom`. Without a seed, it still returns
            # the system's bytes.
            self._entropy.replace_urandom()
            self._entropy.begin(None)
            calls.draws.take()
            self._drawn = set()
        if streams is not None:
            self._row = 0
            calls.begin_call(self._scope.generators, streams)
        elif notes_draws:
            calls.select([])
            calls.watch()

    def begin_row(self, row: int) -> None:
        if row != self._row and row < self.rows:
            self._end_row()
            self._row = row
            self._calls.begin_row(row)

    def drawn(self) -> set[str]:
        """Returns the sources of random numbers, such as "numpy.random", that the call has used.

        They are recorded only if `begin_call` was given `notes_draws`.
        """
        if self._calls.notes_draws:
            self._drawn.update(self._calls.draws.take())
            self._calls.watch()
        return set(self._drawn)

    def end_call(self) -> None:
        if self.rows:
            try:
                self._end_row()
            finally:
                self._calls.end_call()
                self._entropy.key = None

    def managed_ids(self) -> Set[int]:
        """Returns the ids of the random generators to ignore when comparing a worker's variables.

        They are those of `random` and `numpy.random`, and those that Lull seeds for each call.
        """
        defaults = {id(one) for one in default_generators().values()}
        if not self.rows:
            return defaults
        return {*defaults, *(id(one) for one in self._managed), *self._calls.indexed.origins}

    def donor_context(
        self, streams: PackedKeys | None, start: int, end: int | None = None
    ) -> bytes:
        """Serializes the seeds with which a donor reproduces the random numbers of a task's calls.

        It covers the calls from index `start` up to `end`, or one call if `end` is None.
        """
        # The seeds are valid only if the donor also gets a fresh copy of this worker's variables.
        end, indexed = end or start + 1, self._calls.indexed
        streams = streams and self._calls.initializer.apply(streams)
        part = slice(start * STREAM_KEY_BYTES, end * STREAM_KEY_BYTES)
        keys = {s: own[part] for s, own in zip(RANDOM_SOURCES, streams[0])} if streams else {}
        if not (streams and self._scope.has_seed):
            # A donor must not learn the key from which this worker's unseeded rows continue.
            keys[ENTROPY] = self._entropy.system(STREAM_KEY_BYTES)
        # The bundle has the states of this worker's repetition, from which no other follows.
        rows = range(start, end) if indexed.origins else ()
        wanted = {row_keys(streams, row).repetition for row in rows} if streams else set()
        repetition = 0 if wanted <= {indexed.repetition} else UNKNOWN_REPETITION
        packed = [[keys.get(source, b"") for source in RANDOM_SOURCES], repetition]
        # These are the fields `generators` and `streams` of a `CallContext`.
        return pack(self._calls.current_digests() if streams else []) + pack(packed)

    def refusal(self, effects: Effects) -> str:
        """Returns why a donor's use of random numbers makes its result invalid in this worker.

        For example, the call may have drawn from a generator that the user has seeded here. Returns
        "" if the result is valid.
        """
        if self.rows:
            digests = set(effects.drawn).difference(RANDOM_SOURCES)
            if digests and not digests <= self._calls.indexed.by_label().keys():
                return "Several calls draw from the same generator in a list or dictionary."
            return ""
        self._watch.catch_up()
        defaults, seeded = default_generators(), dict(effects.seeded)
        for source in DEFAULT_SOURCES:
            if source in effects.drawn and source in defaults and self._watch.tests[source]():
                return f"It draws from the random generator of `{source}`, seeded earlier."
        if "numpy.random" in seeded:
            if "numpy.random" not in defaults:
                return "It seeds `numpy.random`, which this process has not imported."
            if generator_state(defaults["numpy.random"])["bit_generator"] != "MT19937":
                return "It seeds `numpy.random`, which has another bit generator here."
        return ""

    def adopt(self, effects: Effects) -> None:
        """Updates this worker's random generators as if a donor's call had run here.

        Call it only after `refusal(effects)` has returned "".
        """
        if self.rows:
            if digests := set(effects.drawn).difference(RANDOM_SOURCES):
                used = [
                    one
                    for digest, one in self._calls.indexed.by_label().items()
                    if digest in digests
                ]
                _refuse_sharing(self._calls.indexed.claim(used, next(self._row_numbers)))
            return
        for source, data in effects.seeded:
            generator = default_generators()[source]
            if data:
                set_generator_state(generator, unpack_default_state(source, data))
            else:
                generator.seed()
            self._watch.after_seeding(generator, bool(data))

    @contextlib.contextmanager
    def checking(self, donor_context: bytes) -> Iterator[None]:
        """Applies a donor's random seeds in a `with` block, to rerun its calls for comparison."""
        _, streams = unpack(b"\x92" + donor_context)
        self._checked_keys = keys = row_keys(streams, 0)
        self._reseed(keys)
        self._entropy.begin(keys.entropy)
        try:
            yield
        finally:
            self._checked_keys = None
            if not self._calls.seeds_entropy:
                self._entropy.key = None
                self._reseed(keys._replace(entropy=self._entropy.system(STREAM_KEY_BYTES)))

    def _reseed(self, keys: RowKeys) -> None:
        """Seeds the worker's random generators from `keys`, the seeds of one call.

        With `streams=False`, it seeds only `random` and `numpy.random`, and skips either one if the
        user has seeded it.
        """
        if self.rows:
            return self._calls.seed(keys)
        self._watch.catch_up()
        self._calls.end_row()
        for source in default_generators():
            if not self._watch.tests[source]():
                self._seed_default(source, keys.entropy)
        self._calls.watch()

    def _seed_default(self, source: str, key: bytes) -> None:
        seed_from_key(generator := default_generators()[source], source, 0, key)
        self._watch.after_seeding(generator, is_explicit=False)

    def _seed_late_numpy(self) -> None:
        """Seeds `numpy.random` when a running call first imports it.

        On a donor it is seeded from the start, and both must give the same numbers.
        """
        if (keys := self._checked_keys or self._calls.keys) and (key := keys.of("numpy.random")):
            self._seed_default("numpy.random", key)
        self._calls.add_numpy()

    def _end_row(self) -> None:
        if self._calls.ambiguous.take():
            raise LullError(AMBIGUOUS_IN_POOL, "refused")
        indexed = self._calls.indexed
        if indexed.origins and self._watched_rows < _WATCHED_ROWS_MAX:
            self._watched_rows += 1
            _refuse_sharing(indexed.end_item(next(self._row_numbers), rewinds=False)[1])
