"""A write-ahead log for `local=True`, whose calls use the user's files directly.

A change is "ahead" if this run has not reached its call yet. A saved result may look past such
changes, whereas a call that runs would see or repeat them, and is refused.
"""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import os
import time
from typing import Callable, NamedTuple

from lull._base.errors import LullError, printable
from lull._base.interruptible import InterruptSafeCondition
from lull._base.paths import is_within, relative_path
from lull._files.output_writer import remove_partial_files
from lull._resume.file_copies import ABSENT, FileCopies, path_state, range_digest
from lull._resume.file_state import FOLDER_ENTRY
from lull._resume.file_uses import size_or_zero
from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal

_CHANGE_PREFIX = "change:"
# Donors cannot create a hidden folder, so a journal that has it was not planted among outputs.
_LOCAL_FOLDER = ".local"
_PREFIXES_OF_NO_CALL = ("command:", "finished:", "limited:")


def claim_for_mode(journal: Journal, is_local: bool) -> None:
    """Neither mode knows what the other has done to files, and only this one trusts its records."""
    if (mark := journal.folder / _LOCAL_FOLDER).exists() == is_local:
        return
    if not is_local or not all(key.startswith(_PREFIXES_OF_NO_CALL) for key in journal.keys("")):
        raise LullError(
            f"resume= cannot continue: {journal.folder.parent} is from a run "
            f"{'without' if is_local else 'with'} local=True. Use another folder.",
            "refused",
        )
    mark.mkdir(exist_ok=True)


class FileChange(NamedTuple):
    id: str
    file: str
    run: str
    command: str
    function: str
    context: str
    place: str
    is_lasting: bool
    """An append or an update in place, which must not happen twice."""
    before: str
    start: int | None
    """Set for an append. Up to `end`, the file may also have those of concurrent calls."""
    end: int = 0
    after: str | None = None
    """The state of the file, or the digest of that range. None until the call ends."""
    commit: str = ""
    """The key of the record whose arrival completes it, so that a call's changes count together."""


@dataclasses.dataclass(eq=False)
class CallTrace:
    call: CallIdentity
    context: str
    place: str
    """Tells it from the other calls of its context, whatever the seeds are."""
    is_cancelled: Callable[[], bool]
    reads: dict[str, str] = dataclasses.field(default_factory=dict)
    changes: dict[str, FileChange] = dataclasses.field(default_factory=dict)
    contended: set[str] = dataclasses.field(default_factory=set)
    """The files that another call wrote at the same time."""


