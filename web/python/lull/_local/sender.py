"""Sends calls to donors, stores their results, and withdraws calls that are no longer needed.

All of this happens in a background thread that the pool does not wait for, so a slow or unreachable
Lull server delays no call.
"""

from __future__ import annotations

import atexit
import collections
import contextlib
import functools
import threading
import time
from typing import Any, Callable

from lull._base.errors import describe_failure, held_warnings, printable
from lull._jobs.call import CallFuture, CallGroup, CallThread, JobCall
from lull._jobs.dispatcher import BATCH_BYTES_MAX
from lull._jobs.job_code import BundleCode, job_key
from lull._jobs.open_job import OpenJob, send_calls
from lull._local.call_log import log_calls
from lull._local.payoff import (
    GATEWAY_SECONDS,
    JOB_SECONDS,
    OPEN_JOB_SHARE,
    Payoff,
    receiving_cost,
    rows_per_item,
)
from lull._local.task import Span
from lull._local.task_tracker import TaskTracker
from lull._local.worker_streams import donor_prelude
from lull._local.workload import Workload
from lull._progress.job_links import show_link
from lull._protocol.effects import TraceError
from lull._values.decoder import ENCODED_VALUE

# Each report is a signed event, which costs the gateway about as much as a result.
_REPORT_EVERY_SECONDS = 3
_FLUSH_SECONDS_MAX = 1
_NO_ANSWER = "No donor returned a result in time."
_UNUSED_ANSWERS = "The pool ended before it reached the calls that donors had computed."

_FailureCallback = Callable[[TaskTracker, Workload, str], None]


