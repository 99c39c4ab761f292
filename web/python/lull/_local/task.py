"""Records each task that the script has given to a pool, and which of its calls donors have."""

from __future__ import annotations

import copy
import itertools
from collections.abc import Mapping
from typing import Any, Callable

from lull._base.errors import LullError, RemoteTraceback
from lull._files.workspace import Workspace
from lull._jobs.call import CallGroup, JobCall
from lull._local.calls import ONE_ITEM, Calls
from lull._local.link import Endpoint
from lull._local.messages import PackedResult, Precondition
from lull._local.route import Route
from lull._local.worker import open_task
from lull._local.workload import Workload
from lull._receiving.saved_call import SavedCall
from lull._values.numbered_pickles import load_numbered

_task_ids = itertools.count(1)


class Span(JobCall):
    """A range of consecutive calls of one task, which donors get as one item of their job."""

    precondition: Precondition
    workspace: Workspace

    def __init__(self, task: Task, start: int, end: int) -> None:
        self.task, self.start, self.end = task, start, end
        self.answer: tuple[str, dict[str, Any]] | None = None
        """The job's id and the donor's undecoded result, once that has arrived."""
        self.answer_bytes = 0
        self.is_used = False
        self.is_restored = False
        """Whether the answer arrived in an earlier run, and comes from the `resume=` folder."""

    @property
    def is_awaited(self) -> bool:
        return self.task.spans.get(self.start) is self


class Task:
    """One call or a chunk of calls, which a standard pool gets in place of the user's function.

    In the script, this object tracks the calls' progress. In a worker, it unpickles as a function
    that runs the calls when it is called with `*body`.
    """

    route: Route | None = None
    objects: Mapping[int, object] = {}
    """The user's classes and functions, by the ids that replace them in the task's pickles."""
    saved: SavedCall | None = None
    group: CallGroup | None = None
    outcome: tuple[object, BaseException | None] | None = None
    """The task's `(value, error)`, if `resume=` has already unpickled it to save or reuse it."""
    failure: Exception | None = None
    """The error that keeps the task from being sent to a worker."""
    local_reason = ""
    """The reason why donors cannot help with this task, or ""."""
    is_cancelled = False
    cancel_in_pool: Callable[[], object] | None = None
    is_announced = False
    """Whether the length of the task's map was known in advance."""
    # `offered_from` ignores these, as it covers only the ranges taken from the end of the task.
    probes: tuple[Span, ...] = ()
    """The ranges of calls that were sent to donors early: as a trial, or in an earlier run."""
    first_call = 0
    """How many calls of the function were submitted before this task, for the debug log."""
    next_row = 0
    """The index of the first call that has neither begun locally nor taken a donor's result."""
    endpoint: Endpoint

    def __init__(self, workload: Workload, calls: Calls) -> None:
        self.id, self.workload, self.rows = next(_task_ids), workload, len(calls.rows)
        self.body: tuple[Any, ...] = calls
        """The arguments that a worker gets: the task's `Calls`, or a tuple with their pickle."""
        self._is_one_item = calls.shape == ONE_ITEM
        """Whether the task is one item of an `imap`, whose result arrives wrapped in a list."""
        self.is_divisible = calls.is_chunk
        self.spans: dict[int, Span] = {}
        """The ranges of this task's calls that donors have, by the index of their first call."""
        self.offered_from = self.rows
        """The index from which this task's calls have been chosen for donors.

        It starts at the number of calls and decreases, because donors take calls from the end.
        """

    def __reduce__(self) -> Any:
        if type(self.failure) is LullError:
            # The tasks of a map may share a refusal, whose traceback would grow with each.
            raise copy.copy(self.failure).with_traceback(self.failure.__traceback__)
        if self.failure:
            raise self.failure
        return open_task, (self.id, *self.endpoint)

    def has_code_of(self, running: Task) -> bool:
        """Whether the worker busy with `running` can unpickle this task, to pass it to donors.

        It must not load further code for that, because doing so would change its global variables.
        """
        if self.route is None or running.route is None:
            return self.route is running.route
        own, other = self.body[0], running.body[0]
        has_roots = own.roots == other.roots or not self.route.scope.streams.generators
        return self.route is running.route and own.extent <= other.extent and has_roots

    def unpack(self, result: PackedResult) -> tuple[object, BaseException | None]:
        """Unpickles a worker's result, and returns the `(value, error)` for the pool to deliver."""
        value: Any
        value, error = self.outcome or self.load(result)
        return value[0] if self._is_one_item and error is None else value, error

    def load(self, result: PackedResult) -> tuple[object, BaseException | None]:
        try:
            loaded = load_numbered(result.data, self.objects)
        except Exception as error:
            return None, error
        if not result.traceback:
            return loaded, None
        BaseException.__setattr__(loaded, "__cause__", RemoteTraceback(result.traceback))
        return None, loaded
