"""Collects a pool's calls into batches, and sends each batch to a job with the code it needs."""

from __future__ import annotations

import collections
import contextlib
import functools
import threading
import time
from collections.abc import Iterator
from typing import Any, Callable

from lull._base.errors import ItemError, LullError, notify
from lull._base.interruptible import (
    InterruptSafeCondition,
    is_exiting_after_interrupt,
    wait_interruptibly,
)
from lull._checking.recomputation import CheckRequest
from lull._checking.sample_check import CrossCheck
from lull._jobs.activity import Activity
from lull._jobs.call import Call, CallFuture, CallGroup, CallThread, cancel_futures, fail_all
from lull._jobs.call_encoder import NO_SETUP, CallEncoder, WorkerSetup
from lull._jobs.job_code import BundleCode, is_load_failure, job_key
from lull._jobs.open_job import CALLS_PER_JOB_MAX, OpenJob, job_registry, send_calls
from lull._jobs.pieces import joined_parts
from lull._options.options import Options
from lull._progress.job_links import show_link
from lull._receiving.result_decoder import Outcome

# A batch leaves when no call has come for this long, or when it has waited for the maximum.
_LINGER_SECONDS = 0.002
_LINGER_SECONDS_MAX = 0.5
# Every job accepts an item of this size. A larger call travels alone, so only it can be refused.
BATCH_BYTES_MAX = 16 * 2**20 - 1024
# Input that donors have no room for stays with the gateway, so further calls wait.
_BYTES_IN_FLIGHT_MAX = 256 * 2**20
_RUNS_MAX = 5
_INTERRUPT_POLL_SECONDS = 0.5


