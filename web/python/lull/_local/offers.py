"""Offers waiting calls to donors, and withdraws those that no longer wait.

All of it happens in a thread that nothing depends on, so a slow or absent site delays no call.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import threading
import time
import weakref
from collections.abc import Iterator
from typing import Any, Callable

from lull._base.errors import LullError, held_warnings
from lull._base.generators import is_generator
from lull._jobs.base_dispatcher import BaseDispatcher
from lull._jobs.call import Call, CallFuture, CallGroup, CallThread
from lull._jobs.dispatcher import BATCH_BYTES_MAX
from lull._jobs.open_job import OpenJob, job_registry
from lull._local.backlog import LocalCall, Workload
from lull._local.payoff import (
    GATEWAY_SECONDS,
    JOB_SECONDS,
    OPEN_JOB_SHARE,
    SECONDS_PER_BYTE,
    is_worth_sending,
    sending_cost,
)
from lull._local.pickles import load_local
from lull._local.request import LocalParts
from lull._local.verification import Verifier
from lull._shipping.call_bundle import CallBundle, Invocation
from lull._shipping.logging_config import export_logging

_OFFERED_BYTES_MAX = 48 * 2**20
_CALLS_PER_OFFER_MAX = 4096
# Each report is a signed event, which costs the gateway about as much as a result.
_REPORT_EVERY_SECONDS = 3


class Offers:
    def __init__(self, dispatcher: BaseDispatcher, parts: LocalParts, verifier: Verifier) -> None:
        self._dispatcher, self._verifier, self._router = dispatcher, verifier, parts.router
        self._backlog, self._tally, self._payoff = parts.backlog, parts.tally, parts.payoff
        self._session = dispatcher.receiver.session
        self._shares_jobs = dispatcher.options.front_end.shares_jobs
        self._offered: dict[LocalCall, Call] = {}
        self._jobs: list[OpenJob] = []
        """The last one takes further calls."""
        self._counted, self._reported_at = 0, 0.0
        self._has_asked = self._is_due = self._is_closed = False
        self._is_idle = threading.Event()
        self._is_idle.set()

    def review(self) -> None:
        """Returns at once."""
        with self._backlog.lock:
            self._is_due = self._has_asked or self._repays_start()
            if self._is_due and self._is_idle.is_set():
                # Python 3.12 may refuse threads at exit.
                with contextlib.suppress(RuntimeError):
                    CallThread(target=self._run, name="lull-offers", daemon=True).start()
                    self._is_idle.clear()

    def close(self) -> None:
        self._is_closed = True
        self.review()

    def flush(self, seconds: float) -> None:
        """Gives the job's page a chance to get the last counts."""
        if self._jobs:
            self._is_idle.wait(seconds)

    def _run(self) -> None:
        while True:
            with self._backlog.lock:
                if not self._is_due:
                    return self._is_idle.set()
                self._is_due = False
            try:
                if not self._has_asked:
                    self._ask()
                self._withdraw()
                while calls := self._choose():
                    self._offer(calls)
            except Exception as error:
                # Another attempt must be repaid by further work.
                self._payoff.computed = 0
                for workload in self._paces():
                    self._verifier.keep_local(workload, str(error))

    def _paces(self) -> dict[Workload, float]:
        """The seconds per row of those that donors may help with."""
        with self._backlog.lock:
            waiting = (one for one in self._backlog.workloads.values() if one.waiting_rows)
            return {w: self._backlog.seconds_per_row(w) for w in waiting if not w.is_local_only}

    def _waiting_seconds(self) -> float:
        return sum(workload.waiting_rows * pace for workload, pace in self._paces().items())

    def _candidates(self) -> Iterator[tuple[LocalCall, float]]:
        """With their costs. Donors are slower, so the calls that are about to start here stay."""
        next_here = set(itertools.islice(self._backlog.queue, self._backlog.processes))
        for workload, pace in self._paces().items():
            for call in itertools.islice(reversed(workload.unsent), _CALLS_PER_OFFER_MAX):
                size = call.arguments.unique_size + call.rows * workload.pace.result_bytes_per_row
                cost = sending_cost(call.rows, size, call.arguments.size)
                if call not in next_here and is_worth_sending(call.rows * pace, cost):
                    yield call, cost

    def _start_cost(self) -> float:
        shared = sum(size for size, *_ in self._session.files.workspace.versions.values())
        size = shared + self._dispatcher.code_bytes
        start = JOB_SECONDS if self._session.gateway.is_connected else GATEWAY_SECONDS
        return start + size * SECONDS_PER_BYTE

    def _repays_start(self) -> bool:
        running = self._backlog.running_seconds(self._backlog.running)
        if not self._payoff.repays_start(self._waiting_seconds(), running, self._start_cost()):
            return False
        self._tally.reason = "They were too few, or too quick for the size of their data."
        return any(self._candidates())

    def _ask(self) -> None:
        session, tally = self._session, self._tally
        tally.saved_seconds -= self._start_cost()
        tally.reason = "The site did not answer in time."
        session.gateway.connect_to_site()
        if not session.gateway.has("withdrawals"):
            raise LullError("The gateway or the site is too old for local=True. Update it.")
        session.check_trust()
        site = session.gateway.origin()
        tally.say(f"asking the donors of {site} for help. They can read the code and its data.")
        session.files.announce()
        tally.reason, self._has_asked = "No donor returned a result in time.", True

    def _choose(self) -> list[LocalCall]:
        with self._backlog.lock:
            allowance, chosen = (
                self._payoff.allowance(self._waiting_seconds()),
                dict[LocalCall, float](),
            )
            pending = [call for call, offer in self._offered.items() if not offer.future.done()]
            room = _OFFERED_BYTES_MAX - sum(call.arguments.unique_size for call in pending)
            for call, cost in self._candidates():
                if allowance <= 0 or room <= 0:
                    # Each append has a cost of its own, so it waits until it is worth making.
                    if len(chosen) < len(pending) / 2:
                        return []
                    break
                chosen[call] = cost
                allowance, room = allowance - cost, room - call.arguments.unique_size
            for call, cost in chosen.items():
                del call.workload.unsent[call]
                self._payoff.spent += cost
                self._tally.saved_seconds -= cost
            return list(chosen)

    def _offer(self, calls: list[LocalCall]) -> None:
        batch: dict[LocalCall, Call] = {}
        size, bundle = 0, None
        for call in filter(self._is_wanted, calls):
            try:
                offer = self._encode(call)
            except Exception as error:
                self._verifier.on_failure(call, LullError(str(error)))
                continue
            if offer.bundle is not bundle or size + offer.item.weight > BATCH_BYTES_MAX:
                self._send(batch)
                batch, size, bundle = {}, 0, offer.bundle
            batch[call], size = offer, size + offer.item.weight
        self._send(batch)

    def _is_wanted(self, call: LocalCall) -> bool:
        return call in self._backlog.queue and not (call.is_accepted or call.workload.is_local_only)

    def _encode(self, call: LocalCall) -> Call:
        assert call.prepared
        prepared, bundle = call.prepared, call.prepared.bundle
        self._router.verify(call.route, prepared)
        invocation = Invocation(*load_local(call.arguments.read(), call.route.objects))
        generators = {id(root) for root in call.route.roots if is_generator(root)}
        with self._dispatcher.encoding:
            item, bundle.name = bundle.encode_captured(invocation, generators), invocation.name
            for message in bundle.warnings:
                self._tally.say(f"warning: {message}")
        split = self._dispatcher.splitter.split(item, prepared.changes, prepared.pack(call.streams))
        future = CallFuture(
            CallGroup(lambda _: None), functools.partial(self._on_settled, weakref.ref(call))
        )
        offer = Call(invocation, future, bundle, split, prepared.decoder)
        offer.on_result = functools.partial(_resolve_offer, keeps_line=bool(call.saved))
        return offer

    def _send(self, batch: dict[LocalCall, Call]) -> None:
        if not (batch := {call: offer for call, offer in batch.items() if self._is_wanted(call)}):
            return
        try:
            _require_log_handlers(next(iter(batch.values())).bundle)
            workspace = self._session.files.current_workspace()
            for call, offer in batch.items():
                call.offer, offer.workspace = offer, workspace
            self._offered.update(batch)
            last = self._jobs[-1] if self._jobs else None
            job = self._dispatcher.send_batch(list(batch.values()), last, self._tally.show)
        except Exception as error:
            # Later calls must not inherit what was refused, such as a package that the site lacks.
            self._dispatcher.renew()
            for call in batch:
                self._verifier.keep_local(call.workload, str(error))
        else:
            self._jobs += [] if job is last else [job]

    def _on_settled(self, find_call: Callable[[], LocalCall | None], future: CallFuture) -> None:
        if (call := find_call()) is None:
            return
        if (error := future.exception()) is not None:
            self._verifier.on_failure(call, error)
        else:
            self._verifier.on_result(call, future.result())

    def _withdraw(self) -> None:
        is_closed = self._is_closed
        elapsed = time.monotonic() - self._reported_at
        if elapsed < _REPORT_EVERY_SECONDS and self._backlog.queue:
            return
        self._reported_at += elapsed
        with self._backlog.lock:
            self._tally.saved_seconds -= OPEN_JOB_SHARE * elapsed if self._offered else 0
            ended = itertools.filterfalse(self._is_wanted, list(self._offered))
            is_used = {self._offered.pop(call): call.is_accepted for call in ended}
        if not self._jobs:
            return
        *former, current = self._jobs
        counted, self._counted = self._counted, self._tally.local_calls
        for job in self._jobs:
            job.conclude(is_used, self._counted - counted if job is current else 0)
        current.report_reuse(self._dispatcher.receiver.reused)
        if is_closed:
            job_registry.park(current) if self._shares_jobs else current.close()
        self._jobs = [] if is_closed else [*(job for job in former if job.has_undecided), current]


def _require_log_handlers(bundle: CallBundle) -> None:
    """What calls log on donors would otherwise be missing from a handler that cannot travel."""
    with held_warnings([]) as omissions:
        if "logging" in bundle.job.requirements.modules:
            export_logging()
    if omissions:
        raise LullError(omissions[0])


def _resolve_offer(offer: Call, job: str, line: dict[str, Any], keeps_line: bool) -> None:
    if offer.future.claim():
        outcome = offer.decoder.outcome(job, line, offer.name, offer.chunk_size)
        offer.future.resolve(outcome._replace(line=line) if keeps_line else outcome, None)
