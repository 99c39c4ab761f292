"""Pickles the calls of one map or single submission, in place of the standard pool.

Lull pickles calls itself to send their code by value, to give each call its own random seeds, or to
support `resume=`.
"""

from __future__ import annotations

import collections
import contextlib
import types
from collections.abc import Iterable
from typing import Callable, NamedTuple

from lull._base.errors import LullError, cancellation, held_warnings
from lull._base.generators import default_generators, generator_digest
from lull._jobs.call_encoder import CallEncoder
from lull._jobs.request import Prepared, Request, StreamKeys, call_labels
from lull._local.calls import MAP_CHUNK, ONE_ITEM, Calls
from lull._local.messages import Packed, Scope
from lull._local.pickles import CallPickler, numbered_roots
from lull._local.route import Route
from lull._local.router import Router
from lull._local.spool import Spool, SpooledPickle
from lull._local.task import Task
from lull._local.worker_streams import StreamScope
from lull._protocol.call_context import CAPTURED, ENTROPY, has_item_task, lacks_task
from lull._random.arithmetic import is_arithmetic
from lull._random.discovery import find_generators
from lull._receiving.saved_call import SavedCall
from lull._shipping.call_bundle import Invocation
from lull._shipping.call_seeds import Seed, captured_seed


class _Routing(NamedTuple):
    """Caches how local workers get the functions and classes that a map's calls name (`roots`).

    They may unpickle them as usual, load a copy of the code, or inherit it by forking (see
    `Route`). The cache saves deciding that again for each chunk.
    """

    route: Route
    roots: list[object]
    pickled_roots: bytes
    extent: int
    prepared: Prepared | None
    seeds: dict[str, Seed]
    refusal: str
    """The reason why copying the code and its variables for other processes has failed, or ""."""
    is_named: bool