class Dispatcher(CallEncoder):
    """Sends a pool's calls to donors in batches, and completes their futures as results arrive.

    It runs a background thread only while calls are unfinished. Unless that is a daemon thread, the
    script waits for it before exiting.
    """

    def __init__(self, options: Options, setup: WorkerSetup = NO_SETUP) -> None:
        super().__init__(options, setup)
        self._calls_max, self._gateway = setup.calls_max, self._session.gateway
        self._owner = None if options.front_end.shares_jobs else object()
        self._files = self._session.files
        self._files.announce()

        # This lock guards the attributes below.
        self._lock = threading.RLock()
        self._changed = InterruptSafeCondition(self._lock)
        self._unsettled: set[CallFuture] = set()
        self._holds, self._last_call_at = 0, 0.0
        self._is_closed = False
        # This event replaces Thread.join: once that is interrupted, Python before 3.13 exits
        # without waiting for the thread.
        self._finished: threading.Event | None = None
        self._queue: collections.deque[Call] = collections.deque()
        self._queued_bytes = 0
        self._has_cancelled = self._has_reported_failure = False
        # This lock makes checking a call's files and writing its outputs one step.
        self._applying = threading.Lock()
        self._activity: Activity | None = None
        self._last_job: OpenJob | None = None

    def begin_request(self) -> None:
        with self._changed:
            # If no call is unfinished, later ones see the files as they are now.
            if all(future.done() for future in self._unsettled):
                self._files.begin_stage()

    def create_future(self, group: CallGroup) -> CallFuture:
        # Without a gateway, the caller should get one error, and not one in each future.
        self._gateway.connect()
        future = CallFuture(group, self._on_settled)
        future.add_done_callback(self._on_done)
        return future

    def submit(self, call: Call) -> None:
        with self._changed:
            if self._is_closed:
                raise RuntimeError("cannot schedule new futures after shutdown")
            if not call.future.cancelled():
                activity = self._activity or self._start()
                activity.submitted += 1
                self._unsettled.add(call.future)
                call.on_result = functools.partial(self._on_result, activity)
                self._enqueue(call)

    def wait_for_room(self) -> None:
        """Blocks while the queue is full, which bounds the memory that unsent calls take."""
        with self._changed:
            self._changed.wait_for(lambda: self._queued_bytes < 2 * BATCH_BYTES_MAX)

    @contextlib.contextmanager
    def batching(self) -> Iterator[None]:
        """Delays the calls made in the `with` block briefly, so that they are sent as one batch."""
        with self._changed:
            self._holds += 1
        try:
            yield
        finally:
            with self._changed:
                self._holds -= 1
                self._last_call_at = time.monotonic()
                if not self._holds:
                    self._changed.notify_all()

    def cancel_all(self) -> None:
        with self._changed:
            futures = list(self._unsettled)
        cancel_futures(futures)
        self.leave()

    @contextlib.contextmanager
    def blocking(self) -> Iterator[None]:
        """Cancels all of the pool's calls if Ctrl-C interrupts a `with` block that awaits them."""
        try:
            yield
        except KeyboardInterrupt:
            self.cancel_all()
            raise

    def wait(self) -> None:
        if not isinstance(threading.current_thread(), CallThread):
            with self.blocking():
                if finished := self._finished:
                    wait_interruptibly(finished.wait)
                self._last_job = None

    def close(self) -> None:
        with self._changed:
            self._is_closed = True
        self._close_idle_jobs()

    def end(self) -> None:
        """Cancels the unfinished calls when a joblib loop or a Dask graph ends, for any reason."""
        self.cancel_all()
        self.wait()

    def _enqueue(self, call: Call) -> None:
        with self._changed:
            self._queue.append(call)
            self._queued_bytes += _weight(call)

    def _on_result(self, activity: Activity, call: Call, job_id: str, line: dict[str, Any]) -> None:
        if call.bundle is self._bundle and is_load_failure(line):
            # Later calls must not inherit the function that donors cannot load.
            self.renew()
        # After an interrupt, a retry may have taken this call's place among the saved results.
        if not call.future.cancelled():
            self._settle(activity, call, self.receiver.receive(call, job_id, line))

    def _replay(self, activity: Activity, batch: list[Call]) -> Iterator[Call]:
        """Completes the calls whose results `resume=` has saved, and yields the others."""
        for call in sorted(batch, key=self.receiver.replay_order):
            if outcome := self.receiver.replay(call):
                activity.replayed += 1
                self._settle(activity, call, call.compared(outcome))
            elif not call.future.cancelled():
                yield call

    def _settle(self, activity: Activity, call: Call, outcome: Outcome) -> None:
        job_id, line, value, error, effects = outcome
        activity.display.log(job_id, line)
        with self._applying:
            can_repeat = call.item.size and call.runs < _RUNS_MAX and not call.future.done()
            if can_repeat and self._files.detect_conflict(effects, call.workspace):
                call.runs += 1
                with self.batching():
                    return self._enqueue(call)
            if not call.future.claim():
                return
            try:
                activity.display.write_output(effects.stdout)
                self.receiver.write(call, outcome)
                if call.on_draws:
                    call.on_draws(effects.drawn)
            except BaseException as failure:
                failure.__cause__, error = error, failure
                # The job's interpreters may have cached what they saw instead of the user's files.
                job_registry.spoil(job_id)
            call.future.changed_arguments = effects.changed_arguments
            activity.failed += error is not None
            self.receiver.has_failure |= error is not None
        call.future.resolve(value, error)

    def _close_idle_jobs(self) -> None:
        if self._is_closed and self._owner is not None:
            job_registry.close_idle(self._owner)

    def _on_done(self, future: Any) -> None:
        if future.cancelled():
            future.claim()
            self._on_settled(future)
        elif isinstance(future.exception(), (LullError, ItemError)):
            self.receiver.has_failure = True
            # A local run would have succeeded, so the script may never ask for the result.
            if self.options.front_end.inherits_globals and not self._has_reported_failure:
                notify(str(future.exception()))
            self._has_reported_failure = True

    def _on_settled(self, future: CallFuture) -> None:
        with self._changed:
            self._unsettled.discard(future)
            self._has_cancelled |= future.cancelled()
            if self._has_cancelled or not self._unsettled:
                self._changed.notify_all()

    def _start(self) -> Activity:
        activity = Activity(self._unsettled, self.options.has_bar, self._gateway)
        arguments = activity, self._finished
        CallThread(
            target=self._run,
            args=arguments,
            name="lull-calls",
            daemon=self.options.front_end.is_daemon,
        ).start()
        self._activity, self._finished = activity, activity.finished
        return activity

    def _run(self, activity: Activity, previous: threading.Event | None) -> None:
        if previous is not None:
            # The previous thread may still be setting aside the job that this one will reuse.
            previous.wait()
        try:
            with activity.display:
                while work := self._next_work(activity):
                    work()
                    # The variable would keep the results of its batch alive.
                    del work
            if activity.current is not None:
                job_registry.park(activity.current)
            self._close_idle_jobs()
        except BaseException as error:
            self._abort(activity, error)
        finally:
            activity.finished.set()

    def _abort(self, activity: Activity, error: BaseException) -> None:
        """Fails all unfinished calls after the thread that sends them has died.

        Later calls get a new thread.
        """
        with self._changed:
            if self._activity is not activity:
                raise error
            futures = list(self._unsettled)
            self._queue.clear()
            self._activity, self._queued_bytes = None, 0
            self._changed.notify_all()
        fail_all(futures, error)
        for job in activity.jobs:
            job.cancel()

    def _next_work(self, activity: Activity) -> Callable[[], None] | None:
        with self._changed:
            while True:
                activity.jobs = [job for job in activity.jobs if job.has_pending]
                if self._has_cancelled:
                    for job in activity.jobs:
                        if job.cancelled_share == 1:
                            return job.cancel
                in_flight = sum(job.pending_bytes for job in activity.jobs)
                if self._queue and in_flight < _BYTES_IN_FLIGHT_MAX:
                    self._linger()
                    batch = self._take_batch()
                    return lambda: self._send(activity, batch)  # noqa: B023
                if not self._unsettled:
                    self._activity, self._has_cancelled = None, False
                    return None
                if is_exiting_after_interrupt():
                    return self.cancel_all
                self._changed.wait(_INTERRUPT_POLL_SECONDS)

    def _linger(self) -> None:
        deadline = time.monotonic() + _LINGER_SECONDS_MAX
        while self._queued_bytes < BATCH_BYTES_MAX:
            until = deadline if self._holds else min(deadline, self._last_call_at + _LINGER_SECONDS)
            if (seconds := until - time.monotonic()) <= 0:
                return
            self._changed.wait(seconds)

    def _take_batch(self) -> list[Call]:
        batch: list[Call] = []
        bundle, size = self._queue[0].bundle, 0
        while self._queue and self._queue[0].bundle is bundle:
            fits = size + _weight(self._queue[0]) <= BATCH_BYTES_MAX
            if (batch and not fits) or len(batch) == CALLS_PER_JOB_MAX:
                break
            call = self._queue.popleft()
            self._queued_bytes -= _weight(call)
            if not call.future.cancelled():
                batch.append(call)
                size += _weight(call)
        self._changed.notify_all()
        return batch

    def _send(self, activity: Activity, batch: list[Call]) -> None:
        if not batch:
            return
        try:
            workspace = self._files.current_workspace()
            self.receiver.look_up(batch, workspace)
            if self.receiver.check:
                self._sample(self.receiver.check, batch)
            job = activity.current
            if batch := list(self._replay(activity, batch)):
                # The new calls must not queue behind an interrupted map.
                if job and self._has_cancelled and job.cancelled_share > 0.5:
                    job.close()
                job = self._send_batch(batch, job, activity.display.notify)
                activity.current = self._last_job = job
                activity.jobs = [*(other for other in activity.jobs if other is not job), job]
            if job := job or self._last_job:
                job.report_reuse(self.receiver.reused)
        except Exception as error:
            # Later calls must not inherit what was refused, such as a package that the site lacks.
            self.renew()
            for call in batch:
                call.future.fail(error)

    def _send_batch(
        self, batch: list[Call], last: OpenJob | None, show: Callable[[str], None]
    ) -> OpenJob:
        with self.encoding:
            (bundle := batch[0].bundle).update_code()
            prelude, code = bundle.prelude(self._calls_max), BundleCode.of(bundle)
        key = job_key(self._session, prelude, code, self._owner)
        job, is_new = send_calls(key, batch, last)
        if is_new and self.options.shows_links:
            show_link(self._gateway, job.id, show)
        if is_new and self.receiver.saved:
            self.receiver.saved.verify(self._files.workspace)
        return job

    def _sample(self, check: CrossCheck, batch: list[Call]) -> None:
        def request(calls: list[Call], positions: list[int]) -> CheckRequest:
            items = [(at, joined_parts(calls[at].item.with_code([]))) for at in positions]
            with self.encoding:
                (bundle := batch[0].bundle).update_code()
                return CheckRequest(bundle.contents, items, True, bundle.initializer_number)

        for function in dict.fromkeys(call.function for call in batch):
            calls = [call for call in batch if call.function == function]
            checks = check.sample(function, len(calls), functools.partial(request, calls))
            for at, call in enumerate(calls):
                call.compare = checks.get(at)


def _weight(call: Call) -> int:
    """Returns the bytes that a call adds to a batch, without data that other calls share."""
    # A call so large that the job may refuse it is counted in full.
    return call.item.size if call.item.size > BATCH_BYTES_MAX else call.item.weight
