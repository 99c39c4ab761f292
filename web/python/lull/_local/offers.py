"""Decides when waiting calls are sent to donors, and which, for all pools of a script."""

from __future__ import annotations

import functools
import io
import itertools
import linecache
import os
import threading
from collections.abc import Hashable
from typing import Any, Callable

from lull._checking.sample_check import function_key
from lull._local.call_log import log_calls
from lull._local.calls import Calls
from lull._local.choice import spans_for_donors
from lull._local.messages import EncodedCalls, EncodingOrder
from lull._local.payoff import (
    GATEWAY_SECONDS,
    JOB_SECONDS,
    SECONDS_PER_BYTE,
    Payoff,
    is_worth_sending,
    receiving_cost,
    rows_per_item,
    sending_cost,
)
from lull._local.pickles import offer_pickler
from lull._local.sender import Sender
from lull._local.task import Span, Task
from lull._local.task_tracker import TaskTracker
from lull._local.worker_encoding import ORDER_BYTES_MAX
from lull._local.workload import Workload
from lull._options.options import Options
from lull._shipping.call_bundle import Invocation
from lull._values.registry import UnsupportedValue

_SPANS_OUT_MAX = 4096
_ANSWER_BYTES_MAX = 256 * 2**20
_JUDGING_SECONDS_TOLERATED = 0.05
_ENCODING_SECONDS_MIN = 0.2
_TOO_QUICK = "Its calls are too quick for the size of their data."
_FILES_TOO_LARGE = "The work was too short to repay sending its shared files."


