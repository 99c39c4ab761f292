"""Finds, validates and writes the saved result of one call."""

from __future__ import annotations

import os
from collections.abc import Collection
from typing import Callable

from lull._base.digests import digest_of
from lull._protocol.call_context import CAPTURED
from lull._resume.call_inputs import CallInputs
from lull._resume.file_changes import CallTrace
from lull._resume.file_state import FileState
from lull._resume.former.local_records import local_record
from lull._resume.history import as_clause
from lull._resume.identity import CallIdentity
from lull._resume.numbering import round_key
from lull._resume.records import ResultRecord, call_key
from lull._resume.saved_results import SavedResults
from lull._values.decoder import ENCODED_VALUE


class JournalEntry:
    """Finds, validates and writes the result that `resume=` saves for one call.

    Callers hold the folder's lock. `files` is the snapshot of the shared files that donors get, or
    None with `local=True`.
    """

    def __init__(
        self,
        saved: SavedResults,
        call: CallIdentity,
        files: FileState | None,
        is_cancelled: Callable[[], bool],
    ) -> None:
        self.folder, self._journal, self._ledger = saved.folder, saved.journal, saved.ledger
        self.call, self.files, self.setting = call, files, saved.setting_of(call.code, files)
        place = digest_of(call.arguments, call.occurrences[""])
        self.trace = CallTrace(call, self.setting.contexts, place, is_cancelled, files is None)
        self.inputs = CallInputs(
            saved.folder, self.trace, saved.environments(), files, saved.declared_inputs
        )
        self.key = ""
        """The storage key of the call's result, as set by the last `find` or `choose_key`."""
        self._drawn: Collection[str] = ()

    @property
    def context(self) -> str:
        return next(filter(self.key.startswith, self.trace.contexts))

    def find(self) -> tuple[str, int] | None:
        """Looks up the call's latest saved result, and sets `self.key` to its key.

        Returns the name of the file that holds it and its offset there, or None if there is none.
        """
        call, journal, sets = self.call, self._journal, self.folder.drawn_sets
        keys = {call_key(call, one, drawn) for one in self.trace.contexts for drawn in sets}
        found = [(journal.position(key), key) for key in keys if key in journal]
        position, self.key = max(found) if found else (None, "")
        self.trace.keys = keys
        return position

    def record(self) -> ResultRecord | None:
        fields = self._journal.get(self.key)
        if isinstance(fields, list):
            return local_record(fields, self.call.code)
        return ResultRecord(**fields) if fields else None

    def objection(self, record: ResultRecord) -> str:
        """Returns why a saved result cannot be reused for this call, or "" if it can."""
        if self.call.obstacle:
            return f"it uses {self.call.obstacle}"
        change = self._change_since(record) or self._nonfatal_change_since(record)
        return record.objection or (change and as_clause([change]))

    def has_new_input(self, record: ResultRecord) -> bool:
        return self.inputs.has_new_content(record, self._has_skipped_ahead(record))

    def choose_key(self, drawn: Collection[str]) -> None:
        """Sets the key under which `save` stores the call's result.

        `drawn` names the random generators that the call has used, such as "numpy.random". Their
        seeds become part of the key.
        """
        self._drawn = self.folder.note_drawn(drawn)
        self.key = call_key(self.call, self.trace.context, self._drawn)

    def save(self, record: ResultRecord, has_drawn: bool) -> bool:
        """Saves a result with the inputs that the call has used. Returns whether it was written."""
        call, folder = self.call, os.getcwd()
        if call.obstacle:
            return False
        try:
            if record.turn is None:
                record = record._replace(
                    turn=call.turn,
                    drawn_in=call.loops if has_drawn or CAPTURED in call.seeds else None,
                    folder=folder if os.fsencode(folder) in _value_bytes(record) else None,
                )
            if is_unseeded := bool(set(self._drawn) - {CAPTURED, *call.seeds}):
                self.folder.history.note_unseeded(call, self.trace.context)
            record = record._replace(
                reads=self.trace.reads,
                read_logs=self.inputs.read_logs(),
                is_unseeded=is_unseeded,
                variables=sorted(call.code.own_variables) if self.inputs.is_donated else None,
            )
            return self._journal.put(self.key, record._asdict())
        except RecursionError:
            return False

    def discard(self) -> None:
        self._journal.put(self.key, None)

    def _has_skipped_ahead(self, record: ResultRecord) -> bool:
        """Whether the script seems to have skipped the loop iteration in which `record` was saved.

        A script that tracks its progress may restart at round 3, with a call that looks like that
        of round 1. It needs the files as they are now, so any change to an input since `record` was
        saved makes it run again, even a change by the script's own calls.
        """
        if record.turn in (None, self.call.turn):
            return False
        return record.changes is None or round_key(self.call, str(record.turn)) in self._journal

    def _change_since(self, record: ResultRecord) -> str:
        if record.folder not in (None, os.getcwd()):
            return "the working folder, which its result names,"
        new = self.call.code.own_variables.difference(record.variables or ())
        if record.variables is not None and new:
            return f"the environment variable {min(new)}"
        changes = (record.changes or {}).items()
        lost = (f"the file {file}" for file, id in changes if not self._ledger.can_redo(file, id))
        return self.inputs.change_since(record, self._has_skipped_ahead(record)) or next(lost, "")

    def _nonfatal_change_since(self, record: ResultRecord) -> str:
        """Describes a minor change to a call's inputs for which it should run again, or returns "".

        An example is a new file that the call only checked with `os.path.exists`. If running again
        would modify files a second time, this warns and returns "", so the saved result is reused.
        """
        # Such changes may be harmless. A file that was only checked may be a signal to stop, and an
        # input of another loop iteration may differ only because this iteration is a retry.
        is_other_turn = record.turn not in (None, self.call.turn)
        change = self.inputs.change_since(record, is_other_turn, of_tests=True) or (
            self.inputs.change_since(record, is_exact=True) if is_other_turn else ""
        )
        if change and (
            self._ledger.has_lasting_change(self.trace)
            or self.inputs.written_database(record.reads)
        ):
            self.folder.history.note_reused_despite(self.call.name, change)
            return ""
        return change


def _value_bytes(record: ResultRecord) -> bytes:
    value = record.pickled or (record.line or {}).get("value")
    data = value.get(ENCODED_VALUE) if isinstance(value, dict) else value
    return data if isinstance(data, bytes) else ascii(value).encode()
