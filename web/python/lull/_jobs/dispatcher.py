"""Collects calls into batches, and sends each batch to a job that has its code."""

from __future__ import annotations

import collections
import contextlib
import functools
import sys
import threading
import time
from collections.abc import Iterable, Iterator
from typing import Any, Callable

from lull._base.errors import ItemError, LullError, notify
from lull._base.interruptible import wait_interruptibly
from lull._checking.recomputation import CheckRequest
from lull._checking.sample_check import CrossCheck, function_key
from lull._files.file_session import FileSession
from lull._jobs.activity import Activity
from lull._jobs.call import Call, CallFuture, CallThread, fail_all
from lull._jobs.job import take_check_option
from lull._jobs.job_code import JobKey, is_load_failure
from lull._jobs.open_job import CALLS_PER_JOB_MAX, OpenJob, job_registry
from lull._jobs.pieces import ItemSplitter
from lull._jobs.result_keys import result_keys
from lull._jobs.submit import function_spec, wheel_names
from lull._options.options import checked_options
from lull._options.unpickling import take_unpickle_option
from lull._progress.advice import show_advice
from lull._progress.job_links import show_link
from lull._progress.resume_suggestion import resume_suggestion
from lull._protocol.effects import Effects
from lull._resume.saved_results import SavedResults, take_resume_option
from lull._shipping.call_bundle import (
    CallBundle,
    CallSettings,
    CodeVersion,
    Invocation,
    PathOrigins,
)
from lull._transport.gateway import current_gateway
from lull._values.decoder import ENCODED_VALUE

# A batch leaves when no call has come for this long, or when it has waited for the maximum.
_LINGER_SECONDS = 0.002
_LINGER_SECONDS_MAX = 0.5
# Every job accepts an item of this size. A larger call travels alone, so only it can be refused.
_BATCH_BYTES_MAX = 16 * 2**20 - 1024
# Input that donors have no room for stays with the gateway, so further calls wait.
_BYTES_IN_FLIGHT_MAX = 256 * 2**20
_RUNS_MAX = 5
_INTERRUPT_POLL_SECONDS = 0.5


