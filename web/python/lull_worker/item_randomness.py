"""Seeds the random generators for each item on a donor, and checks how the item uses them."""

from __future__ import annotations

import sys
import types
from collections.abc import Set
from typing import Any, Callable

from lull._base.errors import is_lull_module
from lull._base.generators import (
    RandomGenerator,
    default_generators,
    generator_state,
    seed_generator,
    set_generator_state,
)
from lull._protocol.call_context import UNKNOWN_REPETITION, CallContext, row_keys
from lull._protocol.default_states import unpack_default_state
from lull._protocol.effects import TraceError
from lull._random.ambiguous_draws import AMBIGUOUS_IN_POOL
from lull._random.call_streams import CallStreams, seed_from_key
from lull._random.discovery import find_generators
from lull._random.entropy import Entropy
from lull._random.indexed import SHARED_INDEXED_ERROR, base_seed
from lull._random.seeding_hooks import hook_numpy_generators, hook_standard_generators
from lull._shipping.loader import Loader
from lull_worker.default_uses import DefaultUse
from lull_worker.diagnostics.kept_generators import KeptGenerators
from lull_worker.diagnostics.one_time_seeds import OneTimeSeeds
from lull_worker.notices import note_difference
from lull_worker.seedings import Seedings

_AMBIGUOUS_IN_MAP = (
    "An item draws from a copy of a seeded random generator. Give the job a seed to give each item "
    "numbers of its own, or create the generator inside the function to give all items the same."
)
_ENTROPY_DIFFERENCE = "It uses os.urandom, secrets or uuid4, whose values no donor should know."


