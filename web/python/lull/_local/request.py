"""Copies a call as a process pool would. It is encoded for donors only if they are asked."""

from __future__ import annotations

import contextlib
import types
from collections.abc import Iterator, Sized
from typing import Any, Callable, NamedTuple

from lull._base.errors import LullError, held_warnings
from lull._base.generators import default_generators, generator_digest
from lull._jobs.base_dispatcher import BaseDispatcher
from lull._jobs.call import CallFuture
from lull._jobs.request import Prepared, Request, StreamKeys
from lull._local.backlog import Backlog, LocalCall
from lull._local.messages import Scope
from lull._local.payoff import Payoff
from lull._local.pickles import CallPickler
from lull._local.routes import Route, Router
from lull._local.spool import Spool, SpooledPickle
from lull._local.tally import Tally
from lull._protocol.call_context import CAPTURED, ENTROPY
from lull._random.discovery import find_generators
from lull._receiving.receiver import Expected
from lull._receiving.saved_call import SavedCall
from lull._shipping.call_bundle import Invocation
from lull._shipping.call_seeds import Seed, captured_seed

# A chunk should take this many times as long as handing it to a process does.
_CHUNK_PAYBACK = 100
_HANDOVER_SECONDS = 0.0005
_HANDOVER_SECONDS_PER_BYTE = 1e-9
# multiprocessing makes 4.
_CHUNKS_PER_PROCESS_MIN = 16
_SEARCHED_CALLS_MAX = 16


class LocalParts(NamedTuple):
    """What the requests of one dispatcher share."""

    router: Router
    backlog: Backlog
    spool: Spool
    tally: Tally
    payoff: Payoff
    refusals: dict[tuple[Any, ...], str]
    """By the code that could not be bundled. Trying again for each call would be slow."""