class Offers:
    """Chooses the calls that donors get, and accounts for what they cost and save."""

    def __init__(self) -> None:
        self.lock = threading.RLock()
        """The lock that guards the tasks of all pools, and the records of what donors got."""
        self.payoff = Payoff()
        self.sender = Sender(self.lock, self.payoff, self.keep_local, self.note_failure)
        self._workloads: dict[Hashable, Workload] = {}
        self._encoding: set[Workload] = set()
        self.is_due = False
        """Whether the script has had enough work to justify the cost of asking donors."""

    def workload_of(self, function: Callable[..., object], options: Options) -> Workload:
        if (key := (function_key(function), options.donor_view)) not in self._workloads:
            self._workloads[key] = Workload(Invocation(function, (), {}).name)
        return self._workloads[key]

    def end_round(self) -> None:
        """Records the work done so far when a pool becomes idle, to predict future work."""
        self.payoff.in_earlier_rounds = self.payoff.computed
        self.sender.wake()

    def order(self, tracker: TaskTracker, current: Task) -> tuple[EncodingOrder, list[Span]] | None:
        """Chooses waiting calls for donors, or returns None if they should get no more now.

        Returns a message that asks the worker running `current` to serialize the calls, and the
        chosen ranges of calls.
        """
        workload = current.workload
        with self.lock:
            if workload in self._encoding or not (spans := self._choose(tracker, current)):
                return None
            self._encoding.add(workload)
            seconds = self.payoff.allowance(
                tracker.waiting_rows[workload] * workload.seconds_per_row
            )
            bodies = [span.task.body for span in spans]
        try:
            calls, count = _pickled_calls(tracker, spans, bodies)
            self._return(spans[count:])
            session, cells = tracker.session, linecache.cache.copy().items()
            order = EncodingOrder(
                calls,
                session.options.for_worker(),
                session.wheel_names,
                session.files.workspace.cwd,
                {name: one for name, one in cells if len(one) == 4 and one[1] is None},
                max(seconds, _ENCODING_SECONDS_MIN),
            )
        except Exception as error:
            self.take(tracker, spans, None)
            is_value = isinstance(error, UnsupportedValue)
            self.keep_local(
                tracker,
                workload,
                f"An argument {vars(error)['reason']}." if is_value else str(error),
            )
            return None
        return order, spans[:count]

    def take(self, tracker: TaskTracker, spans: list[Span], encoded: EncodedCalls | None) -> None:
        """Queues the calls that a local worker has serialized, to be sent to donors."""
        items, workload = encoded.items if encoded else [], spans[0].task.workload
        with self.lock:
            self._encoding.discard(workload)
            # The ranges that the worker has not serialized may be chosen again later.
            self._return(spans[len(items) :])
            if not encoded:
                return
            rows, size = 0, 0
            for span, (item, precondition) in zip(spans, items):
                span.item, span.precondition = item, precondition
                rows, size = rows + span.end - span.start, size + span.item.weight
                if span.start >= span.task.next_row and not workload.is_local:
                    span.task.spans[span.start] = span
                    tracker.span_count += 1
                    log_calls(span.task, span.start, span.end, "offered to donors")
            workload.was_offered, workload.argument_bytes = True, size / rows
            cost = encoded.seconds + len(items) * sending_cost(
                rows // len(items), size / len(items)
            )
            self.payoff.spent += cost
            tracker.reporter.saved_seconds -= cost / tracker.processes
            self.sender.send(tracker, encoded.code, spans[: len(items)])

    def note_use(self, tracker: TaskTracker, span: Span, judging_seconds: float) -> None:
        """Counts the calls and the time that a worker has saved by using a donor's result."""
        with self.lock:
            rows, workload = span.end - span.start, span.task.workload
            seconds = rows * workload.seconds_per_row
            span.is_used = True
            workload.used_rows += rows
            workload.judged += 1
            tracker.reporter.donated += rows
            spared = seconds - receiving_cost(seconds) - judging_seconds
            tracker.reporter.saved_seconds += spared / tracker.processes
            tracker.advance(span.task, span.end, "used a donor's result")
            if judging_seconds < max(seconds, _JUDGING_SECONDS_TOLERATED):
                workload.note_gain()
            else:
                self.note_failure(
                    tracker, workload, "Comparing its variables takes as long as a call."
                )

    def note_failure(self, tracker: TaskTracker, workload: Workload, reason: str) -> None:
        """Counts a failure of donors to help with a function, and keeps it local after too many."""
        with self.lock:
            tracker.reporter.reason = reason
            if workload.note_failure():
                self.keep_local(tracker, workload, reason)

    def keep_local(
        self, tracker: TaskTracker, workload: Workload, reason: str, is_unfit: bool = False
    ) -> None:
        """Takes a function's calls back from donors, sends none for a while, and says why.

        Results from an earlier run stay, unless `is_unfit` says that a worker objects to them.
        """
        with self.lock:
            workload.pause()
            workload.local_reason = reason
            tracker.wants_more = False
            for task in tracker.tasks.values():
                if task.workload is workload:
                    spans = list(task.spans.values())
                    if is_unfit and tracker.saved_answers:
                        tracker.saved_answers.discard(spans)
                    kept = tuple(span for span in spans if span.is_restored and not is_unfit)
                    tracker.drop_spans(task, task.rows, kept)
                    task.offered_from, task.probes = task.rows, kept
            self.sender.retire_job()
        tracker.reporter.explain(workload.name, reason)

    def _choose(self, tracker: TaskTracker, current: Task) -> list[Span]:
        """Returns the ranges of calls to send to donors now, if that is likely to save time."""
        workload, payoff, reporter = current.workload, self.payoff, tracker.reporter
        if workload.is_local or not payoff.knows_pace(tracker.processes):
            return []
        size = rows_per_item(workload.seconds_per_row) if current.is_divisible else 1
        cost = sending_cost(size, size * (workload.argument_bytes + workload.result_bytes))
        if not is_worth_sending(size * workload.seconds_per_row, cost):
            reporter.reason = workload.local_reason = _TOO_QUICK
            return []
        waiting = tracker.waiting_rows[workload] * workload.seconds_per_row
        upload = _upload_cost(tracker)
        start = upload + (JOB_SECONDS if tracker.session.gateway.is_connected else GATEWAY_SECONDS)
        is_due = self.sender.has_asked or payoff.repays_start(tracker.processes, waiting, start)
        self.is_due |= is_due
        tracker.wants_more = is_due or not current.is_announced
        if not is_due:
            workload.local_reason = "The expected work was too short to repay asking donors."
            if upload > start / 2:
                reporter.reason = workload.local_reason = _FILES_TOO_LARGE
            return []
        if current.local_reason:
            reporter.explain(workload.name, current.local_reason)
            return []
        workload.local_reason = "Sending more calls would have cost more than it saves."
        count = int(min(payoff.allowance(waiting) / cost, _SPANS_OUT_MAX - tracker.span_count))
        # Each request to encode calls has a fixed cost, so wait until a batch is worth it.
        if count <= self.sender.pending / 2:
            return []
        workload.local_reason = "Donors had enough calls."
        if self.sender.answer_bytes > _ANSWER_BYTES_MAX:
            return []
        if self.sender.pending > tracker.waiting_rows[workload] / size * 2 / 3:
            return []
        workload.local_reason = "Local workers came first, since donors begin at the queue's end."
        spans = list(itertools.islice(spans_for_donors(tracker, current, size), count))
        if not (spans or workload.was_offered or reporter.has_asked):
            reporter.reason = "Too little work was waiting at any one time. Submit more at once."
        return spans

    def _return(self, spans: list[Span]) -> None:
        """Puts back calls that were chosen for donors but not sent, so they can be chosen again."""
        with self.lock:
            for span in spans:
                if span in span.task.probes:
                    span.task.probes = tuple(one for one in span.task.probes if one is not span)
                else:
                    span.task.offered_from = max(span.task.offered_from, span.end)


def _upload_cost(tracker: TaskTracker) -> float:
    shared: int = sum(size for size, *_ in tracker.session.files.workspace.versions.values())
    return shared * SECONDS_PER_BYTE


def _pickled_calls(
    tracker: TaskTracker, spans: list[Span], bodies: list[tuple[Any, ...]]
) -> tuple[bytes, int]:
    """Pickles the calls chosen for donors, to pass them to the local worker that adds their code.

    It stops at a size limit, and returns the bytes and the number of `spans` that they contain.
    """
    pickler, count = offer_pickler(tracker.pickler, output := io.BytesIO()), 0
    for count, (span, body) in enumerate(zip(spans, bodies), 1):  # noqa: B007
        calls = body.part(span.start, span.end) if type(body) is Calls else body[0]
        pickler.dump((calls, span.start, span.end))
        if output.tell() > ORDER_BYTES_MAX:
            break
    return output.getvalue(), count


def script_offers() -> Offers:
    return _offers_of_process(os.getpid())


@functools.cache
def _offers_of_process(_id: int) -> Offers:
    """Returns the one `Offers` of the process with this id, which chooses calls for donors.

    A fork gets a new one, as it has no threads or jobs yet.
    """
    return Offers()
