"""The script's record of a task that it has given to a pool, and of its rows that donors have."""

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
from lull._local.pickles import load_local
from lull._local.route import Route
from lull._local.worker import open_task
from lull._local.workload import Workload
from lull._receiving.saved_call import SavedCall

_task_ids = itertools.count(1)


class Span(JobCall):
    """Consecutive rows of a task that are one item for donors."""

    precondition: Precondition
    workspace: Workspace

    def __init__(self, task: Task, start: int, end: int) -> None:
        self.task, self.start, self.end = task, start, end
        self.answer: tuple[str, dict[str, Any]] | None = None
        """The job, and the line of its results."""
        self.answer_bytes = 0
        self.is_used = False

    @property
    def is_awaited(self) -> bool:
        return self.task.spans.get(self.start) is self


class Task:
    """It takes the place of the user's function in the pool's task.

    The elements of `body` are its arguments there.
    """

    route: Route | None = None
    objects: Mapping[int, Any] = {}
    """What its packed calls and their results name by number."""
    saved: SavedCall | None = None
    group: CallGroup | None = None
    outcome: tuple[Any, BaseException | None] | None = None
    """Its value and its error, if `resume=` has got them before the pool has."""
    failure: Exception | None = None
    """Why it cannot be sent to a worker."""
    local_reason = ""
    """Why donors cannot help with it."""
    is_cancelled = False
    cancel_in_pool: Callable[[], object] | None = None
    is_announced = False
    """Its pool knew the number of its map's rows in advance."""
    probes: tuple[Span, ...] = ()
    """Its spans that lie before `offered_from`."""
    next_row = 0
    """The rows before this one have begun, or have been answered."""
    endpoint: Endpoint

    def __init__(self, workload: Workload, calls: Calls) -> None:
        self.id, self.workload, self.rows = next(_task_ids), workload, len(calls.rows)
        self.body: tuple[Any, ...] = calls
        """Its `Calls`, or a tuple with their `Packed` form."""
        self._is_one_item = calls.shape == ONE_ITEM
        """If so, it is packed as a chunk, which is how `resume=` saves it."""
        self.is_divisible = calls.is_chunk
        self.spans: dict[int, Span] = {}
        """Those that donors have, by their first row."""
        self.offered_from = self.rows
        """Donors get its rows from the end."""

    def __reduce__(self) -> Any:
        if type(self.failure) is LullError:
            # The tasks of a map may share a refusal, whose traceback would grow with each.
            raise copy.copy(self.failure).with_traceback(self.failure.__traceback__)
        if self.failure:
            raise self.failure
        return open_task, (self.id, *self.endpoint)

    def has_code_of(self, running: Task) -> bool:
        """Whether the worker that runs that task can load this one without changing its state."""
        if self.route is None or running.route is None:
            return self.route is running.route
        own, other = self.body[0], running.body[0]
        has_roots = own.roots == other.roots or not self.route.scope.streams.generators
        return self.route is running.route and own.extent <= other.extent and has_roots

    def unpack(self, result: PackedResult) -> tuple[Any, BaseException | None]:
        """Returns the value and the error for its pool."""
        value, error = self.outcome or self.load(result)
        return value[0] if self._is_one_item and error is None else value, error

    def load(self, result: PackedResult) -> tuple[Any, BaseException | None]:
        try:
            loaded = load_local(result.data, self.objects)
        except Exception as error:
            return None, error
        if not result.traceback:
            return loaded, None
        BaseException.__setattr__(loaded, "__cause__", RemoteTraceback(result.traceback))
        return None, loaded