class Sender:
    """Sends calls to donors and receives their results, for all pools with `local=True`.

    `lock` is the lock that guards the tasks of all these pools.
    """

    def __init__(
        self,
        lock: threading.RLock,
        payoff: Payoff,
        keep_local: _FailureCallback,
        on_failure: _FailureCallback,
    ) -> None:
        self._lock, self._payoff = lock, payoff
        self._keep_local, self._on_failure = keep_local, on_failure
        self._queue: collections.deque[tuple[TaskTracker, BundleCode, list[Span]]] = (
            collections.deque()
        )
        # A batch stays here until donors are told that it is done or unwanted.
        self._out: dict[Span, TaskTracker] = {}
        """The batches of calls on offer to donors, each with the `TaskTracker` of its pool."""
        self._jobs: list[OpenJob] = []
        self._current: OpenJob | None = None
        self._local_items, self._reported_at = 0.0, 0.0
        self.has_asked = self._is_due = self._retires_job = False
        self.pending = self.answer_bytes = 0
        """Two separate counters, which limit how much more is offered to donors.

        `pending` is the number of batches of calls that await a donor's result. `answer_bytes` is
        the size in bytes of the results that have arrived but have not been used yet.
        """
        self._is_idle = threading.Event()
        self._is_idle.set()

    def send(self, tracker: TaskTracker, code: BundleCode, spans: list[Span]) -> None:
        self.pending += len(spans)
        self._queue.append((tracker, code, spans))
        self.wake()

    def note_work(self, workload: Workload, rows: int) -> None:
        """Counts `rows` calls that ran locally, so that the job's web page shows them as progress.

        The page counts the job's items, and one item may hold several quick calls.
        """
        self._local_items += rows / rows_per_item(workload.seconds_per_row)
        if time.monotonic() - self._reported_at > _REPORT_EVERY_SECONDS:
            self.wake()

    def retire_job(self) -> None:
        """Closes the current job, so that later calls go to donors in a new one.

        This follows a failure, whose cause may persist in the interpreters that run the old job.
        """
        self._retires_job = True
        self.wake()

    def wake(self) -> None:
        """Has a background thread offer queued calls to donors, and withdraw unneeded ones."""
        with self._lock:
            # A busy thread may be submitting the first job, whose calls are then to be withdrawn.
            self._is_due = bool(self._queue or self._jobs) or not self._is_idle.is_set()
            if self._is_due and self._is_idle.is_set():
                # Python 3.12 may refuse threads at exit.
                with contextlib.suppress(RuntimeError):
                    CallThread(target=self._run, name="lull-offers", daemon=True).start()
                    self._is_idle.clear()

    def flush(self) -> None:
        """Waits briefly at exit, so that the final progress counts can reach the job's web page."""
        if self._jobs:
            self._is_idle.wait(_FLUSH_SECONDS_MAX)

    def _run(self) -> None:
        while True:
            with self._lock:
                if not (self._is_due or self._queue):
                    return self._is_idle.set()
                self._is_due, batch = False, self._queue and self._queue.popleft()
            self._withdraw()
            if isinstance(batch, tuple):
                tracker, code, spans = batch
                try:
                    self._offer(tracker, code, spans)
                except Exception as error:
                    self._keep_local(tracker, spans[0].task.workload, str(error))

    def _ask(self, tracker: TaskTracker) -> None:
        session, reporter = tracker.session, tracker.reporter
        if not self.has_asked:
            cost = JOB_SECONDS if session.gateway.is_connected else GATEWAY_SECONDS
            reporter.saved_seconds -= cost / tracker.processes
        if is_first := not reporter.has_asked:
            reporter.reason, reporter.has_asked = "The site did not answer in time.", True
        session.gateway.connect(needs_site=True)
        session.check_trust()
        site = session.gateway.origin()
        reporter.say(f"asking the donors of {site} for help. They can read the code and its data.")
        if session.files.workspace.files:
            reporter.say(session.files.workspace.describe())
        self.has_asked = True
        if is_first:
            reporter.reason = _NO_ANSWER

    def _offer(self, tracker: TaskTracker, code: BundleCode, spans: list[Span]) -> None:
        self._ask(tracker)
        session, options = tracker.session, tracker.session.options
        workspace = session.files.current_workspace()
        prelude = donor_prelude(options.has_streams, options.seed is not None)
        prelude = prelude + session.prelude()
        # Warnings are dropped. If a call needs something missing, its donor's error says more.
        with held_warnings([]):
            key = job_key(session, prelude, code, None)
        for batch in _batches([span for span in spans if span.is_awaited]):
            for span in batch:
                span.workspace, span.on_result = workspace, functools.partial(self._keep, tracker)
                on_end = functools.partial(self._lose, tracker, span)
                span.future = CallFuture(CallGroup(id), on_end)  # type: ignore[arg-type]
            self._out.update(dict.fromkeys(batch, tracker))
            self._current, is_new = send_calls(key, batch, self._current, is_optional=True)
            self._jobs += [] if self._current in self._jobs else [self._current]
            if is_new and options.shows_links:
                show_link(session.gateway, self._current.id, tracker.reporter.show)
            # Exit handlers run in reverse order, and the one that ends jobs has just been added.
            atexit.unregister(self.flush)
            atexit.register(self.flush)

    def _keep(self, tracker: TaskTracker, span: Span, job: str, line: dict[str, Any]) -> None:
        """Stores a donor's result, which a worker will decode when it reaches those calls."""
        workload, rows = span.task.workload, span.end - span.start
        if tracker.saved_answers and span.is_awaited and "error" not in line:
            tracker.saved_answers.save(span, job, line)
        with self._lock:
            if not span.is_awaited:
                return
            self.pending -= 1
            if "error" in line:
                texts = {key: printable(line["error"].get(key, "")) for key in ("name", "message")}
                return self._fail(tracker, span, _reason_of({"stack": "", **texts}))
            if tracker.reporter.reason == _NO_ANSWER:
                tracker.reporter.reason = _UNUSED_ANSWERS
            value = line.get("value")
            span.answer = job, line
            span.answer_bytes = len(value.get(ENCODED_VALUE, "")) if type(value) is dict else 0
            self.answer_bytes += span.answer_bytes
            workload.answers += 1
            workload.result_bytes = span.answer_bytes / rows
            seconds = rows * workload.seconds_per_row
            self._payoff.donated += seconds - receiving_cost(seconds)

    def _lose(self, tracker: TaskTracker, span: Span, future: CallFuture) -> None:
        """Records a failure for a range of calls whose job ended before a donor computed them."""
        with self._lock:
            if span.is_awaited and not span.task.is_cancelled:
                self._fail(tracker, span, str(future.exception()))

    def _fail(self, tracker: TaskTracker, span: Span, reason: str) -> None:
        log_calls(span.task, span.start, span.end, "failed on donors", reason)
        del span.task.spans[span.start]
        tracker.span_count -= 1
        self._on_failure(tracker, span.task.workload, reason)

    def _withdraw(self) -> None:
        """Tells each job which donor results were used, and which calls are no longer needed.

        It also reports how many calls ran locally, for the job's progress.
        """
        now, is_used = time.monotonic(), dict[JobCall, bool]()
        with self._lock:
            trackers = set(self._out.values())
            for tracker in trackers:
                share = OPEN_JOB_SHARE * min(now - self._reported_at, 2 * _REPORT_EVERY_SECONDS)
                tracker.reporter.saved_seconds -= share / tracker.processes
            for span in [span for span in self._out if not span.is_awaited]:
                del self._out[span]
                is_used[span] = span.is_used
            waiting = sum(len(spans) for *_, spans in self._queue)
            self.pending = waiting + sum(span.answer is None for span in self._out)
            self.answer_bytes = sum(span.answer_bytes for span in self._out)
            count, self._local_items = divmod(self._local_items, 1)
            retires, self._retires_job, self._reported_at = self._retires_job, False, now
        for job in self._jobs:
            job.conclude(is_used, int(count) if job is self._current else 0)
        if self._current:
            for tracker in trackers:
                self._current.report_reuse(tracker.receiver.reused)
            if retires:
                self._current.close()
                self._current = None
        self._jobs = [job for job in self._jobs if job.has_undecided or job is self._current]


def _reason_of(error: dict[str, str]) -> str:
    is_refusal = error["name"] == TraceError.__name__
    return (
        error["message"]
        if is_refusal
        else f"On donors, calls failed with {describe_failure(error)}"
    )


def _batches(spans: list[Span]) -> list[list[Span]]:
    batches, size = [list[Span]()], 0
    for span in spans:
        if batches[-1] and size + span.item.weight > BATCH_BYTES_MAX:
            batches, size = [*batches, []], 0
        batches[-1].append(span)
        size += span.item.weight
    return [batch for batch in batches if batch]
