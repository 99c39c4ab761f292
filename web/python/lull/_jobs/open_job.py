"""Manages open jobs, which a pool keeps appending calls to.

Donors keep such a job's interpreter running between calls.
"""

from __future__ import annotations

import atexit
import contextlib
import json
import os
import threading
import time
from collections.abc import Mapping, Sequence
from typing import Any

from lull._base.errors import LullError
from lull._jobs.call import CallThread, JobCall, fail_all
from lull._jobs.job_code import JobCode, JobKey
from lull._jobs.pieces import Carriers, ItemPart, SplitItem
from lull._jobs.submit import post_job
from lull._protocol.increments import OWN_CODE
from lull._resume.reuse import ReusedResults
from lull._transport.lines import follow_results
from lull._transport.request_body import post_fields
from lull._values.decoder import ENCODED_VALUE

CALLS_PER_JOB_MAX = 100_000
# A job accepts 2 000 appends, but each one has to search the earlier ones.
_APPENDS_MAX = 500
# A job stops accepting calls well before it expires.
_OPEN_SECONDS_MAX = 24 * 3600
_IDLE_JOBS_MAX = 4
_RELEASE_DELAY_SECONDS = 0.25
_OPTIONAL_REQUEST_SECONDS = 5
# Calls up to this size are kept in memory, so they can be sent again if their files change.
_KEPT_ITEM_BYTES_MAX = 16 * 1024