class FileLedger:
    """Hold its `lock`. Files in the working folder have relative names, so that it can move."""

    def __init__(self, journal: Journal, command: str) -> None:
        self._journal, self._command, self._root = journal, command, os.path.realpath(".")
        self._copies = FileCopies(journal.folder / _LOCAL_FOLDER)
        self.lock, self.running = InterruptSafeCondition(), set[CallTrace]()
        self._by_file: dict[str, dict[str, FileChange]] = collections.defaultdict(dict)
        self._lasting: dict[tuple[str, str], dict[str, list[FileChange]]] = {}
        """By function and context, then by place. Some may have been forgotten."""
        self._half_done: list[FileChange] = []
        self._opened_at = time.time()
        self._reached: dict[str, CallIdentity] = {}
        self._log_sizes: dict[str, int] = collections.defaultdict(int)
        for fields in filter(None, (journal.get(key) for key in journal.keys(_CHANGE_PREFIX))):
            change = FileChange(*fields)
            self._index(change) if self._is_committed(change) else self._half_done.append(change)

    @property
    def has_lasting_changes(self) -> bool:
        return bool(self._lasting)

    def name_of(self, path: str) -> str:
        real = os.path.realpath(path)
        name = relative_path(real, self._root) if is_within(real, self._root) else real
        return name + "/" * path.endswith("/")

    def state_of(self, file: str) -> str:
        return path_state(self._path(file))

    def begin(self, trace: CallTrace) -> None:
        """A retry waits for the call that it repeats, which an error may have left running."""
        own = trace.context, trace.place
        self.lock.wait_for(lambda: all((one.context, one.place) != own for one in self.running))
        if trace.is_cancelled():
            raise LullError("The call was cancelled.", "job-ended")
        self.running.add(trace)

    def wait_for_cancelled(self) -> None:
        with self.lock:
            self.lock.wait_for(lambda: not any(trace.is_cancelled() for trace in self.running))

    def recover(self) -> None:
        """From a kill. Anyone may have written since, so it undoes only what is safe to."""
        for change in self._half_done:
            remove_partial_files(self._opened_at, os.path.dirname(self._path(change.file)))
        left = [change for change in self._half_done if not self._is_undone(change)]
        if unsafe := [change for change in left if not self._can_undo(change)]:
            # The earliest change of each file has its original state.
            firsts = {change.file: change for change in reversed(unsafe)}.values()
            raise self._refusal(". ".join(self._repair_advice(first) for first in firsts))
        for change in reversed(left):
            self._undo(change)
        while self._half_done:
            self._forget(self._half_done.pop())

    def could_read(self, file: str, state: str, context: str = "") -> bool:
        """Whether the file has that state, but for the changes that are ahead or of `context`."""
        due, earlier = [self.state_of(file)], collections.defaultdict(list)
        for change in self._by_file[file].values():
            if self._is_ahead(change) or change.context == context:
                earlier[change.after].append(change.before)
            if change.context == context:
                earlier[change.before].append(str(change.after))
        while due and state not in due:
            due += earlier.pop(due.pop(), ())
        return bool(due)

    def could_cache(self, file: str, state: str, context: str) -> bool:
        """Neither a log nor what its fellow calls write, in any order, is a call's hidden input."""
        return self._log_sizes[file] > 0 or self.could_read(file, state, context)

    def can_redo(self, file: str, id: str) -> bool:
        self._forget_lost_appends(file)
        if (change := self._by_file[file].get(id)) is None:
            return False
        if change.start is None:
            return self._copies.can_restore(self._path(file), str(change.after))
        return range_digest(self._path(file), change.start, change.end) == change.after

    def redo(self, file: str, id: str, call: CallIdentity) -> None:
        self._reached[id] = call
        if (change := self._by_file[file][id]).start is None:
            self._copies.restore(self._path(file), str(change.after))

    def refuse_repetition(self, trace: CallTrace, is_new_context: bool) -> None:
        """By a call that is about to run. Its context may be an edit of another."""
        name = trace.call.name
        suspects = [*self._lasting.get((name, trace.context), {}).get(trace.place, ())]
        for (function, context), places in self._lasting.items() if is_new_context else ():
            if function == name and context != trace.context:
                changes = (change for place in places.values() for change in place)
                suspects += filter(self._is_of_unfinished_run, changes)
        for change in suspects:
            if change.command == self._command or self._is_of_unfinished_run(change):
                self._refuse_if_in_effect(change, name)

    def note_read(self, trace: CallTrace, file: str) -> None:
        if file not in trace.reads and file not in trace.changes:
            state = self.state_of(file)
            changes = self._by_file[file].values()
            causes = [one for one in changes if one.after == state]
            causes = causes if all(self._is_ahead(one) for one in causes) else []
            for change in (*causes, *(one for one in changes if one.start is not None)):
                if change.is_lasting and self._is_of_unfinished_run(change):
                    self._refuse_if_in_effect(change, trace.call.name)
            trace.reads[file] = state

    def note_write(self, trace: CallTrace, file: str, is_append: bool) -> None:
        """Precedes it."""
        if file in trace.changes:
            return
        self._forget_lost_appends(file)
        for other in self.running:
            if file in other.changes:
                other.contended.add(file)
                trace.contended.add(file)
        start = size_or_zero(self._path(file)) if is_append and file not in trace.reads else None
        trace.changes[file] = change = FileChange(
            _CHANGE_PREFIX + os.urandom(16).hex(),
            file,
            self._journal.writer,
            self._command,
            trace.call.name,
            trace.context,
            trace.place,
            is_lasting=is_append or trace.reads.get(file, ABSENT) not in (ABSENT, FOLDER_ENTRY),
            before=ABSENT if start else self._copies.keep(self._path(file)),
            start=start,
        )
        if not self._journal.put(change.id, change) and change.is_lasting:
            raise LullError(f"resume= cannot note that {file} is about to change.", "storage")

    def commit(self, trace: CallTrace, key: str) -> list[FileChange]:
        """Returns the changes that have left a mark. They count once `key` is written."""
        done = []
        for file, change in trace.changes.items():
            path = self._path(file)
            if (change.is_lasting or change.before == ABSENT) and self._is_undone(change):
                self._forget(change)
                continue
            start, end = change.start, size_or_zero(path)
            after = self._copies.keep(path) if start is None else range_digest(path, start, end)
            done.append(change := change._replace(end=end, after=after, commit=key))
            self._journal.put(change.id, change)
            self._reached[change.id] = trace.call
            self._index(change)
        trace.changes.clear()
        return done

    def end(self, trace: CallTrace) -> None:
        """Undoes what was not committed. Its process must have stopped."""
        self.running.discard(trace)
        self.lock.notify_all()
        for file, change in reversed(trace.changes.items()):
            if file not in trace.contended:
                with contextlib.suppress(OSError):
                    self._undo(change)
            self._forget(change) if self._is_undone(change) else self._half_done.append(change)

    def _path(self, file: str) -> str:
        return os.path.join(self._root, file)

    def _index(self, change: FileChange) -> None:
        self._by_file[change.file][change.id] = change
        if change.start is not None:
            self._log_sizes[change.file] = max(self._log_sizes[change.file], change.end)
        if change.is_lasting:
            places = self._lasting.setdefault((change.function, change.context), {})
            places.setdefault(change.place, []).append(change)

    def _forget(self, change: FileChange) -> None:
        self._by_file[change.file].pop(change.id, None)
        self._journal.put(change.id, None)

    def _forget_lost_appends(self, file: str) -> None:
        """Before the file grows again, when the lines of other calls could pass for them."""
        if (size := size_or_zero(self._path(file))) < self._log_sizes[file]:
            self._log_sizes[file] = size
            for change in list(self._by_file[file].values()):
                if change.start is not None and size <= change.start:
                    self._forget(change)

    def _undo(self, change: FileChange) -> None:
        if change.start:
            path = self._path(change.file)
            os.truncate(path, min(change.start, size_or_zero(path)))
        else:
            self._copies.restore(self._path(change.file), change.before)

    def _is_committed(self, change: FileChange) -> bool:
        position = self._journal.position
        return change.commit in self._journal and position(change.commit) > position(change.id)

    def _is_undone(self, change: FileChange) -> bool:
        if change.start:
            return size_or_zero(self._path(change.file)) <= change.start
        return self.state_of(change.file) == change.before

    def _is_ahead(self, change: FileChange) -> bool:
        # Rewinding a call uses up its `undo`.
        return not (change.id in self._reached and self._reached[change.id].undo)

    def _is_of_unfinished_run(self, change: FileChange) -> bool:
        finished, journal = f"finished:{change.command}", self._journal
        return finished not in journal or journal.position(finished)[0] < change.run

    def _refuse_if_in_effect(self, change: FileChange, name: str) -> None:
        self._forget_lost_appends(file := change.file)
        if not self._is_ahead(change) or change.id not in self._by_file[file]:
            return
        # Content that no call has written is new input.
        written = (other.after for other in self._by_file[file].values())
        is_ours = change.start is not None or self.state_of(file) in written
        if is_ours and not self._is_undone(change):
            reason = f"a call of {name}() has to run, but {change.function}() has changed {file}"
            raise self._refusal(f"{reason} already. Undo that change")

    def _can_undo(self, change: FileChange) -> bool:
        is_safe = not change.is_lasting or change.after == self.state_of(change.file)
        return is_safe and change.command == self._command

    def _repair_advice(self, change: FileChange) -> str:
        remedy = f"Restore it from {self._copies.folder / change.before}"
        if change.before == ABSENT:
            remedy = f"Cut it to {change.start} bytes" if change.start else "Delete it"
        return f"{change.function}() was stopped while it changed {change.file}. {remedy}"

    def _refusal(self, advice: str) -> LullError:
        otherwise = f"Or else restore your files and delete {self._journal.folder}."
        return LullError(printable(f"resume= cannot continue: {advice}. {otherwise}"), "refused")