class LocalRequest(Request):
    _call_errors: Any = Exception

    def __init__(self, dispatcher: BaseDispatcher, parts: LocalParts, *inputs: Any) -> None:
        super().__init__(dispatcher, *inputs)
        self._parts, self._is_ordered = parts, False
        self._is_sized = bool(inputs) and isinstance(inputs[0], Sized)
        self._held: list[LocalCall] | None = None
        self._refusal: LullError | None = None
        if self._receiver.saved and dispatcher.options.front_end.catches_errors:
            # A refusal is not the failure of an item.
            self._call_errors = ()
        self._routes: dict[tuple[int, ...], tuple[Route, Prepared | None, dict[str, Seed]]] = {}

    def declare(self, function: Callable[..., Any], is_only: bool = False) -> None:
        # Its calls will report what is wrong.
        with contextlib.suppress(Exception), self._dispatcher.encoding:
            call = Invocation(function, (), {})
            _, prepared, seeds = self._route(call, self._copy(call, id).roots)
            if is_only and prepared:
                self._moment.pinned, self._seeds = (prepared.bundle, prepared.capture), seeds

    @contextlib.contextmanager
    def mapping(self) -> Iterator[None]:
        """If `resume=` may refuse one of its calls, none starts before all are looked up."""
        saved, held = self._receiver.saved, list[LocalCall]()
        # An input of unknown length may wait for the effects of earlier calls.
        if saved and self._is_sized and saved.ledger.has_lasting_changes:
            self._held = held
        self._is_ordered = True
        with super().mapping():
            yield
            self._held = None
            for call in held:
                call.future.fail(self._refusal) if self._refusal else self._dispatch(call)

    def submit(self, invocation: Invocation, position: int = 0) -> CallFuture:
        # Earlier calls already run, so a retry after Ctrl-C must find them.
        with self.calls.blocking() if self._receiver.saved else contextlib.nullcontext():
            return super().submit(invocation, position)

    def chunk_size(self, function: Callable[..., Any], rows: int) -> int:
        workload = (backlog := self._parts.backlog).workload_of(function)
        # A saved chunk is found only if the next run makes the same one.
        if self._receiver.saved or not workload.pace.rows:
            return 1
        handover = _HANDOVER_SECONDS + workload.bytes_per_call * _HANDOVER_SECONDS_PER_BYTE
        size = _CHUNK_PAYBACK * handover / (workload.pace.seconds_per_row() or 1e-9)
        return int(min(size, rows / (_CHUNKS_PER_PROCESS_MIN * backlog.processes))) or 1

    def _dispatch(self, call: LocalCall) -> None:
        super()._dispatch(call) if self._held is None else self._held.append(call)

    def _encode(self, invocation: Invocation, position: int, future: Any) -> LocalCall:
        arguments, parts = SpooledPickle(self._parts.spool), self._parts
        copier = self._copy(invocation, arguments.write)
        route, prepared, seeds = self._route(invocation, copier.roots)
        streams = self._streams(invocation, position, seeds, prepared)
        workload = parts.backlog.workload_of(invocation.function)
        workload.bytes_per_call = arguments.size
        obstacle = "It is passed a pipe or the like." if copier.has_handles else route.obstacle
        saved = self._look_up(invocation, future, route, prepared, streams, obstacle)
        if saved and saved.is_saved:
            prepared = None
        elif obstacle:
            parts.tally.explain(workload.name, obstacle)
            prepared = None
        rows = len(invocation.args) if invocation.kwargs is None else 1
        return LocalCall(
            future, workload, rows, arguments, streams, route, prepared, saved, self._is_ordered
        )

    def _look_up(
        self,
        call: Invocation,
        future: Any,
        route: Route,
        prepared: Prepared | None,
        streams: StreamKeys,
        obstacle: str,
    ) -> SavedCall | None:
        if (results := self._receiver.saved) is None:
            return None
        if self._refusal:
            # Its traceback would grow with each call of the map.
            raise self._refusal.with_traceback(None)
        try:
            if obstacle or not prepared or prepared.bundle.job.substitutes:
                raise LullError(obstacle or "It reaches a value that cannot be copied.")
            self._parts.router.verify(route, prepared)
            identity = self._identify(call, b"", prepared, streams)
        except LullError as error:
            message = f"resume= cannot tell what {call.name}() depends on. {error}"
            raise LullError(message, "refused") from None
        rows = len(call.args) if call.kwargs is None else None
        saved = SavedCall(
            results, Expected(call.name, prepared.decoder, rows, identity), future.cancelled
        )
        try:
            saved.look_up()
        except LullError as refusal:
            # Otherwise another attempt would count as new calls, and get through.
            self._receiver.abandon(self.calls.identities)
            self._refusal = refusal
            raise
        return saved

    def _copy(self, call: Invocation, write: Callable[[Any], Any]) -> CallPickler:
        moment, session = self._moment, self._receiver.session
        if moment.mapped_generators is None:
            (trial := CallPickler(id, session, ())).dump(call.function)
            found = trial.generators
            moment.mapped_generators = {id(one): one for one in found if len(found) == 1}
        (copier := CallPickler(write, session, moment.mapped_generators.values())).dump(tuple(call))
        return copier

    def _route(
        self, call: Invocation, roots: list[Any]
    ) -> tuple[Route, Prepared | None, dict[str, Seed]]:
        known = self._routes.get(key := tuple([id(root) for root in roots]))
        if known and not (known[1] and known[1].bundle.job.reads_arguments):
            return known
        prepared, refusal = self._capture(call, roots)
        if known and known[1] is prepared:
            return known
        seeds, digests = self._seeds, self._generator_digests(roots, prepared)
        if prepared:
            seeds = prepared.seeds
        elif found := find_generators(roots, {id(one) for one in default_generators().values()})[0]:
            digests.update({id(one): generator_digest(one) for one in found})
            seeds = seeds if ENTROPY in seeds else {CAPTURED: captured_seed(found), **seeds}
        scope = Scope(
            b"",
            prepared.generators if prepared else [*digests.values()],
            digests,
            [],
            bool(prepared and "numpy" in prepared.bundle.job.requirements.libraries),
            self._dispatcher.options.front_end.catches_errors,
            self._dispatcher.seed is not None,
        )
        is_named, calls = self._is_named(roots), self._moment.expected_calls
        route = self._parts.router.route(roots, scope, prepared, is_named, calls)
        route.obstacle = refusal or route.obstacle
        self._routes[key] = route, prepared, seeds
        return route, prepared, seeds

    def _capture(self, call: Invocation, roots: list[Any]) -> tuple[Prepared | None, str]:
        """Bundles the code and its variables now, since the script may change them later."""
        code = tuple([getattr(root, "__code__", root) for root in roots if callable(root)])
        if code in self._parts.refusals:
            return None, self._parts.refusals[code]
        is_plain = type(call.function) is types.FunctionType
        outline = Invocation(call.function if is_plain else len, tuple(roots), {})
        key = id(outline.function), *(id(root) for root in roots)
        # Forks have every variable, and keep its first value, so their calls need less care.
        inheritance = self._dispatcher.inherit() if self._is_for_forks(roots) else None
        if inheritance and (recent := inheritance.recall(key)):
            return self._prepare(*recent), ""
        try:
            with held_warnings([]) as held:
                bundle, _, capture = self._dispatcher.encode(outline, self._moment)
                searches = bundle.job.reads_arguments and not (
                    inheritance and bundle.searched_calls >= _SEARCHED_CALLS_MAX
                )
                if searches:
                    bundle.searched_calls += 1
                    bundle, _, capture = self._dispatcher.encode(call, self._moment)
        except Exception as error:
            return None, self._parts.refusals.setdefault(code, str(error))
        bundle.warnings += held
        if inheritance and not searches and self._is_named(roots):
            inheritance.remember(key, (bundle, capture))
        return self._prepare(bundle, capture), ""

    def _is_named(self, roots: list[Any]) -> bool:
        """Whether a process pool would find this code by its name."""
        inheritance = self._dispatcher.inherit()
        has_modules = any(type(root) is types.ModuleType for root in roots)
        return bool(inheritance and inheritance.has_code(roots)) and not has_modules

    def _is_for_forks(self, roots: list[Any]) -> bool:
        is_special = self._receiver.saved or self._moment.pinned or self._moment.mapped_generators
        return self._parts.router.pool_forks and not is_special and self._is_named(roots)

    def _generator_digests(self, roots: list[Any], prepared: Prepared | None) -> dict[int, str]:
        variables = prepared.capture.variables if prepared else []
        digests = {id(one): state for v in variables for one, state in v.seen.generators}
        if self._moment.mapped_generators:
            digests[-1] = prepared.generators[0] if prepared else generator_digest(roots[0])
        return digests