class OpenJob:
    """A job that accepts further calls while it runs, and delivers each result as it arrives.

    `is_optional` means that this machine may compute the same calls, as with `local=True`.
    """

    def __init__(self, key: JobKey, calls: Sequence[JobCall], is_optional: bool = False) -> None:
        self.key, self._is_optional = key, is_optional
        # In an optional job, `conclude` must be told for each call whether its result was used.
        self._undecided: dict[JobCall, int] = {}
        self._withdrawn: set[int] = set()
        self._computed_locally = self._reused = 0
        self._gateway = key.gateway
        self._carriers = Carriers()
        self._appends = self._size = 0
        items = self._encode(calls, [OWN_CODE])
        spec = {**key.spec, "open": True, "transient": True, "inputs": items}
        # An attached job ends even if this process is killed.
        self.id = post_job(key.gateway, spec, "/jobs?attached=on")
        self.code = JobCode(key, self.id)
        self.closes_at = time.time() + _OPEN_SECONDS_MAX
        self._is_open, self._has_ended = True, False
        self._pending: dict[int, JobCall] = {}
        self._appending = threading.Lock()
        self._sent_bytes = self._returned_bytes = 0
        self._released: list[tuple[int, int]] | None = None
        self._is_release_due = False
        self._expect(0, calls)
        job_registry.add(self)
        # This request registers the process as the job's caller, before it appends anything.
        self._try_to_release()
        CallThread(target=self._read, name="lull-results", daemon=True).start()

    @property
    def has_pending(self) -> bool:
        return bool(self._pending) and not self._has_ended

    @property
    def pending_bytes(self) -> int:
        return self._sent_bytes - self._returned_bytes

    @property
    def cancelled_share(self) -> float:
        """The fraction of the job's pending calls whose futures have been cancelled."""
        calls = list(self._pending.values())
        return sum(call.future.cancelled() for call in calls) / (len(calls) or 1)

    def can_run(self, key: JobKey, calls: int) -> bool:
        return self._is_open and self.code.can_run(key, calls, not self.has_pending)

    def append(self, key: JobKey, calls: Sequence[JobCall]) -> bool:
        """Adds calls to the job, or returns False if they need another job.

        A failed request may still have added them, but it is safe to run them twice.
        """
        with self._appending:
            is_full = self._appends >= _APPENDS_MAX or self._size + len(calls) > CALLS_PER_JOB_MAX
            if not self._is_open or is_full or time.time() > self.closes_at:
                return False
            if (code := self.code.adopt(key, len(calls), not self.has_pending)) is None:
                return False
            inputs = {"items": self._encode(calls, code)}
            try:
                first = post_fields(self._gateway, f"/jobs/{self.id}/inputs", inputs, {})
            except LullError:
                return False
            self._appends += 1
            self._expect(first, calls)
            return True

    @property
    def has_undecided(self) -> bool:
        return bool(self._undecided)

    def conclude(self, is_used: Mapping[JobCall, bool], computed_locally: int) -> None:
        """Settles calls that a `local=True` pool offered to donors and no longer waits for.

        `is_used` maps each such call to whether the pool used a donor's result. Those mapped to
        False are withdrawn from donors. The job stays open. `computed_locally`, the number of items
        that this machine has computed since the previous report, is added to the job's progress.
        """
        for call in is_used.keys() & self._undecided.keys():
            if not is_used[call]:
                self._withdrawn.add(index := self._undecided[call])
                self._pending.pop(index, None)
                self._carriers.on_return(index)
            del self._undecided[call]
        self._computed_locally += computed_locally
        # If this request fails, the next one repeats the withdrawals and the count.
        with contextlib.suppress(LullError):
            if self._withdrawn or computed_locally:
                starts = sorted(at for at in self._withdrawn if at - 1 not in self._withdrawn)
                ends = sorted(at + 1 for at in self._withdrawn if at + 1 not in self._withdrawn)
                ranges = list(zip(starts, ends))
                self._post(
                    "withdraw", {"ranges": ranges, "computedLocally": self._computed_locally}
                )
                self._withdrawn = set()
            self._release()

    def report_reuse(self, reused: ReusedResults) -> None:
        count, earlier = reused.take(self.id)
        self._reused += count
        if count:
            link = {"resumedFrom": earlier} if earlier else {}
            # A failure is harmless, because only the job's web page needs the count.
            with contextlib.suppress(LullError):
                self._post("withdraw", {"ranges": [], "reused": self._reused, **link})

    def status(self) -> Any:
        return self._gateway.request("GET", f"/jobs/{self.id}")

    def close(self) -> None:
        """Stops the job from accepting calls. Pending calls still get their results."""
        self._carriers.forget()
        self._try_to_release()
        if self._is_open:
            self._end("close")

    def cancel(self) -> None:
        self._has_ended = True
        self._end("cancel")

    def _end(self, action: str) -> None:
        self._is_open = False
        # A job that cannot be reached expires by itself.
        with contextlib.suppress(LullError):
            self._post(action)

    def _post(self, action: str, content: object = None) -> None:
        path = f"/jobs/{self.id}/{action}"
        body = None if content is None else json.dumps(content).encode()
        if self._is_optional:
            self._gateway.post_briefly(path, body, _OPTIONAL_REQUEST_SECONDS)
        else:
            self._gateway.request("POST", path, body)

    def _encode(self, calls: Sequence[JobCall], code: list[ItemPart]) -> list[Any]:
        items = []
        for index, call in enumerate(calls, self._size):
            item = self._carriers.encode(index, call.item.with_code(code))
            call.sent_bytes = len(item)
            items.append({ENCODED_VALUE: item})
        self._carriers.trim()
        return items

    def _expect(self, first: int, calls: Sequence[JobCall]) -> None:
        for index, call in enumerate(calls, first):
            self._pending[index] = call
            if self._is_optional:
                self._undecided[call] = index
            self._sent_bytes += call.sent_bytes
            if call.item.size > _KEPT_ITEM_BYTES_MAX:
                call.item = SplitItem()
            call.future.is_sent = True
        self._size = first + len(calls)

    def _read(self) -> None:
        failure: BaseException = LullError("The job ended before the call finished.", "job-ended")
        delivering: list[JobCall] = []
        try:
            path = f"/jobs/{self.id}/results?form=encoded&order=completed&attached=on"
            for line in follow_results(self._gateway, path, self._is_pending, self._before_retry):
                # The call may have been withdrawn a moment ago.
                if call := self._pending.pop(line["index"], None):
                    delivering.append(call)
                    self._deliver(call, line)
                    del call, delivering[0]
            self._try_to_release()
        except BaseException as error:
            failure = error
        with self._appending:
            self._is_open, self._has_ended = False, True
        job_registry.discard(self)
        fail_all([call.future for call in (*delivering, *self._pending.values())], failure)

    def _deliver(self, call: JobCall, line: dict[str, Any]) -> None:
        self._returned_bytes += call.sent_bytes
        self._carriers.on_return(line["index"])
        if not self._is_release_due:
            self._is_release_due = True
            timer = threading.Timer(_RELEASE_DELAY_SECONDS, self._try_to_release)
            timer.daemon = True
            # Python 3.12 may refuse threads at exit. Closing the job then sends the rest.
            with contextlib.suppress(RuntimeError):
                timer.start()
        call.on_result(call, self.id, line)

    def _is_pending(self, index: int) -> bool:
        if index >= self._size:
            # A result can overtake the response that tells the indexes of its append.
            with self._appending:
                pass
        return index in self._pending and not self._has_ended

    def _before_retry(self) -> None:
        # An append may be under way.
        with self._appending:
            if not self.has_pending:
                self._is_open = False
                raise LullError("An idle job is not worth a new gateway.", "job-ended")
            # The old gateway may have had the last copy of the pieces, so send them again.
            self._carriers.forget()
        # A new gateway must not wait for the results that were released.
        self._released = None
        if self._is_optional:
            # Only an ordinary request replaces a gateway that has stopped.
            self.status()
        self._release()

    def _try_to_release(self) -> None:
        """Lets donors delete the inputs of finished calls, and ignores a failure to tell them."""
        # No retry is needed, because each such request repeats the earlier ones.
        with contextlib.suppress(LullError):
            self._release()

    def _release(self) -> None:
        """Tells the gateway which calls have returned, so that donors can drop their data."""
        self._is_release_due, size = False, self._size
        # Work on copies, because another thread may append calls meanwhile.
        kept = {*self._pending.copy(), *self._carriers.kept()}
        kept.update(self._undecided.copy().values(), self._withdrawn)
        gaps = [-1, *sorted(index for index in kept if index < size), size]
        ranges = [(gap + 1, end) for gap, end in zip(gaps, gaps[1:]) if gap + 1 < end]
        if ranges != self._released:
            self._post("release", ranges)
            self._released = ranges


