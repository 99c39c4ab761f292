"""Prepares the calls of one `map` or `submit`: their variables, seeds and `resume=` keys."""

from __future__ import annotations

import array
import functools
import hashlib
import itertools
import operator
import os
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Callable, NamedTuple

from lull._base.digests import digest_of
from lull._base.occurrences import Undo
from lull._jobs.call import CallGroup
from lull._jobs.call_encoder import CallEncoder
from lull._jobs.pieces import ItemPart
from lull._options.front_ends import LOCAL_MAP
from lull._protocol.call_context import (
    BOUND,
    CAPTURED,
    ENTROPY,
    RANDOM_SOURCES,
    STREAM_KEY_BYTES,
    UNDECIDED,
    PackedKeys,
    has_item_task,
    lacks_task,
)
from lull._random.states import seeded_test
from lull._receiving.outcomes import OutcomeDecoder
from lull._resume.identity import (
    CallIdentity,
    CodeVersion,
    code_version,
    describe_arguments,
    enclosing_loops,
)
from lull._shipping.call_bundle import CallBundle, Invocation, Moment
from lull._shipping.call_seeds import Seed, captured_seed, plain_outline, script_seeds
from lull._shipping.captures import Capture
from lull._shipping.fingerprint import StableFingerprint
from lull._shipping.repetitions import DERIVED_REPETITION_MIN, Repetitions
from lull._values.msgpack import pack

_GENERATORS_NAMED_MAX = 32
_CALLS_GUESSED = 1000
# Many calls carry the same changed variables, so even small ones are sent once and shared.
_SHARED_BYTES_MIN = 256


class Request:
    """The calls that a script asks for at once: a map, a Dask graph, or a single call.

    The calls see the script's variables and random seeds as they were at that moment. `inputs` are
    the iterables of a map, and are empty otherwise.
    """

    def __init__(self, encoder: CallEncoder, *inputs: Iterable[object]) -> None:
        self._encoder, self._receiver = encoder, encoder.receiver
        calls = operator.length_hint(inputs[0], _CALLS_GUESSED) if inputs else 1
        self._moment = Moment(max(calls, 1), is_map=bool(inputs) and encoder.options.has_streams)
        self._seeds = {ENTROPY: encoder.seed} if encoder.seed else script_seeds()
        self._loops = enclosing_loops() if self._receiver.saved else ""
        self._prepared: dict[Capture, Prepared] = {}
        self._repetitions = Repetitions(encoder.seed) if encoder.options.has_streams else None
        self.calls = CallGroup(self._receiver.abandon)

    def _streams(
        self, call: Invocation, position: int, seeds: dict[str, Seed], prepared: Prepared | None
    ) -> StreamKeys:
        undo: Undo | None = [] if self._receiver.saved else None
        keys, on_draws = _stream_keys(call, position, seeds, undo), None
        # Even an unseeded call gets a seed, so that it draws the same numbers if it is rerun.
        all_keys = {ENTROPY: os.urandom(STREAM_KEY_BYTES), **keys}
        if (source := CAPTURED if CAPTURED in keys else ENTROPY) in keys:
            on_draws = functools.partial(seeds[source].note_draws, keys[source])
        key_list = [all_keys.get(source, b"") for source in RANDOM_SOURCES]
        counts: list[int] = []
        if prepared and self._repetitions:
            counts = self._repetitions.take(call, prepared.capture, prepared.bundle.variables, undo)
        each = b"".join(one.to_bytes(STREAM_KEY_BYTES, "little") for one in counts)
        key_list += [each if len(counts) > 1 else b"", self._tags(call, position, undo)]
        return StreamKeys((key_list, max(counts, default=0)), keys, undo or [], on_draws)

    def _tags(self, call: Invocation, position: int, undo: Undo | None) -> bytes:
        """Returns bytes that tell the calls apart, in case the initializer sets a seed."""
        encoder = self._encoder
        if not encoder.initializer or encoder.seed or not encoder.options.has_streams:
            return b""
        if self._receiver.saved:
            # With another input, a new call could get the number of a saved one.
            return _stream_keys(call, position, {"": encoder.initializer_seed}, undo)[""]
        first = encoder.calls_made
        encoder.calls_made += len(call.args) if call.kwargs is None else 1
        return array.array("Q", range(first, encoder.calls_made)).tobytes()

    def _flagged(self, digests: list[str]) -> list[str]:
        """Adds the flags that make workers refuse a seeded generator with two readings."""
        options, mapped = self._encoder.options, self._moment.mapped_generators or {}
        if options.has_chosen_streams or not digests:
            return digests
        # `lull.map` stands for a loop, which does not copy the function.
        is_copied = options.front_end is not LOCAL_MAP
        is_bound = is_copied and any(seeded_test(one)() for one in mapped.values())
        return [*digests, UNDECIDED, *[BOUND] * is_bound]

    def _identify(
        self, call: Invocation, item: bytes, prepared: Prepared, streams: StreamKeys
    ) -> CallIdentity | None:
        if not (saved := self._receiver.saved) or not prepared.version:
            return None
        bundle, capture, keys = prepared.bundle, prepared.capture, streams.seeded
        session, former = self._receiver.session, None
        is_local = session.options.is_local
        found = StableFingerprint(
            tuple(call),
            bundle.variables.scratch,
            sends_file=session.files.attaches,
            reads_iterators=is_local,
        )
        if saved.former:
            is_seeded = not keys.keys().isdisjoint((ENTROPY, *prepared.version.generators))
            former = saved.former.of_call(
                bundle, call.function, item, not (is_seeded or capture.changes)
            )
        if ENTROPY in keys:
            keys = {
                s: keys[ENTROPY] for s in RANDOM_SOURCES if s != CAPTURED or prepared.generators
            }
        code, arguments = prepared.version, describe_arguments(found, capture, is_local)
        if (repetition := streams.for_context[1]) >= DERIVED_REPETITION_MIN:
            digest = digest_of(arguments.digest, repetition)
            arguments = arguments._replace(digest=digest, was_ambiguous=True)
        identity = CallIdentity(
            *(call.name, code, arguments.digest, keys, self._loops, streams.undo, former),
            obstacle=arguments.obstacle or code.obstacle,
            libraries=arguments.libraries,
            was_ambiguous=arguments.was_ambiguous,
        )
        self.calls.identities.append(saved.number(identity))
        return identity

    def _prepare(self, bundle: CallBundle, capture: Capture) -> Prepared:
        if capture not in self._prepared:
            seeds, variables, session = self._seeds, capture.variables, self._receiver.session
            mapped = self._moment.mapped_generators or {}
            current = [*mapped.values(), *(rng for v in variables for rng, _ in v.now.generators)]
            if current and ENTROPY not in seeds:
                seeds = {CAPTURED: captured_seed(current[:_GENERATORS_NAMED_MAX]), **seeds}
            # Generators in a collection come last, since they usually keep their own numbers.
            groups = sorted((variable.seen.generators for variable in variables), key=len)
            states = [bundle.variables.generator_states.get(key, "") for key in mapped]
            states += [state for group in groups for _, state in group]
            self._prepared[capture] = Prepared(
                bundle,
                capture,
                seeds,
                self._flagged(states[:_GENERATORS_NAMED_MAX]),
                self._encoder.splitter.cut(pack(capture.changes), _SHARED_BYTES_MIN),
                OutcomeDecoder(bundle, session.trusts_donors),
                code_version(bundle, capture, {}, session.options.is_local)
                if self._receiver.saved
                else None,
            )
        return self._prepared[capture]


