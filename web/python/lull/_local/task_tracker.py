"""Keeps track of the unfinished tasks of one pool. The pool itself runs them, in its own order."""

from __future__ import annotations

import collections
import contextlib
import functools
import os
import threading
import weakref
from collections.abc import Container, Iterable, Iterator
from typing import Any, Callable

from lull._base.errors import LullError
from lull._local.call_log import log_calls
from lull._local.link import Endpoint, LinkServer
from lull._local.reporter import Reporter
from lull._local.saved_answers import SavedAnswers
from lull._local.task import Span, Task
from lull._local.task_executor import TaskExecutor
from lull._local.workload import Workload
from lull._receiving.receiver import Receiver

_FORK_WAIT_SECONDS_MAX = 1


@functools.cache
def _helped_trackers() -> weakref.WeakSet[TaskTracker]:
    """Returns the trackers that have extra executors, whose tasks the script's exit waits for.

    An executor finishes its calls when the script exits, but by then an extra one would refuse
    them. This handler runs before that of `concurrent.futures`, because it is registered later.
    """
    trackers = weakref.WeakSet[TaskTracker]()

    def wait() -> None:
        for tracker in list(trackers):
            tracker.wait_for_helped_futures()

    vars(threading)["_register_atexit"](wait)
    return trackers


