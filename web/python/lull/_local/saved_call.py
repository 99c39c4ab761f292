"""`resume=` for one call, on whichever side it runs. Nothing here asks the gateway."""

from __future__ import annotations

import contextlib
import functools
import os
import sys
from collections.abc import Collection, Iterable, Iterator
from typing import Any, Callable, NamedTuple

from lull._base.digests import digest_of
from lull._base.errors import LullError
from lull._files.workspace import Workspace
from lull._local.messages import Printed
from lull._local.pickles import dump_local, load_local
from lull._local.worker_files import FileUse
from lull._protocol.call_context import RANDOM_SOURCES
from lull._protocol.effects import Effects
from lull._protocol.row_failure import RowFailure
from lull._receiving.receiver import Expected
from lull._receiving.result_decoder import Outcome
from lull._resume.file_ledger import CallTrace, FileChange
from lull._resume.file_uses import real_paths_of, writes_of
from lull._resume.records import call_key
from lull._resume.saved_results import SavedResults
from lull._shipping.local_packages import local_version


class _SavedOutcome(NamedTuple):
    """A donor's bytes are only ever in `donated`, which is decoded like an arrival."""

    pickled: bytes | None
    donated: tuple[str, dict[str, Any], str] | None
    """The job, its line, and the key of the numbers that it has for our objects."""
    printed: list[Printed]
    reads: dict[str, str]
    read_log: tuple[str, int]
    changes: dict[str, str]
    folder: str | None
    """The working folder, if the value names it."""


@functools.cache
def _local_versions(libraries: tuple[str, ...]) -> str:
    versions = filter(None, (local_version(one) for one in libraries))
    return digest_of(sys.version_info[:2], sorted(versions))