class LocalRequest(Request):
    """Pickles the calls of one map or single submission for a local pool's workers.

    It attaches the calls' code and random seeds, and looks up results that `resume=` has saved.
    """

    def __init__(self, encoder: CallEncoder, router: Router, *inputs: Iterable[object]) -> None:
        super().__init__(encoder, *inputs)
        self._router, self._options = router, encoder.options
        self._routings: dict[tuple[int, ...], _Routing] = {}
        self._refusals: dict[tuple[object, ...], str] = {}
        """The reason why each function could not be copied for workers, to avoid a slow retry."""
        self.refusal: LullError | None = None
        """The error raised if `resume=` cannot safely handle a call. Later calls get it too."""

    def declare(self, function: Callable[..., object], is_only: bool = False) -> None:
        """Takes a snapshot of a function's code and variables, for calls that are submitted later.

        `is_only=True` promises that those calls use no other function.
        """
        # The function's calls will report any error.
        with contextlib.suppress(Exception), self._encoder.encoding:
            calls = Calls.single(function, (), {})
            routing = self._routing(calls, self._copy(calls, id).roots)
            if is_only and routing.prepared:
                self._moment.pinned = routing.prepared.bundle, routing.prepared.capture
                self._seeds = routing.seeds

    def pack(self, task: Task, spool: Spool | None, position: int = 0) -> Task:
        """Pickles a task's calls with their code and random seeds, and returns the task.

        Any error is stored in `task.failure`. `position` tells identical calls apart.
        """
        task.group = self.calls
        task.failure = cancellation() if self.calls.is_interrupted else self.refusal
        if task.failure:
            return task
        try:
            with self._encoder.encoding:
                calls = Calls(*task.body)
                calls = calls._replace(shape=MAP_CHUNK) if calls.shape == ONE_ITEM else calls
                self._pack(task, calls, SpooledPickle(spool), position)
        except Exception as error:
            task.failure = error
        return task

    def _pack(self, task: Task, calls: Calls, pickled: SpooledPickle, position: int) -> None:
        copier = self._copy(calls, pickled.write)
        routing = self._routing(calls, copier.roots)
        # Without keys for each row, nothing needs the rows as tuples.
        has_keys = routing.seeds or routing.prepared or self._encoder.initializer
        call = (calls if has_keys else calls.part(0, 1)).invocation()
        seeds = routing.seeds
        # An initializer may give the function's globals other values in the workers.
        may_skip = (
            seeds and calls.is_chunk and not (self._encoder.initializer or self._receiver.saved)
        )
        if may_skip and is_arithmetic(call.function, call.args):
            for seed in seeds.values():
                seed.skip(call_labels(call, position), len(call.args))
            seeds = {}
        streams = self._streams(call, position, seeds, routing.prepared)
        keys = streams.for_context if self._options.has_streams else None
        arrays = copier.large_arrays or []
        task.body = (
            Packed(routing.route.id, routing.extent, routing.pickled_roots, pickled, keys, arrays),
        )
        task.route = routing.route
        task.objects = collections.ChainMap(numbered_roots(routing.roots), routing.route.objects)  # type: ignore[arg-type]
        task.local_reason = (
            "It is passed a pipe or the like." if copier.has_handles else routing.refusal
        )
        if calls.is_chunk and calls.rows:
            # A checkpoint belongs to one call.
            first = call.args[0]
            task.is_divisible = not (lacks_task(calls.function, first) or has_item_task(first))
        if self._receiver.saved:
            task.saved = self._look_up(task, call, routing, streams)
            task.offered_from = 0 if task.saved.is_saved else task.rows

    def _look_up(
        self, task: Task, call: Invocation, routing: _Routing, streams: StreamKeys
    ) -> SavedCall:
        """Looks for the task's result among those that `resume=` has saved.

        Raises `LullError` if `resume=` cannot handle the task, for example because it cannot tell
        what the calls depend on.
        """
        results, prepared = self._receiver.saved, routing.prepared
        assert results
        try:
            if task.local_reason or not prepared or prepared.bundle.job.substitutes:
                raise LullError(task.local_reason or "It reaches a value that cannot be copied.")
            if routing.is_named:
                self._router.require_unchanged(routing.roots, prepared)
            identity = self._identify(call, b"", prepared, streams)
        except LullError as error:
            message = f"resume= cannot tell what {call.name}() depends on. {error}"
            self.refusal = LullError(message, "refused")
            raise self.refusal from None
        rows = len(call.args) if call.kwargs is None else None
        assert identity
        saved = SavedCall(results, identity, prepared.decoder, rows, lambda: task.is_cancelled)
        try:
            saved.look_up()
        except LullError as refusal:
            # Otherwise another attempt would count as new calls, and get through.
            self._receiver.abandon(self.calls.identities)
            self.refusal = refusal
            raise
        return saved

    def _copy(self, calls: Calls, write: Callable[[bytes], object]) -> CallPickler:
        moment, session = self._moment, self._receiver.session
        if moment.mapped_generators is None:
            (trial := CallPickler(id, session, ())).dump(calls.function)
            found = trial.generators
            moment.mapped_generators = {id(one): one for one in found if len(found) == 1}
        copier = CallPickler(write, session, moment.mapped_generators.values())
        copier.large_arrays = [] if self._options.front_end.maps_large_arrays else None
        copier.dump(tuple(calls))
        return copier

    def _routing(self, calls: Calls, roots: list[object]) -> _Routing:
        known = self._routings.get(key := tuple([id(root) for root in roots]))
        if known and not (known.prepared and known.prepared.bundle.job.reads_arguments):
            return known
        router, has_streams = self._router, self._options.has_streams
        is_named, prepared, refusal = router.is_named(roots), None, ""
        if not is_named or self._receiver.saved or (has_streams and router.has_generators(roots)):
            prepared, refusal = self._capture(calls, roots)
        if known and known.prepared is prepared:
            return known
        seeds, digests = self._seeds, self._generator_digests(roots, prepared)
        if prepared:
            seeds = prepared.seeds
        elif refusal and (found := _generators_in(roots)):
            digests.update({id(one): generator_digest(one) for one in found})
            seeds = seeds if ENTROPY in seeds else {CAPTURED: captured_seed(found), **seeds}
        streams = StreamScope(
            prepared.generators if prepared else self._flagged([*digests.values()]),
            digests,
            bool(prepared and "numpy" in prepared.bundle.job.requirements.libraries),
            self._encoder.seed is not None,
        )
        scope = Scope(
            streams, [], self._options.front_end.catches_errors, bool(self._receiver.saved)
        )
        route, pickled = router.route(roots, scope, prepared, is_named, self._moment.expected_calls)
        extent = route.code.job.output.tell() if route.code else 0
        self._routings[key] = _Routing(
            route, roots, pickled, extent, prepared, seeds, refusal, is_named
        )
        return self._routings[key]

    def _capture(self, calls: Calls, roots: list[object]) -> tuple[Prepared | None, str]:
        """Takes a snapshot of the calls' code and variables, which the script may change later.

        Returns `(snapshot, "")`, or `(None, reason)` if they cannot be copied.
        """
        code = tuple([getattr(root, "__code__", root) for root in roots if callable(root)])
        if code in self._refusals:
            return None, self._refusals[code]
        is_plain = type(calls.function) is types.FunctionType
        outline = Invocation(calls.function if is_plain else len, tuple(roots), {})
        try:
            with held_warnings([]) as held:
                bundle, _, capture = self._encoder.encode(outline, self._moment)
                if bundle.job.reads_arguments:
                    bundle, _, capture = self._encoder.encode(calls.invocation(), self._moment)
        except Exception as error:
            if not self._router.can_fork and self._encoder.ease_initializer():
                return self._capture(calls, roots)
            return None, self._refusals.setdefault(code, str(error))
        is_incomplete = bundle.job.substitutes and self._encoder.is_passive
        if is_incomplete and self._router.needs_copy(roots, bundle, capture):
            # An object's own `__getstate__` may leave out the part that cannot travel.
            self._encoder.is_passive = False
            self._encoder.renew()
            return self._capture(calls, roots)
        bundle.warnings += held
        return self._prepare(bundle, capture), ""

    def _generator_digests(self, roots: list[object], prepared: Prepared | None) -> dict[int, str]:
        variables = prepared.capture.variables if prepared else []
        digests = {id(one): state for v in variables for one, state in v.seen.generators}
        if self._moment.mapped_generators:
            digests[-1] = prepared.generators[0] if prepared else generator_digest(roots[0])
        return digests


def _generators_in(roots: list[object]) -> list[object]:
    return find_generators(roots, {id(one) for one in default_generators().values()})[0]
