"""Answers, in the script's process, the requests of the pool's worker processes."""

from __future__ import annotations

import contextlib
import os
import threading
from collections.abc import Collection, Iterable
from typing import cast

from lull._base.errors import broken_pool, cancellation
from lull._local.code_updates import NOTHING_LOADED, Loaded, code_update
from lull._local.messages import (
    Answer,
    CodeUpdate,
    EncodedCalls,
    PackedResult,
    PollReply,
    Printed,
    Scope,
)
from lull._local.offers import Offers
from lull._local.origin import OriginDigests
from lull._local.router import Router
from lull._local.script_requests import CHECK_ANSWER, DROP_ANSWER, USE_ANSWER, ScriptRequests
from lull._local.task import Span, Task
from lull._local.task_tracker import TaskTracker
from lull._local.worker_files import FileUse
from lull._local.workload import Workload
from lull._protocol.effects import Effects

# This lock makes checking the files of an answer and writing its outputs one step.
_applying = threading.Lock()
_TOO_LATE = "ran here, because no donor's result had arrived in time"


class WorkerSession(ScriptRequests):
    """Serves one worker in the script's process. The worker calls these methods over a socket."""

    def __init__(self, tracker: TaskTracker, offers: Offers, router: Router) -> None:
        self._tracker, self._offers, self._router, self._reporter = (
            tracker,
            offers,
            router,
            tracker.reporter,
        )
        self._warm: set[Workload] = set()
        """The functions that the worker has run, so that their imports and caches are ready."""
        self._ordered: list[Span] = []
        self._loaded: dict[type, Loaded] = {}
        """How much the worker was sent of the patch and of a bundle, by their classes."""
        self._id = os.urandom(16).hex()
        self._saving: Task | None = None
        self._unsaved = contextlib.ExitStack()

    def __enter__(self) -> WorkerSession:
        return self

    def __exit__(self, *_: object) -> None:
        """Cleans up after a worker that has disconnected, and may have died.

        With `resume=`, the file writes of its unfinished task are undone.
        """
        # The calls that it was asked to serialize for donors can now be chosen again.
        self.offer(None)
        self._tracker.on_disconnect()
        if self._saving:
            error = broken_pool("A local process ended abruptly.")
            self._unsaved.__exit__(type(error), error, None)

    def poll(self, id: int, row: int) -> PollReply:
        tracker, answer = self._tracker, None
        with tracker.lock:
            task = tracker.tasks.get(id)
            if task is None or task.is_cancelled:
                return PollReply(is_cancelled=True, wants_next_task=True)
            tracker.advance(task, row)
            if (span := task.spans.get(row)) and span.answer:
                outputs, may_unpickle = span.workspace.outputs, tracker.session.options.unpickles
                answer = Answer(span.end, span.answer[1], span.precondition, may_unpickle, outputs)
            else:
                tracker.advance(task, row + 1, _TOO_LATE if span else "")
        ordered = self._offers.order(tracker, task) if task.workload in self._warm else None
        order, self._ordered = ordered or (None, [])
        with tracker.lock:
            stop = min((start for start in task.spans if start > row), default=None)
            return PollReply(
                False, stop, bool(tracker.span_count or tracker.cancelled_count), answer, order
            )

    def report_work(self, id: int, rows: int, seconds: float) -> None:
        with self._tracker.lock:
            if task := self._tracker.tasks.get(id):
                self._warm.add(task.workload)
                task.workload.record(rows, seconds)
                self._offers.payoff.computed += seconds
                self._offers.sender.note_work(task.workload, rows)

    def offer(self, encoded: EncodedCalls | None) -> None:
        spans, self._ordered = self._ordered, []
        if spans:
            self._offers.take(self._tracker, spans, encoded)

    def refuse(self, id: int, start: int, reason: str) -> None:
        task = self._task(id)
        span = task.spans.get(start)
        self._tracker.advance(task, start + 1, "ran here, rejecting a donor's result", reason)
        # An outdated result of an earlier run says nothing about the present donors.
        if not (span and span.is_restored):
            self._offers.note_failure(self._tracker, task.workload, reason)

    def accept(self, id: int, start: int, effects: Effects, seconds: float) -> int:
        task, files = self._task(id), self._tracker.session.files
        with _applying:
            if not ((span := task.spans.get(start)) and (answer := span.answer)):
                return DROP_ANSWER
            try:
                files.effects.require_exact(effects, span.workspace, "A call")
            except Exception as refusal:
                files.detect_conflict(effects, span.workspace)
                self.refuse(id, start, str(refusal))
                return DROP_ANSWER
            if task.workload.needs_check and self._tracker.session.options.verifies_donors:
                self._tracker.advance(task, span.end, "ran here to check a donor's result")
                return CHECK_ANSWER
            if task.saved:
                task.saved.note_donated(answer[0], effects, span.workspace)
            files.effects.write(effects, span.workspace)
        self._offers.note_use(self._tracker, span, seconds)
        return USE_ANSWER

    def report_check(
        self, id: int, difference: str, has_compared: bool = True, omissions: Iterable[str] = ()
    ) -> int:
        workload = self._task(id).workload
        for reason in omissions:
            self.say(f"a part of {workload.name}()'s result is not compared: {reason}.")
        if difference:
            workload.has_differed = True
            self.keep_local(id, f"Donors give other results: {difference}")
        elif has_compared:
            workload.note_check()
        else:
            reason = "Its calls return, write and print nothing by which donors could be checked."
            self._offers.note_failure(self._tracker, workload, reason)
        return workload.used_rows

    def keep_local(self, id: int, reason: str) -> None:
        self.offer(None)
        self._offers.keep_local(self._tracker, self._task(id).workload, reason, is_unfit=True)

    def say(self, line: str) -> None:
        self._reporter.say(line)

    def print(self, printed: Printed) -> None:
        self._reporter.display.write_own(*printed)
        if self._saving and self._saving.saved:
            self._saving.saved.printed.append((printed.stream, printed.data))

    def report_origin(self, digests: OriginDigests) -> CodeUpdate | None:
        assert self._router.patched
        update, loaded = self._router.patched.greet(digests)
        self._loaded[type(loaded.code)] = loaded
        return update

    def route(self, id: int, is_helper: bool) -> tuple[Scope, CodeUpdate | None]:
        route = self._task(id).route
        assert route
        if route.code is None or (route.helpers and not is_helper):
            return route.scope, None
        loaded = self._loaded.get(kind := type(route.code), NOTHING_LOADED)
        with self._router.encoding:
            update, self._loaded[kind] = code_update(route.code, loaded)
        return route.scope, update

    def run_in_helper(self, id: int) -> PackedResult:
        task = self._task(id)
        assert task.route and task.route.helpers
        return cast(PackedResult, task.route.helpers.start(task).result())

    def begin_saved(self, id: int) -> bool:
        task = self._task(id)
        assert task.saved
        with contextlib.ExitStack() as running:
            running.enter_context(task.saved.running())
            if not task.saved.is_saved:
                task.saved.begin_in(self._id)
                self._saving, self._unsaved = task, running.pop_all()
                return True
            outcome = task.saved.replay()
        self._tracker.receiver.reused.add(outcome.job)
        for printed in task.saved.printed:
            self._reporter.display.write_own(*printed)
        self._reporter.display.write_output(outcome.effects.stdout)
        task.outcome = outcome.value, outcome.error
        with self._tracker.lock:
            self._reporter.submitted -= task.rows
            self._reporter.finished -= task.rows
        return False

    def permit(self, use: FileUse) -> str | None:
        return self._saving.saved.permit(use) if self._saving and self._saving.saved else None

    def end_saved(
        self, result: PackedResult, drawn: Collection[str], uses: Iterable[FileUse]
    ) -> None:
        task, self._saving = self._saving, None
        assert task and task.saved
        with self._unsaved:
            for use in uses:
                task.saved.permit(use)
            task.saved.drawn = {*task.saved.drawn, *drawn}
            task.outcome = task.load(result)
            if not task.saved.save_local(*task.outcome):
                self._tracker.receiver.has_failure = True

    def _task(self, id: int) -> Task:
        task = self._tracker.tasks.get(id)
        if task is None or task.is_cancelled:
            raise cancellation()
        return task
