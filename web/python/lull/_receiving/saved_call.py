"""Implements `resume=` for one call: reuses its saved result, or saves the result of a new run."""

# A call in a local process writes the user's files directly, so each write is checked and logged
# before it happens, and is undone if the call never finishes. Without `local=True`, files arrive
# with a donor's result. The result is saved before they are written, so that the next run can
# finish writing them if this one is killed.

from __future__ import annotations

import contextlib
import functools
import os
from collections.abc import Collection, Iterator
from typing import Any, Callable

from lull._base.errors import LullError
from lull._files.file_effects import real_paths_of, writes_of
from lull._files.output_writer import BeginAppend
from lull._files.workspace import Workspace
from lull._protocol.call_context import CAPTURED, ENTROPY, RANDOM_SOURCES
from lull._protocol.effects import NO_EFFECTS, Effects
from lull._protocol.row_failure import RowFailure
from lull._receiving.result_decoder import Outcome, ResultDecoder
from lull._resume.file_changes import FileChange
from lull._resume.former.adoption import adopt_former_result, refuse_former_repetition
from lull._resume.history import COMMAND_LINE, as_clause
from lull._resume.identity import CallIdentity
from lull._resume.journal_entry import JournalEntry
from lull._resume.records import ResultRecord
from lull._resume.saved_results import SavedResults
from lull._values.numbered_pickles import dump_numbered, load_numbered