class TaskTracker:
    """Tracks the unfinished tasks of one pool, and owns the server that the pool's workers poll.

    `lock` is shared by all pools with `local=True`. `pickler` is the pickler class that the pool
    uses for its tasks.
    """

    open_session: Callable[[], contextlib.AbstractContextManager[object]]

    def __init__(
        self,
        receiver: Receiver,
        processes: int,
        reporter: Reporter,
        lock: threading.RLock,
        pickler: Any,
    ) -> None:
        self.receiver, self.session, self.processes = receiver, receiver.session, processes
        self.reporter, self.lock, self.pickler = reporter, lock, pickler
        self.saved_answers = SavedAnswers(receiver.saved) if receiver.saved else None
        self.tasks: dict[int, Task] = {}
        """The unfinished tasks by their ids, in the order of their submission."""
        self.waiting_rows: collections.Counter[Workload] = collections.Counter()
        """The number of calls that have not begun, by function, including a map's unread input."""
        self.span_count = self.cancelled_count = 0
        self.wants_more = False
        """Whether the pool should read further ahead in its input, to find calls for donors."""
        self.kill: Callable[[Container[int]], None] = lambda _: None
        """The function that kills the workers which run the tasks with the given ids."""
        self.on_idle: Callable[[], None] = lambda: None
        self.on_disconnect: Callable[[], None] = lambda: None
        self.helpers: weakref.WeakSet[TaskExecutor] = weakref.WeakSet()
        """The extra executors that run the calls whose code the usual workers cannot load.

        Each is shut down when no call needs it any more, or when the pool ends.
        """
        self._finished = threading.Condition(lock)
        self._server: LinkServer | None = None
        self._owner, self._is_closing = os.getpid(), False

    @property
    def endpoint(self) -> Endpoint:
        with self.lock:
            self._server = self._server or LinkServer(self.open_session)
            return self._server.endpoint

    def listen(self) -> None:
        """Starts answering workers' requests, such as for a task's code or a donor's result.

        `ScriptRequests` defines the requests. The pool must have forked by now, as this starts a
        thread.
        """
        with self.lock:
            if self._server:
                self._server.start()

    def add(self, task: Task) -> Task:
        with self.lock:
            if not self.tasks:
                self._begin_stage()
            task.endpoint, self.tasks[task.id] = self.endpoint, task
            self.waiting_rows[task.workload] += task.rows
            self.reporter.submitted += task.rows
            task.first_call = task.workload.submitted
            task.workload.submitted += task.rows
            self._restore_answers(task)
            if task.group and task.group.is_interrupted:
                self._mark_cancelled([task])
        return task

    def _restore_answers(self, task: Task) -> None:
        """Gives a task the results that donors returned for it in an earlier run."""
        if self.saved_answers and not task.workload.has_differed:
            task.probes = tuple(self.saved_answers.find(task))
            for span in task.probes:
                task.spans[span.start] = span
                self.span_count += 1
                task.workload.answers += 1
                log_calls(task, span.start, span.end, "have a donor's result from an earlier run")

    def add_all(self, workload: Workload, tasks: Iterable[Task], rows: int) -> Iterator[Task]:
        """Adds and yields a map's tasks one by one, as the pool reads them.

        `rows`, the map's total number of calls, is counted as waiting from the start.
        """
        self._announce(workload, rows)
        try:
            for task in tasks:
                self.add(task)
                if rows:
                    rows -= (taken := min(rows, task.rows))
                    self._announce(workload, -taken)
                yield task
        finally:
            self._announce(workload, -rows)

    def advance(self, task: Task, row: int, outcome: str = "", reason: str = "") -> None:
        """Records that a task's calls before index `row` have begun, and so need no donor.

        `outcome` and its `reason` are for the debug log, unless the calls simply ran here.
        """
        with self.lock:
            if row > task.next_row:
                reason = reason if outcome else task.local_reason or task.workload.local_reason
                log_calls(task, task.next_row, row, outcome or "ran here", reason)
                self.waiting_rows[task.workload] -= row - task.next_row
                self.reporter.finished += row - task.next_row
                task.next_row = row
                self.drop_spans(task, row)

    def drop_spans(self, task: Task, before_row: int, kept: Container[Span] = ()) -> None:
        for start in [start for start in task.spans if start < before_row] if task.spans else ():
            if task.spans[start] not in kept:
                task.spans.pop(start).answer = None
                self.span_count -= 1

    def note_error(self, error: BaseException | None) -> None:
        """Records that a task has failed with `error`, unless `error` is None.

        If `resume=` refused to run the task, the reason is kept for the final report, because a
        script that does not read its results would never see it.
        """
        self.receiver.has_failure |= error is not None
        if isinstance(error, LullError) and error.code == "refused":
            self.reporter.refusal = self.reporter.refusal or str(error)

    def finish(self, task: Task, *_: object) -> None:
        with self.lock:
            if self.tasks.pop(task.id, None) is None:
                return
            self.advance(task, task.rows, _outcome_without_running(task))
            self.cancelled_count -= task.is_cancelled
            # A future that the script keeps must not keep the arguments alive.
            if task.route and task.route.helpers:
                self._finished.notify_all()
            task.body, task.route, task.cancel_in_pool = (), None, None
            is_idle = not self.tasks
        if is_idle:
            self.reporter.end_bar()
            self.on_idle()
            if self._is_closing:
                self.close()

    def cancel(self, group: object = None) -> None:
        """Cancels the tasks in `group`, or all tasks, and kills the workers that are running them.

        A group has the tasks of one map or single submission.
        """
        with self.lock:
            tasks = [task for task in self.tasks.values() if group in (None, task.group)]
            self._mark_cancelled(tasks)
        for task in tasks:
            if cancel_in_pool := task.cancel_in_pool:
                cancel_in_pool()
        for route in {task.route for task in tasks}:
            if route and route.helpers:
                route.helpers.kill({task.id for task in tasks})
        if tasks:
            self.kill({task.id for task in tasks})

    def wait_for_fewer_routes(self, limit: int) -> None:
        """Limits the number of processes, by waiting until at most `limit` helper pools are busy.

        Lull forks a helper pool whenever a function cannot be sent to the existing workers.
        """
        with self._finished:
            # The wait has a deadline, because their tasks may be waiting for the script.
            self._finished.wait_for(lambda: self._forked_routes() <= limit, _FORK_WAIT_SECONDS_MAX)

    def add_helpers(self, executor: TaskExecutor) -> None:
        self.helpers.add(executor)
        _helped_trackers().add(self)

    def wait_for_helped_futures(self) -> None:
        """Waits until no future's task still has to reach an extra executor."""

        def is_helped(task: Task) -> bool:
            return bool(task.cancel_in_pool and task.route and task.route.helpers)

        if os.getpid() == self._owner:
            with self._finished:
                self._finished.wait_for(lambda: not any(map(is_helped, self.tasks.values())))

    def _forked_routes(self) -> int:
        routes = {task.route for task in self.tasks.values()}
        return sum(1 for route in routes if route and route.helpers and not route.code)

    def close_when_idle(self) -> None:
        self._is_closing = True
        if not self.tasks:
            self.close()

    def close(self) -> None:
        """Cancels the remaining tasks, and stops the workers' server and any extra executors."""
        if os.getpid() != self._owner:
            return
        with self.lock:
            server, self._server, self._is_closing = self._server, None, False
            abandoned = list(self.tasks.values())
            self._mark_cancelled(abandoned)
            for task in abandoned:
                self.reporter.finished -= task.rows - task.next_row
            helpers, self.helpers = list(self.helpers), weakref.WeakSet()
        for executor in helpers:
            executor.kill(None if abandoned else ())
            executor.shutdown(cancel_futures=True)
        if server:
            server.close()
        for task in abandoned:
            self.finish(task)

    def _mark_cancelled(self, tasks: list[Task]) -> None:
        for task in tasks:
            self.cancelled_count += not task.is_cancelled
            task.is_cancelled = True

    def _announce(self, workload: Workload, rows: int) -> None:
        with self.lock:
            self.waiting_rows[workload] += rows
            self.reporter.submitted += rows

    def _begin_stage(self) -> None:
        """Prepares for new tasks after the pool was idle, and starts the progress bar, if any.

        The new calls see the files of `shared=` as they are now, and may replace earlier outputs.
        """
        if "files" in vars(self.session):
            self.session.files.begin_stage()
        if self.session.options.has_bar:
            self.reporter.begin_bar()


def _outcome_without_running(task: Task) -> str:
    """Returns why a finished task's calls did not run, for the debug log, or "" if they ran."""
    if task.is_cancelled:
        return "cancelled"
    if task.failure:
        return "failed before reaching a worker"
    return "replayed by resume=" if task.saved and task.saved.is_saved else ""
