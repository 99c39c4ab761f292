"""The calls that wait. Whichever side removes one from here is the only one whose effects count."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import threading
import time
from collections.abc import Hashable, Iterable, Iterator
from typing import Any, Callable

from lull._checking.sample_check import function_key
from lull._jobs.call import Call, CallFuture, CallGroup
from lull._jobs.request import Prepared, StreamKeys
from lull._local.payoff import Pace
from lull._local.processes import LocalProcess
from lull._local.routes import Route
from lull._local.spool import SpooledPickle
from lull._receiving.result_decoder import Outcome
from lull._receiving.saved_call import SavedCall
from lull._shipping.call_bundle import Invocation


class LocalFuture(CallFuture):
    """As in a process pool, it cannot be cancelled once it runs here, except by force."""

    def __init__(self, group: CallGroup, on_settled: Callable[[CallFuture], None]) -> None:
        super().__init__(group, on_settled)
        self._taken = threading.Lock()

    def begin(self) -> bool:
        self.is_sent = self._taken.acquire(blocking=False)
        return self.is_sent

    def cancel(self) -> bool:
        return (self._taken.acquire(blocking=False) or self.cancelled()) and super().cancel()


class Workload:
    """The calls of one function."""

    def __init__(self, name: str, processes: int) -> None:
        self.name, self.pace = name, Pace(processes)
        self.unsent: dict[LocalCall, None] = {}
        self.waiting_rows = 0
        self.bytes_per_call = 0
        self.is_local_only = False


@dataclasses.dataclass(eq=False)
class LocalCall:
    future: LocalFuture
    workload: Workload
    rows: int
    arguments: SpooledPickle
    streams: StreamKeys
    route: Route
    prepared: Prepared | None
    """None if it cannot go to donors."""
    saved: SavedCall | None = None
    """With `resume=`."""
    is_ordered: bool = False
    """The script needs its result only after those of the earlier calls."""
    process: LocalProcess | None = None
    offer: Call | None = None
    donated: Outcome | None = None
    is_accepted: bool = False
    """Whether the `donated` result counts. That can change until it is delivered."""
    spared_seconds: float = 0
    """What it would have taken here, less the cost of receiving it."""


class Backlog:
    """Local processes take calls from the front, and donors get them from the back."""

    def __init__(self, lock: threading.Condition, processes: int) -> None:
        self.lock, self.processes = lock, processes
        self.queue: collections.OrderedDict[LocalCall, None] = collections.OrderedDict()
        self.running: dict[LocalCall, float] = {}
        """With the time when each began."""
        self.workloads: dict[Hashable, Workload] = {}
        self.size = 0
        """In bytes."""

    def workload_of(self, function: Any) -> Workload:
        if (key := function_key(function)) not in self.workloads:
            with self.lock:
                self.workloads[key] = Workload(Invocation(function, (), {}).name, self.processes)
        return self.workloads[key]

    def add(self, call: LocalCall) -> None:
        with self.lock:
            self.queue[call] = None
            self.size += call.arguments.unique_size
            if call.prepared:
                call.workload.waiting_rows += call.rows
                call.workload.unsent[call] = None

    def remove(self, call: LocalCall) -> bool:
        with self.lock:
            if self.queue.pop(call, True):
                return False
            self.size -= call.arguments.unique_size
            if call.prepared:
                call.workload.waiting_rows -= call.rows
                call.workload.unsent.pop(call, None)
            return True

    @contextlib.contextmanager
    def timing(self, call: LocalCall) -> Iterator[None]:
        with self.lock:
            self.running[call] = time.monotonic()
        try:
            yield
        finally:
            with self.lock:
                del self.running[call]

    def running_seconds(self, calls: Iterable[LocalCall]) -> float:
        return sum(time.monotonic() - self.running[call] for call in calls)

    def seconds_per_row(self, workload: Workload) -> float:
        with self.lock:
            calls = [call for call in self.running if call.workload is workload]
            rows = sum(call.rows for call in calls)
            return workload.pace.seconds_per_row(rows, self.running_seconds(calls))