class ItemRandomness:
    """Manages all random generators of a job on a donor.

    It must be created before the job's module runs. `seeded` and `checked` say whether the job has
    a seed, and whether its results are checked.
    """

    def __init__(self, loader: Loader, seeded: bool, checked: bool) -> None:
        self._loader, self._seeded, self._is_repeatable = loader, seeded, seeded or checked
        self.entropy = Entropy()
        self.entropy.salt = b""
        self.entropy.replace_urandom()
        self._seedings = Seedings()
        self._calls = CallStreams(self.entropy)
        self.has_streams, self._is_for_local_workers = True, False
        self._has_keys = self._is_in_call = self._previous_failed = self._is_ambiguous = False
        self._root_count, self._begun = 0, set[int]()
        self._found: list[RandomGenerator] = []
        self._saved: list[RandomGenerator] = []
        """The generators whose states a checkpoint has, in an order that all donors share."""
        self._uses: dict[int, DefaultUse] = {}
        """Tracks the use of `random` and `numpy.random`, by the id of each one's generator.

        It is filled only if the job helps a local pool whose calls have no seeds of their own.
        """
        self._seeded_by_user: set[int] = set()
        self._checks: tuple[OneTimeSeeds, KeptGenerators] | None = None
        hook_standard_generators(self.entropy, self)
        if "numpy.random" in sys.modules:
            hook_numpy_generators(sys.modules["numpy.random"], self.entropy, self)

    def track_draws(self) -> None:
        self._calls.notes_draws = True

    def keep_generators(self, inherited: dict[str, bytes]) -> None:
        """Lets the random generators run on from call to call, as `streams=False` asks.

        `inherited` has the encoded states of "random" and "numpy.random", if the script seeded
        them.
        """
        self.has_streams = False
        self._seeded_by_user = set()
        for source, generator in default_generators().items():
            if source in inherited:
                set_generator_state(generator, unpack_default_state(source, inherited[source]))
                self._seeded_by_user.add(id(generator))

    def match_local_workers(self, has_streams: bool, has_seed: bool) -> None:
        self.has_streams, self._is_for_local_workers = has_streams, True
        self.entropy.only_seeds, self.entropy.salt = not has_seed, None
        self.entropy.on_system_draw = self._on_system_draw
        if not (has_streams or self._uses):
            self._uses = {id(one): DefaultUse(name) for name, one in default_generators().items()}

    def run_initializer(self, initializer: Callable[[], object]) -> object:
        return self._calls.initializer.run(initializer) if self.has_streams else initializer()

    def discover(self, roots: list[Any], engine: dict[str, Any]) -> None:
        """Finds the random generators that `roots`, the job's loaded objects, can reach.

        It must run whenever code or variables are loaded.
        """
        loader, calls, self._is_in_call = self._loader, self._calls, False
        defaults = list(default_generators().values())
        self._found, indexed = find_generators(roots, {id(one) for one in defaults})
        self._saved = [*defaults, *self._found]
        if not self.has_streams:
            self._saved += indexed
            return
        for name, generator in default_generators().items():
            if name in loader.default_seeds:
                seed_generator(generator, loader.default_seeds[name])
        self._bases = [(one, self._base_seed(one)) for one in self._saved]
        # A changed variable must not hide that two calls share an indexed generator.
        calls.indexed.load(indexed, keeps_owners=len(roots) == self._root_count)
        calls.indexed.set_repetition(loader.salt or 0)
        calls.load(self._found, {})
        self._root_count, self._begun, self._previous_failed = len(roots), set(), False
        kept = KeptGenerators(roots, self.saved_ids(), self._seedings, self._is_repeatable)
        self._checks = OneTimeSeeds(roots, self._saved, engine), kept

    def managed_ids(self) -> Set[int]:
        """Returns the ids of the generators whose states Lull sets for each call."""
        placed = (one for *_, one in self._calls.generators)
        ids = (id(one) for one in (*default_generators().values(), *placed))
        return {*ids, *self._calls.indexed.origins}

    def saved_ids(self) -> set[int]:
        """Returns the ids of the generators that every checkpoint includes."""
        return {*(id(one) for one in self._saved), *self._calls.indexed.origins}

    def begin_item(self, index: int, context: CallContext | None) -> None:
        """Seeds the random generators for an item, from the keys in `context` or else its index."""
        calls, self._has_keys, self._is_in_call = self._calls, context is not None, False
        self._is_ambiguous = False
        calls.end_call()
        calls.draws.take()
        self.entropy.begin(None)
        # An item that runs again must draw what it drew before.
        if calls.indexed.origins:
            if self._previous_failed or index in self._begun:
                calls.indexed.rewind()
            self._begun.add(index)
            self._previous_failed = True
        if context is None:
            self._begin_by_index(index)
        elif self.has_streams:
            self._begin_streams(context)
        else:
            self._begin_without_streams(context)
        self._is_in_call = True
        if self._checks:
            self._checks[0].begin_item()

    def begin_row(self, row: int) -> None:
        """Seeds the random generators for call number `row` of a chunk, if it has its own keys."""
        if self._checks and 0 < row < self._calls.rows:
            self._is_ambiguous |= self._calls.ambiguous.take()
            self._checks[0].end_item()
            self._is_in_call = False
            self._calls.begin_row(row)
            self._is_in_call = True
            self._checks[0].begin_item()

    def end_item(self, index: int) -> dict[str, Any]:
        """Ends an item, and returns which random generators it has drawn from and has seeded.

        These are fields of the `Effects` that go back with its result.
        """
        calls, self._is_in_call, self._previous_failed = self._calls, False, False
        calls.end_call()
        if calls.ambiguous.take() or self._is_ambiguous:
            raise TraceError(AMBIGUOUS_IN_POOL if self._has_keys else _AMBIGUOUS_IN_MAP)
        used, is_shared = calls.indexed.end_item(index, rewinds=True)
        if is_shared:
            raise TraceError(SHARED_INDEXED_ERROR)
        for check in self._checks or ():
            check.end_item()
        drawn = calls.draws.take() if calls.notes_draws else []
        uses = [(use.source, *use.end()) for use in self._uses.values()]
        drawn += [source for source, has_used, _ in uses if has_used and source not in drawn]
        # Only the client can tell that calls on different donors share an indexed generator.
        if used and self._has_keys and (self._is_for_local_workers or not self._is_repeatable):
            drawn += [label for label, one in calls.indexed.by_label().items() if one in used]
        seeded = [(source, state) for source, _, state in uses if state is not None]
        return {name: value for name, value in (("drawn", drawn), ("seeded", seeded)) if value}

    def snapshot(self) -> Any:
        entropy = [self.entropy.draws] if self._calls.notes_draws or self._has_keys else []
        states = [generator_state(generator) for generator in self._saved]
        return states, self._calls.indexed.changed_states(), *entropy

    def restore(self, snapshot: Any) -> None:
        # The draws before the checkpoint count too, so this is no seeding.
        self._is_in_call, seeded = False, set(self._seeded_by_user)
        for generator, state in zip(self._saved, snapshot[0]):
            set_generator_state(generator, state)
            if self._checks:
                self._checks[0].record(generator, None)
        self._calls.indexed.restore(snapshot[1])
        self._is_in_call, self._seeded_by_user, self.entropy.draws = True, seeded, sum(snapshot[2:])
        for use in self._uses.values():
            use.assume_drawn_and_seeded()

    def before_seeding(self, generator: RandomGenerator, caller: types.FrameType | None) -> None:
        if self._is_in_call:
            self._calls.on_seeding(generator)
            if self._checks:
                self._checks[0].record(generator, caller)
            if use := self._uses.get(id(generator)):
                use.before_seeding()

    def after_seeding(self, generator: RandomGenerator, is_explicit: bool) -> None:
        self._seedings.record(generator, is_explicit)
        self._calls.initializer.note_seeding(generator, is_explicit)
        if not self.has_streams and generator in default_generators().values():
            seeded = self._seeded_by_user
            (seeded.add if is_explicit else seeded.discard)(id(generator))
        if self._is_in_call and (use := self._uses.get(id(generator))):
            use.after_seeding(is_explicit)

    def _begin_by_index(self, index: int) -> None:
        # Every worker loads the same states, so only the index keeps their numbers apart.
        for generator, base in self._bases:
            seed_generator(generator, base << 64 | index)
        if self._calls.notes_draws:
            self._calls.draws.watch(default_generators().items())
        self._calls.watch_copies([] if self._seeded else self._found, set())

    def _begin_streams(self, context: CallContext) -> None:
        if context.streams[1] == UNKNOWN_REPETITION:
            raise RuntimeError("Its generators in a list or dictionary have other states here.")
        self._calls.begin_call(context.generators, context.streams)
        self._saved = [one for *_, one in self._calls.generators]

    def _begin_without_streams(self, context: CallContext) -> None:
        key = row_keys(context.streams, 0).entropy
        for source, generator in default_generators().items():
            if self._is_for_local_workers or id(generator) not in self._seeded_by_user:
                seed_from_key(generator, source, 0, key)
                self._seeded_by_user.discard(id(generator))
        self.entropy.begin(key)
        self._calls.select([])
        self._calls.watch()
        for use in self._uses.values():
            use.begin()

    def _on_system_draw(self, frame: types.FrameType) -> None:
        module = frame.f_globals.get("__name__", "")
        if module == "uuid" and frame.f_back:
            module = frame.f_back.f_globals.get("__name__", "")
        # joblib names each of its loops with a UUID, even one that runs in a single process.
        is_internal = is_lull_module(module) or module.startswith(("lull_worker", "joblib."))
        if self._is_in_call and not is_internal:
            note_difference(_ENTROPY_DIFFERENCE)

    def _base_seed(self, generator: RandomGenerator) -> int:
        """Derives the seed of a generator's streams from its first state, or from the job's seed.

        The loader's salt gives different numbers to jobs that were sent the same generator.
        """
        # Unseeded generators already follow from the job's seed, and must keep their numbers.
        is_overridden = self._seeded and not self._seedings.is_unseeded(generator)
        return base_seed(generator, None if is_overridden else self._loader.salt)
