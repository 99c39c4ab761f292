"""Accepts donors' results for a function only while samples of them agree with this machine's.

A sample is an ordinary call whose result from a donor is set aside, so nothing runs twice here, and
donors cannot tell it from the others. An accepted result of a map waits in the backlog for its
turn, so that a later sample can still revoke it.
"""

from __future__ import annotations

import contextlib
import itertools
import pathlib
import threading
from collections.abc import Iterator
from typing import Any, Callable

from lull._base.errors import ItemError, LullError, printable
from lull._checking.comparison import ORDERED, Comparison
from lull._files.workspace import Workspace
from lull._jobs.call import Call
from lull._local.backlog import LocalCall, Workload
from lull._local.payoff import receiving_cost
from lull._local.request import LocalParts
from lull._receiving.result_decoder import Outcome
from lull._shipping.session import Session

_FIRST_SAMPLES_MAX = 3
# Each sample wastes a donor's work, which matters if there are few calls.
_CALLS_PER_FIRST_SAMPLE = 32
_NEXT_SAMPLE_AT = 16
_SAMPLE_SPACING = 4
_FAILURES_TOLERATED = 8
_COMPARED_FILE_BYTES_MAX = 2**20


class _Record:
    def __init__(self, samples_due: int) -> None:
        self.samples_due, self.next_sample_at = samples_due, _NEXT_SAMPLE_AT
        self.samples: set[LocalCall] = set()
        self.held: list[LocalCall] = []
        self.arrived = self.failed = self.delivered = 0
        self.has_differed = False