class SavedCall:
    """Looks up, restores and saves one call's result for `resume=`, wherever the call runs.

    `rows` counts the calls of a chunk, and is None for a single call. `workspace` is the snapshot
    of the files that donors get, or None with `local=True`.
    """

    def __init__(
        self,
        saved: SavedResults,
        call: CallIdentity,
        decoder: ResultDecoder,
        rows: int | None,
        is_cancelled: Callable[[], bool] = lambda: False,
        workspace: Workspace | None = None,
    ) -> None:
        self._saved, self._folder, self._ledger = saved, saved.folder, saved.ledger
        self.call, self._decoder, self._rows = call, decoder, rows
        self._files = saved.file_state(workspace) if workspace else None
        self._entry = entry = JournalEntry(saved, self.call, self._files, is_cancelled)
        self._trace, self._inputs = entry.trace, entry.inputs
        self._author = self._refusal = ""
        self._changes: dict[str, str] | None = None
        """The files that this call changed in an earlier run, with the id of each logged change.

        It is None until `resume=` has loaded the call's result in a pool with `local=True`.
        """
        self.printed: list[tuple[str, bytes]] = []
        """What the call printed, as pairs of "stdout" or "stderr" and the bytes written there."""
        self.drawn: Collection[str] = ()
        self.is_saved = False
        self.position: tuple[str | int, ...] = ()
        """The saved result's position in the `resume=` folder. Older results sort first."""

    @property
    def context(self) -> str:
        """The digest of the code, variables, packages and options that the call depends on."""
        return self._trace.context

    def look_up(self) -> None:
        """Checks whether `resume=` has a valid saved result for the call, and sets `is_saved`.

        Raises if it is unsafe to resume, as when running the call would append to a file twice.
        """
        call, entry, folder, reason = self.call, self._entry, self._folder, ""
        with folder.lock:
            self._ledger.recover()
            if folder.former:
                reason = adopt_former_result(
                    folder.former, entry, lambda *saved: self._decode(*saved).effects
                )
            self._found_at, record = entry.find(), entry.record()
            if record:
                reason = entry.objection(record) or self._why_invalid(record)
            self.is_saved = bool(record and not reason)
            if record and self.is_saved:
                self.position = tuple(record.position or self._found_at or ())
                folder.history.announce_replay(call, entry.context, record)
            else:
                reason = self._prepare_to_run(record, reason)
            self._ledger.note_stage(self._trace)
            ingredients = entry.setting.ingredients
            folder.history.begin_stage(call, self._trace.context, ingredients, bool(record), reason)

    def load(self) -> Outcome:
        """Returns the result that `resume=` saved, and puts what the call printed in `printed`.

        The call's output files are not restored until `write` is called.
        """
        journal = self._folder.journal
        if (record := self._entry.record()) is None:
            message = f"A result has vanished from {journal.folder}. Run the script again."
            raise LullError(message, "storage")
        self.printed, self._changes, self._author = [*record.printed], record.changes, record.author
        if record.line is None:
            return Outcome("", {}, load_numbered(record.pickled or b"", self.call.code.objects))
        outcome = self._decode(record, journal.get(record.numbers))
        self.printed.append(("stdout", outcome.effects.stdout))
        is_written = record.changes is not None
        return outcome._replace(
            effects=NO_EFFECTS if is_written else self._for_replay(outcome.effects)
        )

    def write(self, effects: Effects, subject: str) -> None:
        """Writes the output files of a new or saved result, without appending any data twice."""
        files, workspace = self._saved.session.files.effects, self._workspace
        with self._folder.lock:
            if self._changes is not None:
                for file, change in self._changes.items():
                    self._ledger.redo(file, change, self.call)
                return
            try:
                is_written = effects.written and files.accepts(effects, workspace)
                files.apply(
                    effects, workspace, subject, self._plan(effects) if is_written else None
                )
            except Exception as error:
                # A refused result must not fail every later run. A full disk or an edited log is
                # not its fault.
                is_at_fault = getattr(error, "code", "") != "storage" and not self._refusal
                if self.is_saved and is_at_fault:
                    self._entry.discard()
                raise

    def receive(self, outcome: Outcome, line: dict[str, Any], is_valid: bool) -> None:
        """Saves a donor's valid result for `resume=`, with the files and random generators it used.

        Call this for failed calls too, since one may have cached a file's contents for later calls.
        """
        assert self._files
        call, entry, effects, files = self.call, self._entry, outcome.effects, self._files
        is_checked = files.workspace.rules.is_checked
        with self._folder.lock:
            entry.choose_key({ENTROPY, *call.code.generators} if is_checked else effects.drawn)
            self._author, self._changes, self.is_saved = self._author or entry.key, None, False
            self._inputs.note_snapshot(outcome.job, effects, files)
            if outcome.error is not None:
                self._saved.note_failure(call, outcome.error, is_valid and not effects.written)
            elif is_valid and files.is_exact and line.get("checked") != "pending":
                record = ResultRecord(
                    job=outcome.job,
                    line={name: line[name] for name in ("index", "value", "logs") if name in line},
                    numbers=self._folder.journal.intern("numbers:", call.code.numbers),
                    author=self._author,
                )
                self.is_saved = entry.save(record, bool(effects.drawn))

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Wraps a call in a local process, and undoes its file writes if it is cut short.

        A call that returns or raises an exception keeps its writes.
        """
        try:
            with self._folder.lock:
                self._ledger.begin(self._trace)
                if self._entry.find() != self._found_at:
                    self.is_saved = self._entry.record() is not None
                if not self.is_saved:
                    self._ledger.refuse_repetition(self._trace)
            yield
        except Exception as error:
            if not self._trace.is_cancelled():
                self._saved.note_failure(self.call, error, is_traceless=True)
            raise
        finally:
            with self._folder.lock:
                self._ledger.end(self._trace)

    def replay(self) -> Outcome:
        """Returns a call's saved result and restores its output files, in a `local=True` pool.

        It also puts what the call printed in `printed`.
        """
        self.write((outcome := self.load()).effects, f"{self.call.name}()")
        return outcome._replace(effects=NO_EFFECTS)

    def begin_in(self, process: str) -> None:
        with self._folder.lock:
            self._inputs.begin_in(process)

    def permit(self, use: tuple[str, str]) -> str:
        """Tells `resume=` that a local call is about to use a file, as in `("append", path)`.

        Returns the reason if `resume=` cannot allow that, or else "".
        """
        kind, name = use
        try:
            with self._folder.lock:
                if kind in ("write", "append"):
                    self._note_write(name, kind == "append")
                else:
                    self._inputs.note(kind, name)
        except LullError as error:
            self._refusal = str(error)
        return self._refusal

    def note_donated(self, job: str, effects: Effects, workspace: Workspace) -> None:
        """Records the files and random generators that a donor used for a `local=True` call.

        Call this before the call's output files are written.
        """
        drawn = RANDOM_SOURCES if workspace.rules.is_checked else effects.drawn
        self.drawn = {*self.drawn, *drawn}
        with self._folder.lock:
            self._inputs.note_donated(job, effects, workspace)
            for path, _, is_appended in writes_of(effects, workspace):
                self._note_write(path, is_appended)

    def save_local(self, value: Any, error: BaseException | None) -> bool:
        """Saves the outcome of a local call, and returns whether the call has succeeded."""
        # The call may have caught the error that reported the refusal.
        if self._refusal:
            raise LullError(self._refusal, "refused")
        rows = value if self._rows and error is None else ()
        if error is not None or any(type(row) is RowFailure for row in rows):
            changes = self._commit(None)
            self._saved.note_failure(self.call, error or Exception(), not changes)
            return False
        try:
            pickled = dump_numbered(value, self.call.code.objects)
        except Exception:
            pickled = None
            self._folder.history.note_unsaved(self.call.name, "return what cannot be pickled")
        self._commit(pickled)
        return True

    @property
    def _workspace(self) -> Workspace:
        return self._files.workspace if self._files else self._saved.workspace

    def _prepare_to_run(self, stale: ResultRecord | None, reason: str) -> str:
        """Raises if running a call that `resume=` cannot skip would repeat a change to a file.

        Otherwise it returns why no saved result is reused, or "". `stale` is an outdated one, if
        any.
        """
        call, entry, folder, changes = self.call, self._entry, self._folder, list[str]()
        if call.obstacle:
            reason = f"it uses {call.obstacle}"
        elif not (stale or reason):
            drawn = {CAPTURED}.union(*folder.drawn_sets)
            changes = folder.history.changes(call, *entry.setting, drawn)
            reason = as_clause(changes) if changes else ""
        if stale:
            if file := self._inputs.written_database(stale.reads):
                raise self._ledger.repetition_error(call.name, f"{call.name}()", file, reason)
            is_new_call = stale.author and entry.has_new_input(stale)
            self._author = os.urandom(16).hex() if is_new_call else stale.author
        elif folder.former:
            refuse_former_repetition(folder.former, entry, changes)
        self._ledger.refuse_repetition(self._trace, reason, COMMAND_LINE in changes)
        return reason

    def _decode(self, record: ResultRecord, numbers: list[int | None]) -> Outcome:
        known = {n: one for n, one in zip(numbers, self.call.code.objects) if n is not None}
        decoder = self._decoder.renumbered(known)
        return decoder.outcome(record.job, record.line or {}, self.call.name, self._rows)

    def _why_invalid(self, record: ResultRecord) -> str:
        """Returns why `resume=` cannot reuse a saved result, or "" if it can."""
        is_valid = record.line is None or record.numbers in self._folder.journal
        # With `local=True`, a saved result from a donor is decoded and checked here. Other pools do
        # so later, when they reuse the result.
        if is_valid and record.line and not self._files:
            outcome, files = self.load(), self._saved.session.files.effects
            is_valid = outcome.error is None and files.accepts(outcome.effects, self._workspace)
            self.printed = []
        return "" if is_valid else "a saved result is no longer valid"

    def _for_replay(self, effects: Effects) -> Effects:
        """Returns a saved call's record of file accesses, without entries that no longer hold.

        For example, a file that the call found missing may since have been written by another call,
        and a folder that it listed may have gained output files.
        """
        ledger, former, workspace = self._ledger, self._folder.former, self._workspace

        def is_written(path: str) -> bool:
            return ledger.has_changes(ledger.name_of(path)) or bool(former and former.wrote(path))

        missing = real_paths_of(effects.missing, workspace).items()
        listed = real_paths_of(effects.listed, workspace).items()
        searches = real_paths_of(effects.globbed, workspace).items()
        return effects._replace(
            # Conflicts are found against the snapshot, with which a local call was not compared.
            read=effects.read if self._files else (),
            missing=[path for path, real in missing if not is_written(real)],
            listed=[path for path, real in listed if not workspace.is_output(real)],
            globbed=[one for one, real in searches if not workspace.is_output(real)],
        )

    def _note_write(self, path: str, is_append: bool) -> None:
        self._ledger.note_write(self._trace, self._ledger.name_of(path), is_append)

    def _plan(self, effects: Effects) -> BeginAppend:
        """Logs which files a donor's result is about to replace, for the next run with `resume=`.

        Returns a function to call before each append to a file, which logs that append.
        """
        workspace, former = self._workspace, self._folder.former
        plan = functools.partial(self._ledger.plan, self._trace, self._entry.key, self._author)
        read = set(real_paths_of(effects.read, workspace).values())
        for path, data, is_appended in writes_of(effects, workspace):
            if not is_appended:
                self._ledger.log_replacement(plan(path), data, is_update=path in read)

        def begin_append(position: int, path: str, data: bytes) -> bytes:
            start = former.append_start(self._author, position, path) if former else None
            try:
                return self._ledger.log_append(plan(path, position), data, start)
            except LullError as refusal:
                self._refusal = str(refusal)
                raise

        return begin_append

    def _commit(self, pickled: bytes | None) -> list[FileChange]:
        """Saves a local call's changes to files, and its result unless `pickled` is None."""
        entry, history, name = self._entry, self._folder.history, self.call.name
        with self._folder.lock:
            entry.choose_key(self.drawn)
            if file := self._inputs.note_database_writes():
                history.note_database(name, file)
            changes = self._ledger.commit(self._trace, entry.key)
            updates = (one.file for one in changes if one.is_lasting and one.start is None)
            if not self._trace.contended.isdisjoint(updates):
                history.note_unsaved(name, "update one file at the same time")
                pickled = None
            if reader := self._inputs.unseen_reader:
                history.note_unsaved(
                    name,
                    f"use {reader}, whose input it cannot watch. Name those files in shared= or "
                    "--shared, or pass shared=[] if there are none",
                )
                pickled = None
            ids = {change.file: change.id for change in changes}
            record = ResultRecord(changes=ids, pickled=pickled, printed=self.printed)
            if pickled is None or not entry.save(record, bool(self.drawn)):
                entry.discard()
        return changes