class SavedCall:
    def __init__(
        self, saved: SavedResults, expected: Expected, is_cancelled: Callable[[], bool]
    ) -> None:
        assert expected.identity
        self._saved, self._expected, self._journal = saved, expected, saved.journal
        self._ledger, self._logs = saved.local_files()
        self._call = call = expected.identity
        versions, folder = _local_versions(call.code.libraries), self._ledger.name_of(".")
        self._setting = {
            "Python or a package": versions,
            "the working folder": folder,
            "an option": saved.options_digest,
        }
        context = f"local:{digest_of(call.code.digest, *self._setting.values())}"
        place = digest_of(call.arguments, call.occurrences[""])
        self._trace = CallTrace(call, context, place, is_cancelled)
        self._reader, self._refusal = "", ""
        self.printed: list[Printed] = []
        self.drawn: Collection[str] = ()
        self.is_saved = False

    def look_up(self) -> None:
        """Raises if the call can be neither replayed nor run."""
        with self._ledger.lock:
            self._ledger.recover()
            self._found = self._records()
            record, context = self._record(), self._trace.context
            if change := record and self._change_since(record):
                self._saved.history.explain(self._call.name, [change])
            self.is_saved = bool(record and not change)
            if not self.is_saved:
                self._ledger.refuse_repetition(self._trace, context not in self._journal)
            ingredients = {**self._call.code.ingredients, **self._setting}
            self._saved.history.begin_local_stage(
                self._call, context, ingredients, bool(record), self._saved.drawn_sources()
            )

    @contextlib.contextmanager
    def running(self) -> Iterator[None]:
        """Undoes the call's writes, unless it gets as far as returning or raising."""
        try:
            with self._ledger.lock:
                self._ledger.begin(self._trace)
                if self._records() != self._found:
                    self.is_saved = self._record() is not None
                if not self.is_saved:
                    self._ledger.refuse_repetition(self._trace, False)
            yield
        except Exception as error:
            if not self._trace.is_cancelled():
                self._saved.note_failure(self._call, error, is_traceless=True)
            raise
        finally:
            with self._ledger.lock:
                self._ledger.end(self._trace)

    def replay(self) -> Outcome:
        """Restores its files and `printed`."""
        if (record := self._record()) is None:
            raise LullError(f"A result has vanished from {self._journal.folder}.", "storage")
        with self._ledger.lock:
            for file, change in record.changes.items():
                self._ledger.redo(file, change, self._call)
        self.printed, objects, expected = record.printed, self._call.code.objects, self._expected
        if record.donated is None:
            return Outcome("", {}, load_local(record.pickled or b"", dict(enumerate(objects))))
        job, line, numbers = record.donated
        known = {n: one for n, one in zip(self._journal.get(numbers), objects) if n is not None}
        decoder = expected.decoder.renumbered(known)
        return decoder.outcome(job, line, expected.name, expected.chunk_size)

    def begin_in(self, process: str) -> None:
        self._reader = process

    def permit(self, use: FileUse) -> str:
        """Returns why not, if it is refused."""
        try:
            self._note_unseen(use.path) if use.kind == "unseen" else self._note(*use)
        except LullError as error:
            self._refusal = str(error)
        return self._refusal

    def save_local(self, value: Any, error: BaseException | None) -> bool:
        """Returns whether the call has succeeded."""
        # The call may have caught it.
        if self._refusal:
            raise LullError(self._refusal, "refused")
        rows = value if self._expected.chunk_size and error is None else ()
        if error is not None or any(type(row) is RowFailure for row in rows):
            changes = self._save(None, None)
            self._saved.note_failure(self._call, error or Exception(), not changes)
            return False
        pickled = None
        # The process has numbered our objects in a way that depends on earlier calls.
        with contextlib.suppress(Exception):
            pickled = dump_local(value, {id(o): n for n, o in enumerate(self._call.code.objects)})
        if pickled is None:
            self._saved.history.note_unsaved(self._call.name, "return what cannot be pickled")
        self._save(pickled, None)
        return True

    def note_donated(self, job: str, effects: Effects, workspace: Workspace) -> None:
        """Precedes writing its files."""
        self._reader = digest_of(self._journal.writer, job)
        self.drawn = RANDOM_SOURCES if workspace.rules.is_checked else effects.drawn
        # We do not see every call of a donor, so it may have cached any shared file.
        self._assume_read(workspace.versions)
        for paths, suffix in ((effects.read, ""), (effects.missing, ""), (effects.listed, "/")):
            for path in real_paths_of(paths, workspace).values():
                # A donor must not have us read other files.
                if path in workspace.versions or not os.path.isfile(path):
                    self._note("read", path + suffix)
        for path, _, is_appended in writes_of(effects, workspace):
            self._note("append" if is_appended else "write", path)

    def save_donated(self, job: str, line: dict[str, Any]) -> None:
        kept = {name: line[name] for name in ("index", "value", "logs") if name in line}
        self._save(None, (job, kept, self._journal.intern("numbers:", self._call.code.numbers)))

    def _note_unseen(self, reader: str) -> None:
        self._saved.history.note_unseen(self._call.name, reader)
        workspace = self._saved.workspace
        self._assume_read(path for path in workspace.versions if not workspace.is_output(path))

    def _assume_read(self, paths: Iterable[str]) -> None:
        with self._ledger.lock:
            self._logs.assume(self._reader, paths, self._call)

    def _note(self, kind: str, path: str) -> None:
        ledger, trace = self._ledger, self._trace
        with ledger.lock:
            file = ledger.name_of(path)
            if kind != "read":
                return ledger.note_write(trace, file, kind == "append")
            ledger.note_read(trace, file)
            if file in trace.reads and not file.endswith("/"):
                self._logs.extend(self._reader, [(file, trace.reads[file])], self._call)

    def _save(self, pickled: bytes | None, donated: Any) -> list[FileChange]:
        """With neither, only its changes are saved."""
        trace, folder = self._trace, os.getcwd()
        key = call_key(self._call, trace.context, self._saved.note_drawn(self.drawn))
        with self._ledger.lock:
            changes, length = self._ledger.commit(trace, key), self._logs.length(self._reader)
        if any(
            one.is_lasting and one.start is None and one.file in trace.contended for one in changes
        ):
            self._saved.history.note_unsaved(self._call.name, "update one file at the same time")
            pickled = donated = None
        with contextlib.suppress(RecursionError):
            record = _SavedOutcome(
                pickled,
                donated,
                self.printed,
                trace.reads,
                (self._reader, length),
                {change.file: change.id for change in changes},
                folder if os.fsencode(folder) in (pickled or ascii(donated).encode()) else None,
            )
            self._journal.put(key, record if pickled or donated else None)
        return changes

    def _records(self) -> list[tuple[tuple[str, int], str]]:
        """Their positions and keys. Only a result shows which seeds belong in its key."""
        keys = {call_key(self._call, self._trace.context, one) for one in self._saved.drawn_sets()}
        return sorted((self._journal.position(key), key) for key in keys if key in self._journal)

    def _record(self) -> _SavedOutcome | None:
        fields = self._journal.get(records[-1][1]) if (records := self._records()) else None
        return _SavedOutcome(*fields) if fields else None

    def _change_since(self, record: _SavedOutcome) -> str:
        if record.folder not in (None, os.getcwd()):
            return "the working folder, which its result names,"
        ledger = self._ledger
        files = [file for file, state in record.reads.items() if not ledger.could_read(file, state)]
        files += [file for file, id in record.changes.items() if not ledger.can_redo(file, id)]
        file = files[0] if files else self._logs.changed_file(*record.read_log, self._trace)
        return file and f"the file {file}"