def send_calls(
    key: JobKey, calls: Sequence[JobCall], last: OpenJob | None, is_optional: bool = False
) -> tuple[OpenJob, bool]:
    """Sends calls to the job `last`, to an idle job, or else to a new job.

    Returns the job that got them, and whether it is new.
    """
    job = last or job_registry.take(key, len(calls))
    if job is not None and job.append(key, calls):
        return job, False
    if job is not None:
        job.close()
    return OpenJob(key, calls, is_optional), True


class _JobRegistry:
    """Tracks the unfinished jobs of this process, and keeps idle ones for further calls."""

    def __init__(self) -> None:
        self.clear()

    def clear(self) -> None:
        self._lock = threading.Lock()
        self._all: set[OpenJob] = set()
        self._idle: list[OpenJob] = []

    def add(self, job: OpenJob) -> None:
        with self._lock:
            self._all.add(job)
            # Exit handlers run in reverse order, and this one needs the job's gateway.
            atexit.unregister(self._end_all)
            atexit.register(self._end_all)

    def discard(self, job: OpenJob) -> None:
        with self._lock:
            self._all.discard(job)

    def spoil(self, id: str) -> None:
        """Makes later calls go to another job."""
        with self._lock:
            for job in self._all:
                job.closes_at = 0 if job.id == id else job.closes_at

    def park(self, job: OpenJob) -> None:
        with self._lock:
            self._idle.append(job)
            evicted = self._idle.pop(0) if len(self._idle) > _IDLE_JOBS_MAX else None
        if evicted is not None:
            evicted.close()

    def take(self, key: JobKey, calls: int) -> OpenJob | None:
        """Removes and returns an idle job that can run the calls, or returns None.

        It prefers a job whose donors have already loaded exactly this code.
        """
        for job in sorted(self._idle[::-1], key=lambda job: not job.code.is_current(key)):
            # `can_run` is called outside the lock, because it may query the gateway.
            if job.can_run(key, calls):
                with self._lock:
                    if job in self._idle:
                        self._idle.remove(job)
                        return job
        return None

    def close_idle(self, owner: object) -> None:
        with self._lock:
            own = [job for job in self._idle if job.key.owner is owner]
            self._idle = [job for job in self._idle if job not in own]
        for job in own:
            job.close()

    def _end_all(self) -> None:
        for job in list(self._all):
            if job.has_pending:
                job.cancel()
            else:
                job.close()


job_registry = _JobRegistry()
if hasattr(os, "register_at_fork"):
    # A child has none of the threads that read these jobs.
    os.register_at_fork(after_in_child=job_registry.clear)