class Dispatcher:
    """If it `shares_jobs`, a later dispatcher reuses the donors' interpreters.

    Its thread lives only while calls are unsettled, and keeps the program from exiting until then,
    unless it `is_daemon`. A misspelt option may be meant as a parameter of `front_end`.
    """

    def __init__(
        self,
        options: dict[str, Any],
        initializer: Callable[..., Any] | None = None,
        initargs: Iterable[Any] = (),
        shares_jobs: bool = False,
        is_daemon: bool = False,
        watches_arguments: bool = False,
        shares_memory_maps: bool = False,
        front_end: type | None = None,
    ) -> None:
        if initializer is not None and not callable(initializer):
            raise TypeError("initializer must be a callable")
        self._options = checked_options(options, front_end)
        self._is_daemon = is_daemon
        self._check = take_check_option(self._options)
        # Its folder must exist before the files are listed, as it will in the next run.
        self._saved = take_resume_option(self._options)
        if self._saved is None:
            resume_suggestion.begin()
        self._files = FileSession(options)
        self._has_reported_failure = False
        # Makes checking a call's files and writing its outputs one step.
        self._applying = threading.Lock()
        # By default there is no bar, and `progress=False` also hides the links and the advice.
        progress = self._options.pop("progress", None)
        self._has_bar, self._shows_links = bool(progress), progress is None or bool(progress)
        self._owner = None if shares_jobs else object()
        self._gateway = current_gateway()
        self._settings = CallSettings(
            None if initializer is None else Invocation(initializer, tuple(initargs), {}),
            wheel_names(self._options),
            self._files,
            PathOrigins(self._files.covers),
            take_unpickle_option(self._options, self._gateway),
            watches_arguments,
            shares_memory_maps,
            is_stable=self._saved is not None,
        )
        # Guards the bundles.
        self._encoding = threading.RLock()
        self._bundle: CallBundle | None = None
        self._splitter = ItemSplitter()
        # Guards the rest.
        self._changed = threading.Condition()
        self._queue: collections.deque[Call] = collections.deque()
        self._unsettled: set[CallFuture] = set()
        self._holds = self._queued_bytes = 0
        self._last_call_at = 0.0
        self._has_cancelled = self._is_closed = False
        # Not Thread.join, after whose interruption Python before 3.13 exits without the thread.
        self._finished: threading.Event | None = None
        self._activity: Activity | None = None
        self._began_at = time.monotonic()
        self._last_job: OpenJob | None = None

    def submit(self, invocation: Invocation) -> CallFuture:
        if not self._gateway.has("encodedValues"):
            raise LullError("The gateway or the site is too old for this. Update it.", "not-built")
        future = CallFuture(self._on_settled)
        with self.batching():
            try:
                bundle, item, code = self._encode(invocation)
            except LullError as error:
                future.set_exception(error)
                self._on_done(future)
                return future
            function = function_key(invocation.function)
            identity = None
            if self._saved and code:
                identity = code, self._saved.identify(code.digest, item)
            split = self._splitter.split(item, self._gateway.has("itemPieces"))
            future.add_done_callback(self._on_done)
            with self._changed:
                if self._is_closed:
                    raise RuntimeError("cannot schedule new futures after shutdown")
                activity = self._activity or self._start()
                activity.submitted += 1
                self._unsettled.add(future)
                chunk_size = len(invocation.args) if invocation.kwargs is None else None
                on_result = functools.partial(self._on_result, activity)
                self._enqueue(
                    Call(
                        invocation.name,
                        function,
                        future,
                        bundle,
                        split,
                        chunk_size,
                        on_result,
                        identity,
                    )
                )
        return future

    def declare(self, function: Callable[..., Any]) -> None:
        """Captures the code and globals of a function that will be called later."""
        with contextlib.suppress(LullError):
            self._encode(Invocation(function, (), {}))

    def refresh_files(self) -> None:
        """If no call is unfinished, later ones see the files as they are now."""
        with self._changed:
            if all(future.done() for future in self._unsettled):
                self._files.begin_stage()

    def wait_for_room(self) -> None:
        """Bounds the memory that calls take before they are sent."""
        with self._changed:
            self._changed.wait_for(lambda: self._queued_bytes < 2 * _BATCH_BYTES_MAX)

    def renew(self) -> None:
        """Later calls get the current values of globals."""
        with self._encoding:
            self._bundle = None

    @contextlib.contextmanager
    def batching(self) -> Iterator[None]:
        """The calls made inside travel together, unless that takes long."""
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
        for future in futures:
            future.cancel()
        error = sys.exc_info()[1]
        is_interrupted = isinstance(error, KeyboardInterrupt) or _is_exiting_after_interrupt()
        if self._saved and is_interrupted:
            self._saved.rewind()
        elif not self._saved and (is_interrupted or isinstance(error, Exception)):
            resume_suggestion.on_interruption()

    def wait(self) -> None:
        finished = self._finished
        if finished is not None and not isinstance(threading.current_thread(), CallThread):
            wait_interruptibly(finished.wait)
            job, self._last_job = self._last_job, None
            if job is not None and self._shows_links and sys.exc_info()[1] is None:
                show_advice(job.status, self._began_at)

    def close(self) -> None:
        with self._changed:
            self._is_closed = True
        self._close_idle_jobs()

    def _enqueue(self, call: Call) -> None:
        with self._changed:
            self._queue.append(call)
            self._queued_bytes += _weight(call)

    def _on_result(self, activity: Activity, call: Call, job_id: str, line: dict[str, Any]) -> None:
        activity.display.log(job_id, line)
        value, error, effects = call.bundle.decoder.outcome(line, call.name, call.chunk_size)
        if call.compare and error is None:
            error = call.compare(value if call.chunk_size is None else value[-1])
        if call.bundle is self._bundle and is_load_failure(line):
            # Later calls must not inherit the function that donors cannot load.
            self.renew()
        if self._saved and call.key:
            self._saved.observe(call.key, effects)
            if error is None and self._files.effects.accepts(effects, call.workspace):
                self._saved.save(call.key, job_id, line, effects)
        self._settle(activity, call, value, error, effects)

    def _replay(self, activity: Activity, saved: SavedResults, batch: list[Call]) -> Iterator[Call]:
        """Settles the calls that have a saved result, and yields the others."""
        files = saved.file_state(batch[0].workspace)
        for call, key in zip(batch, result_keys(batch, files, self._options, self._gateway)):
            call.key = key
            if call.future.cancelled():
                continue
            if found := saved.load(key):
                value, error, effects = call.bundle.decoder.outcome(
                    found[1], call.name, call.chunk_size
                )
                effects = saved.for_replay(key, effects)
                is_accepted = self._files.effects.accepts(effects, call.workspace)
                # After a conflict it is looked up again, with the new files.
                if error is None and (
                    is_accepted or self._files.detect_conflict(effects, call.workspace)
                ):
                    activity.display.log(*found)
                    activity.replayed += 1
                    self._settle(activity, call, value, None, effects)
                    continue
            yield call

    def _settle(
        self,
        activity: Activity,
        call: Call,
        value: Any,
        error: BaseException | None,
        effects: Effects,
    ) -> None:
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
                self._write_files(call, effects)
            except BaseException as failure:
                failure.__cause__, error = error, failure
            activity.failed += error is not None
        call.future.resolve(value, error)

    def _write_files(self, call: Call, effects: Effects) -> None:
        if not (self._saved and call.key):
            return self._files.effects.apply(effects, call.workspace, f"{call.name}()")
        try:
            self._saved.apply(call.key, self._files.effects, effects, f"{call.name}()")
        except Exception as error:
            self._saved.forget(call.key, error)
            raise

    def _close_idle_jobs(self) -> None:
        if self._is_closed and self._owner is not None:
            job_registry.close_idle(self._owner)

    def _encode(self, invocation: Invocation) -> tuple[CallBundle, bytes, CodeVersion | None]:
        with self._encoding:
            if self._bundle is None or (item := self._bundle.add(invocation)) is None:
                self._bundle = CallBundle(invocation, self._settings)
                item = self._bundle.items.pop()
            return self._bundle, item, self._bundle.version_for(invocation) if self._saved else None

    def _on_done(self, future: Any) -> None:
        if future.cancelled():
            future.claim()
            self._on_settled(future)
        elif self._files.is_strict and isinstance(future.exception(), (LullError, ItemError)):
            # A local run would have succeeded, so the script may never ask for the result.
            if not self._has_reported_failure:
                notify(str(future.exception()))
            self._has_reported_failure = True

    def _on_settled(self, future: CallFuture) -> None:
        with self._changed:
            self._unsettled.discard(future)
            self._has_cancelled |= future.cancelled()
            if self._has_cancelled or not self._unsettled:
                self._changed.notify_all()

    def _start(self) -> Activity:
        activity = Activity(self._unsettled, self._has_bar, self._gateway)
        arguments = activity, self._finished
        CallThread(
            target=self._run, args=arguments, name="lull-calls", daemon=self._is_daemon
        ).start()
        self._activity, self._finished = activity, activity.finished
        return activity

    def _run(self, activity: Activity, previous: threading.Event | None) -> None:
        if previous is not None:
            # The last thread may still be parking the job that this one is about to need.
            previous.wait()
        try:
            with activity.display:
                while work := self._next_work(activity):
                    work()
                    # It would keep its batch's results alive.
                    del work
            if activity.current is not None:
                job_registry.park(activity.current)
            self._close_idle_jobs()
        except BaseException as error:
            self._abort(activity, error)
        finally:
            activity.finished.set()

    def _abort(self, activity: Activity, error: BaseException) -> None:
        """Its thread has died. Later calls get a new one."""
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
                        if job.is_abandoned:
                            return job.cancel
                in_flight = sum(job.pending_bytes for job in activity.jobs)
                if self._queue and in_flight < _BYTES_IN_FLIGHT_MAX:
                    self._linger()
                    batch = self._take_batch()
                    return lambda: self._send(activity, batch)  # noqa: B023
                if not self._unsettled:
                    self._activity, self._has_cancelled = None, False
                    return None
                if _is_exiting_after_interrupt():
                    return self.cancel_all
                self._changed.wait(_INTERRUPT_POLL_SECONDS)

    def _linger(self) -> None:
        deadline = time.monotonic() + _LINGER_SECONDS_MAX
        while self._queued_bytes < _BATCH_BYTES_MAX:
            until = deadline if self._holds else min(deadline, self._last_call_at + _LINGER_SECONDS)
            if (seconds := until - time.monotonic()) <= 0:
                return
            self._changed.wait(seconds)

    def _take_batch(self) -> list[Call]:
        batch: list[Call] = []
        bundle, size = self._queue[0].bundle, 0
        while self._queue and self._queue[0].bundle is bundle:
            fits = size + _weight(self._queue[0]) <= _BATCH_BYTES_MAX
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
            for call in batch:
                call.workspace = workspace
            if self._saved and not (batch := list(self._replay(activity, self._saved, batch))):
                return
            key = self._key(batch[0].bundle)
            if self._check:
                _sample_batch(self._check, batch)
            job, activity.current = activity.current or job_registry.take(key, len(batch)), None
            if job is None or not job.append(key, batch):
                if job is not None:
                    job.close()
                job = OpenJob(key, batch)
                if self._shows_links:
                    show_link(self._gateway, job.id, activity.display.notify)
                if self._saved:
                    self._saved.verify(self._saved.file_state(workspace))
            activity.current = self._last_job = job
            activity.jobs = [*(other for other in activity.jobs if other is not job), job]
        except Exception as error:
            # Later calls must not inherit what was refused, such as a package that the site lacks.
            self.renew()
            for call in batch:
                call.future.fail(error)

    def _key(self, bundle: CallBundle) -> JobKey:
        with self._encoding:
            bundle.update_code()
            workspace = self._files.workspace
            options = {**self._options, "shared": workspace.files}
            spec = function_spec(self._gateway, bundle.name, bundle, options)
            prelude = self._settings.prelude(self._gateway.has("itemPieces"))
            spec["code"] = prelude + spec["code"]
            # Otherwise the contents are in the spec.
            versions = workspace.versions if self._files.is_strict else None
            context = prelude, options.get("name"), versions
            return JobKey(self._gateway, self._owner, spec, bundle.snapshot, context)


def _sample_batch(check: CrossCheck, batch: list[Call]) -> None:
    def request(calls: list[Call], positions: list[int]) -> CheckRequest:
        items = [(at, {ENCODED_VALUE: calls[at].item.joined()}) for at in positions]
        return CheckRequest(bundle.contents, items, True, bundle.initializer_number)

    bundle = batch[0].bundle
    for function in dict.fromkeys(call.function for call in batch):
        calls = [call for call in batch if call.function == function]
        checks = check.sample(function, len(calls), functools.partial(request, calls))
        for at, call in enumerate(calls):
            call.compare = checks.get(at)


def _weight(call: Call) -> int:
    """Of a call that waits to be sent. One that may be refused counts in full."""
    return call.item.size if call.item.size > _BATCH_BYTES_MAX else call.item.weight


def _is_exiting_after_interrupt() -> bool:
    is_interrupted = isinstance(getattr(sys, "last_value", None), KeyboardInterrupt)
    return is_interrupted and not threading.main_thread().is_alive()