class Prepared(NamedTuple):
    """The code, variables, seeds and result decoder shared by the calls of a map or Dask graph."""

    bundle: CallBundle
    capture: Capture
    seeds: dict[str, Seed]
    generators: list[str]
    changes: list[ItemPart]
    decoder: OutcomeDecoder
    version: CodeVersion | None

    def pack(self, streams: StreamKeys) -> bytes:
        """Encodes what a donor needs to seed one call's random generators.

        The bytes are the last two fields of a `CallContext`, which travels with the call.
        """
        return pack(self.generators) + pack(list(streams.for_context))


class StreamKeys(NamedTuple):
    """The bytes from which the random generators of one call or chunk are seeded."""

    for_context: PackedKeys
    seeded: dict[str, bytes]
    """Maps each seeded source of random numbers, such as "numpy.random", to the calls' seeds."""
    undo: Undo
    on_draws: Callable[[Sequence[str]], None] | None


def chunks_of(
    function: Callable[..., Any], rows: Iterable[tuple[Any, ...]], size: int
) -> Iterator[tuple[tuple[Any, ...], ...]]:
    rest = iter(rows)
    for first in rest:
        # A checkpoint belongs to one call.
        is_alone = size == 1 or lacks_task(function, first) or has_item_task(first)
        yield first, *itertools.islice(rest, 0 if is_alone else size - 1)


def _stream_keys(
    call: Invocation, position: int, seeds: dict[str, Seed], undo: Undo | None
) -> dict[str, bytes]:
    if not seeds:
        return {}
    labels = list(call_labels(call, position))
    return {source: seed.keys_for(labels, undo) for source, seed in seeds.items()}


def call_labels(call: Invocation, position: int) -> Iterator[bytes]:
    """Returns a lazy digest of the function and arguments of each call in a chunk."""
    common = ascii([plain_outline(call.function), plain_outline(call.kwargs or {}), position])
    rows = call.args if call.kwargs is None else [call.args]
    return (hashlib.sha256(f"{common}{plain_outline(row)!a}".encode()).digest() for row in rows)
