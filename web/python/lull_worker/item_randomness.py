"""All that happens to random generators around an item: its streams, and the checks on them."""

from __future__ import annotations

import types
from typing import Any

from lull._base.generators import default_generators, generator_digest
from lull._protocol.call_context import CallContext
from lull._random.call_streams import CallStreams
from lull._random.entropy import Entropy
from lull._random.streams import Streams
from lull._shipping.loader import Loader
from lull_worker.diagnostics.kept_generators import KeptGenerators
from lull_worker.diagnostics.one_time_seeds import OneTimeSeeds
from lull_worker.draws import Draws
from lull_worker.notices import log_once
from lull_worker.seedings import Seedings

_STREAMS_NOTICE = (
    "Lull: a random generator created outside the function has a separate stream for each item, "
    "so its numbers differ from those of a loop."
)


class ItemRandomness:
    """Created before the job's module runs. `seeded` and `checked` describe the job."""

    def __init__(self, loader: Loader, seeded: bool, checked: bool) -> None:
        self._loader, self._seeded, self._is_repeatable = loader, seeded, seeded or checked
        self.entropy = Entropy()
        self._seedings, self._calls = Seedings(self.entropy.seed), CallStreams(self.entropy)
        self._draws: Draws | None = None
        self._has_keys, self._root_count = False, 0
        self.streams: Streams

    def track_draws(self) -> None:
        self._draws = Draws(self.entropy)

    def discover(self, roots: list[Any], engine: dict[str, Any]) -> None:
        """Whenever code or variables have been loaded."""
        loader, seedings = self._loader, self._seedings
        owners = {}
        if self._has_keys:
            self.streams.set_repetition(0)
            # A changed variable must not hide that two calls share an indexed generator.
            owners = self.streams.owners if len(roots) == self._root_count else {}
        self.streams = streams = Streams(
            roots, loader.default_seeds, loader.salt, self._is_overridden
        )
        self._root_count = len(roots)
        streams.owners = {key: owners[key] for key in owners.keys() & streams.generator_ids}
        self._calls.note_loaded(streams.shared_generators)
        self._kept = KeptGenerators(roots, streams.generator_ids, seedings, self._is_repeatable)
        self._one_time_seeds = OneTimeSeeds(roots, streams.shared_generators, engine)
        seedings.listener = self._on_seeding

    def begin_item(self, index: int, context: CallContext | None) -> None:
        """Without a `context`, its streams follow from its index."""
        streams, self._has_keys = self.streams, context is not None
        if self._draws:
            self._draws.take()
        self.entropy.begin(None)
        streams.begin_item(index)
        if context is None:
            streams.seed_by_index(index)
        else:
            streams.set_repetition(context.repetition)
            self._calls.begin_item(context, streams.shared_generators)
            streams.shared_generators = [one for *_, one in self._calls.generators]
        self._begin_call(0)
        is_unseeded_call = context and context.generators and not self._is_repeatable
        if streams.replaces_captured and (index == 0 or is_unseeded_call):
            log_once(_STREAMS_NOTICE)

    def begin_row(self, row: int) -> None:
        """For each call of a chunk."""
        if self._has_keys and 0 < row < self._calls.rows:
            self._one_time_seeds.end_item()
            if self._draws:
                self._draws.release_all()
            self._begin_call(row)

    def end_item(self, index: int) -> list[str]:
        """Returns the sources that it has drawn from, if those are tracked."""
        used = self.streams.end_item(index)
        self._one_time_seeds.end_item()
        self._kept.end_item()
        # Only the client can tell that calls on different donors share an indexed generator.
        reported = used if self._has_keys and not self._is_repeatable else []
        return [
            *(self._draws.take() if self._draws else ()),
            *(generator_digest(rng) for rng in reported),
        ]

    def snapshot(self) -> Any:
        entropy = [self.entropy.draws] if self._draws or self._has_keys else []
        return (*self.streams.snapshot(), *entropy)

    def restore(self, snapshot: Any) -> None:
        # The draws before the checkpoint count too, so this is no seeding.
        draws, self._draws = self._draws, None
        self.streams.restore(snapshot[:2])
        self._draws, self.entropy.draws = draws, sum(snapshot[2:])
        for generator in self.streams.shared_generators:
            self._one_time_seeds.record(generator, None)

    def _begin_call(self, row: int) -> None:
        sources = list(default_generators().items())
        if self._has_keys:
            self._seedings.listener = None
            self._calls.begin_row(row)
            self._seedings.listener = self._on_seeding
            sources = [(source, one) for source, _, one in self._calls.generators]
        self._one_time_seeds.begin_item()
        if self._draws:
            self._draws.watch(sources)

    def _on_seeding(self, generator: Any, caller: types.FrameType | None) -> None:
        self._one_time_seeds.record(generator, caller)
        if self._draws:
            self._draws.release(generator)

    def _is_overridden(self, generator: Any) -> bool:
        """The others already follow from the job's seed, and must keep their numbers."""
        return self._seeded and not self._seedings.is_unseeded(generator)