class Verifier:
    """`deliver` gets a call that has left the backlog, with a result whose files can be written."""

    def __init__(
        self, session: Session, parts: LocalParts, deliver: Callable[[LocalCall], None]
    ) -> None:
        self._files, self._is_on = session.files, session.options.verifies_donors
        self._backlog, self._tally, self._payoff = parts.backlog, parts.tally, parts.payoff
        self._deliver = deliver
        self._records: dict[Workload, _Record] = {}
        # Makes checking a call's files and writing its outputs one step.
        self._applying = threading.Lock()

    def on_result(self, call: LocalCall, outcome: Outcome) -> None:
        if call not in self._backlog.queue or not self._is_usable(call, outcome):
            return
        with self._backlog.lock:
            if call not in self._backlog.queue:
                return
            call.donated, record = outcome, self._record_of(call.workload)
            record.arrived += 1
            if self._is_on and record.arrived == record.next_sample_at:
                record.samples_due += 1
                record.next_sample_at *= _SAMPLE_SPACING
            record.samples = {one for one in record.samples if not one.future.done()}
            if len(record.samples) < record.samples_due:
                record.samples.add(call)
                self._backlog.queue.move_to_end(call, last=False)
            else:
                record.held.append(call)
        self._release(record)

    def on_failure(self, call: LocalCall, error: BaseException) -> None:
        """The call stays in the backlog."""
        reasons: dict[type, str] = {LullError: str(error), ItemError: f"On donors, {error}"}
        self._tally.reason = reasons.get(type(error), f"On donors, calls raised {error!r}.")
        record = self._record_of(call.workload)
        record.failed += 1
        if record.failed >= _FAILURES_TOLERATED + 2 * record.arrived:
            self.keep_local(call.workload, self._tally.reason)

    def compare(
        self, call: LocalCall, donated: Outcome, value: Any, error: BaseException | None
    ) -> None:
        """With the outcome of a call that a donor has returned too."""
        assert call.offer
        record = self._record_of(call.workload)
        if not self._is_on:
            return
        omitted: set[str] = set()
        difference = _difference(donated, call.offer, value, error, omitted)
        for reason in omitted:
            self._tally.say(f"a part of {call.workload.name}()'s result is not compared: {reason}.")
        if difference:
            record.has_differed = True
            taken = f" {record.delivered:,} of theirs were already used." * bool(record.delivered)
            self.keep_local(call.workload, f"Donors give other results: {difference}{taken}")
        with self._backlog.lock:
            record.samples.discard(call)
            record.samples_due = max(record.samples_due - 1, 0)
        self._release(record)

    def confirms(self, call: LocalCall) -> bool:
        """Whether a call whose turn has come keeps a donor's result. Otherwise it runs here."""
        with self._backlog.lock:
            if not call.is_accepted:
                return False
            record = self._record_of(call.workload)
            if record.samples_due or record.has_differed:
                call.is_accepted = False
                self._tally.count_donated(-call.rows, -call.spared_seconds)
            else:
                record.delivered += call.rows
            return call.is_accepted

    def keep_local(self, workload: Workload, reason: str) -> None:
        with self._backlog.lock:
            was_local, workload.is_local_only = workload.is_local_only, True
        if not was_local:
            self._tally.explain(workload.name, reason)

    def _record_of(self, workload: Workload) -> _Record:
        count = min(_FIRST_SAMPLES_MAX, 1 + len(self._backlog.queue) // _CALLS_PER_FIRST_SAMPLE)
        return self._records.setdefault(workload, _Record(count * self._is_on))

    def _release(self, record: _Record) -> None:
        with self._backlog.lock:
            if record.samples_due:
                return
            calls, record.held = record.held, []
        for call in calls:
            with self._applying:
                is_due = call in self._backlog.queue and call.donated
                if is_due and self._is_usable(call, is_due) and self._accept(call, is_due):
                    self._deliver(call)

    def _accept(self, call: LocalCall, outcome: Outcome) -> bool:
        """Returns whether it is to be delivered now."""
        # Files would fill the memory, and a result that waits is not saved.
        can_wait = call.is_ordered and not (outcome.effects.written or call.saved)
        with self._backlog.lock:
            if call not in self._backlog.queue:
                return False
            call.is_accepted = True
            seconds = call.rows * self._backlog.seconds_per_row(call.workload)
            call.spared_seconds = seconds - receiving_cost(seconds)
            self._payoff.donated += call.spared_seconds
            self._tally.count_donated(call.rows, call.spared_seconds)
            if can_wait or not (self._backlog.remove(call) and call.future.begin()):
                return False
            self._record_of(call.workload).delivered += call.rows
            return True

    def _is_usable(self, call: LocalCall, outcome: Outcome) -> bool:
        assert call.offer
        used, error = (outcome.effects, call.offer.workspace), outcome.error
        try:
            self._files.effects.require_exact(*used, f"{call.workload.name}()")
        except Exception as refusal:
            self._files.detect_conflict(*used)
            error = refusal
        if error is not None:
            call.donated = None
            self.on_failure(call, error)
        return error is None and not call.workload.is_local_only


def _difference(
    donated: Outcome, offer: Call, value: Any, error: BaseException | None, omitted: set[str]
) -> str:
    if error is not None:
        return f"a call returns there, but raises {error!r:.200} here."
    pairs = zip(donated.value, value) if offer.chunk_size else [(donated.value, value)]
    try:
        cases = [("result", *pair) for pair in pairs]
        for name, remote, local in (*cases, *_texts_written(donated, offer.workspace)):
            comparison = Comparison(remote, local, tolerance=ORDERED)
            omitted.update(printable(reason) for reason in comparison.omissions)
            if difference := comparison.difference:
                return difference.replace("result", name, 1)
    except Exception as failure:
        return f"comparing them raised {failure!r:.200}."
    return ""


def _texts_written(donated: Outcome, workspace: Workspace) -> Iterator[tuple[str, str, str]]:
    """Other files, such as images and archives, differ with the versions of libraries."""
    for index, below, data, is_appended in donated.effects.written:
        if data and not is_appended and len(data) <= _COMPARED_FILE_BYTES_MAX:
            path = pathlib.Path(workspace.outputs[index], below)
            with contextlib.suppress(UnicodeError):
                texts = [one.decode().splitlines() for one in (data, path.read_bytes())]
                for at, (there, here) in enumerate(itertools.zip_longest(*texts, fillvalue=""), 1):
                    if there != here:
                        yield f"line {at} of {path.name}", there, here
