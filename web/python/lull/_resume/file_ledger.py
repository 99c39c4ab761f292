"""Keeps a write-ahead log of the changes that calls make to the user's files, for `resume=`.

Suppose that a script's first map reads a file, and its second map overwrites it. When the script is
resumed, the log shows that the change came later, so the first map's results are still reused. A
change by another script does invalidate them.

In this module, a change is "ahead" if an earlier run made it, in a call that this run has not
reached yet. It is "lasting" if it is an append or an update in place, which must not happen twice.
A call raises an error if it would read or repeat a change that is both.
"""

from __future__ import annotations

import collections
import contextlib
import functools
import os
import posixpath
import time
from collections.abc import Iterator

from lull._base.digests import content_digest, digest_of
from lull._base.errors import LullError, printable
from lull._base.interruptible import InterruptSafeCondition
from lull._base.paths import is_within, relative_path
from lull._files.output_writer import remove_partial_files
from lull._resume.file_changes import CallTrace, FileChange
from lull._resume.file_copies import (
    ABSENT,
    FileCopies,
    path_state,
    prefix_states,
    read_range,
    size_or_zero,
)
from lull._resume.file_state import FOLDER_ENTRY
from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal
from lull._resume.records import CONTEXT_KEY

_CHANGE_PREFIX = "change:"


class FileLedger:
    """Logs the files that calls write, so that `resume=` can undo and redo those writes.

    It refuses to repeat an append or an update in place. Callers hold its `lock`. Files are named
    relative to the working folder, so that the project can move.
    """

    def __init__(self, journal: Journal, command: str) -> None:
        self._journal, self._command, self._root = journal, command, os.path.realpath(".")
        self._copies = FileCopies(journal.copies_folder)
        self.lock, self.running = InterruptSafeCondition(), set[CallTrace]()
        self._by_file: dict[str, dict[str, FileChange]] = collections.defaultdict(dict)
        # The outer key is a function's name with a digest of its code, variables and options, and
        # the inner key identifies the call. Unlike `_by_file`, this keeps changes after `_forget`.
        self._lasting: dict[tuple[str, str], dict[str, list[FileChange]]] = {}
        """The appends and in-place updates that each call has made, and must not make again."""
        contexts = filter(CONTEXT_KEY.fullmatch, journal.keys(""))
        self._last_runs = {context: journal.position(context)[0] for context in contexts}
        # Each is a digest of code and options. This saves searching again for appends that the
        # function made before the user edited it.
        self._cleared_contexts: set[str] = set()
        """The versions of the user's code for which `resume=` found no risk of appending twice."""
        self._uncommitted: list[FileChange] = []
        self._edited_after_append: set[str] = set()
        self._remove_partial_files = functools.cache(
            functools.partial(remove_partial_files, time.time())
        )
        self._reached: dict[str, CallIdentity] = {}
        self._appended_sizes: dict[str, int] = collections.defaultdict(int)
        for fields in filter(None, (journal.get(key) for key in journal.keys(_CHANGE_PREFIX))):
            change = FileChange(*fields)
            self._index(change) if self._is_committed(change) else self._uncommitted.append(change)

    def name_of(self, path: str) -> str:
        """Returns the name under which a file is logged, after resolving symbolic links.

        That is its path, which is relative if the file is in the working folder.
        """
        return self.unresolved_name_of(os.path.realpath(path)) + "/" * path.endswith("/")

    def unresolved_name_of(self, path: str) -> str:
        """Makes an absolute path relative if it is in the working folder, and resolves no link."""
        return relative_path(path, self._root) if is_within(path, self._root) else path

    def path_of(self, file: str) -> str:
        return os.path.join(self._root, file)

    def state_of(self, file: str) -> str:
        return path_state(self.path_of(file))

    def begin(self, trace: CallTrace) -> None:
        """Registers a local call as running.

        A retry first waits for the call that it repeats, which an error may have left running.
        """
        own = trace.context, trace.place
        self.lock.wait_for(lambda: all((one.context, one.place) != own for one in self.running))
        if trace.is_cancelled():
            raise LullError("The call was cancelled.", "job-ended")
        self.running.add(trace)

    def wait_for_cancelled(self) -> None:
        with self.lock:
            self.lock.wait_for(lambda: not any(trace.is_cancelled() for trace in self.running))

    def recover(self) -> None:
        """Rolls back the file writes of calls that were killed before they finished.

        It raises if that is unsafe, since another program may have written to the files meanwhile.
        """
        for change in self._uncommitted:
            self._remove_partial_files(os.path.dirname(self.path_of(change.file)))
        left = [change for change in self._uncommitted if not self._is_undone(change)]
        if unsafe := [change for change in left if not self._can_undo(change)]:
            # The earliest change of each file has its original state.
            firsts = {change.file: change for change in reversed(unsafe)}.values()
            raise self._refusal(". ".join(self._repair_advice(first) for first in firsts))
        for change in reversed(left):
            self._undo(change)
        while self._uncommitted:
            self._forget(self._uncommitted.pop())

    def has_changes(self, file: str) -> bool:
        return bool(self._by_file.get(file))

    def note_stage(self, trace: CallTrace) -> None:
        """Logs that the script has reached this call's function, with its present code and options.

        `resume=` then knows that files which this run writes later are not new inputs of the call.
        """
        if (key := _begun_key(self._journal.writer, trace.context)) not in self._journal:
            self._journal.put(key, True)

    def is_appended_to(self, file: str, trace: CallTrace) -> bool:
        """Whether the script's own calls appended to a file, so its growth is not a changed input.

        It counts calls with the same code and options as `trace`. It also counts calls that an
        earlier run made after reaching that function, and that this run has yet to make.
        """
        changes = self._ignorable_changes(file, trace, includes_own=True)
        return any(change.start is not None for change in changes)

    def is_output(self, file: str, trace: CallTrace) -> bool:
        """Whether the script's own calls wrote a file, so changing it need not invalidate results.

        It counts calls with the same code and options as `trace`, in any run. It also counts calls
        that an earlier run made after reaching that function, and that this run has yet to make.
        """
        return any(self._ignorable_changes(file, trace, includes_own=True))

    def has_lasting_change(self, trace: CallTrace) -> bool:
        return any(one.id in self._by_file[one.file] for one in self._lasting_changes_of(trace))

    def could_read(self, file: str, state: str, trace: CallTrace, includes_own: bool) -> bool:
        """Whether the call `trace` could find a file with the digest `state` if the script reran.

        That is so if the file has that digest now, or had it before writes by calls that this run
        has yet to reach. For example, the last run's second map may have overwritten a file that
        its first map read. With `includes_own`, all writes by calls with the same code and options
        as `trace` are disregarded too.
        """
        if (present := self.state_of(file)) == state:
            return True
        if file.endswith("/"):
            return self.listing_without_outputs(file, trace, includes_own) == state
        changes = list(self._ignorable_changes(file, trace, includes_own))
        due, earlier = [present], collections.defaultdict(list)
        due += prefix_states(self.path_of(file), {one.start for one in changes if one.start})
        for change in changes:
            if change.start is None:
                earlier[change.after].append(change.before)
            elif change.start == 0:
                due.append(change.before)
            if includes_own and change.context in trace.contexts:
                earlier[change.before].append(str(change.after))
        while due and state not in due:
            due += earlier.pop(due.pop(), ())
        return bool(due)

    def listing_without_outputs(self, folder: str, trace: CallTrace, includes_own: bool) -> str:
        """Digests the names in a folder, so that `resume=` notices added or removed input files.

        It leaves out the files that the script's later calls created in an earlier run. With
        `includes_own`, it also leaves out those from calls with the same code and options.
        """

        def is_input(name: str) -> bool:
            changes = self._ignorable_changes(
                posixpath.normpath(folder + name), trace, includes_own
            )
            return all(change.before != ABSENT or change.start for change in changes)

        with contextlib.suppress(OSError):
            return digest_of(sorted(filter(is_input, os.listdir(self.path_of(folder)))))
        return ABSENT

    def can_redo(self, file: str, id: str) -> bool:
        """Whether `redo` can restore the outcome of a logged write without running its call again.

        Appended bytes must still be in the file. For any other write, the file or a backup must
        have the content that was written.
        """
        self._forget_lost_appends(file)
        if (change := self._by_file[file].get(id)) is None:
            return False
        if change.start is None:
            return self._copies.can_restore(self.path_of(file), str(change.after))
        return digest_of(read_range(self.path_of(file), change.start, change.end)) == change.after

    def redo(self, file: str, id: str, call: CallIdentity) -> None:
        """Restores the content that a call wrote to a file, when its saved result is reused.

        An append is not repeated.
        """
        self._reached[id] = call
        if (change := self._by_file[file][id]).start is None:
            self._copies.restore(self.path_of(file), str(change.after))

    def refuse_repetition(
        self, trace: CallTrace, reason: str = "", is_redrawn: bool = False
    ) -> None:
        """Raises if running a call would repeat its earlier append to a file or update in place.

        `reason` tells the user why the call has to run. `is_redrawn` means that it must draw new
        random numbers, because it is unseeded and the command line has changed.
        """
        for change in (*self._lasting_changes_of(trace), *self._changes_under_other_keys(trace)):
            if self._would_repeat(trace, change, is_redrawn):
                self._refuse_if_in_effect(change, trace.call.name, reason)
        self._cleared_contexts.add(trace.context)

    def repetition_error(self, name: str, author: str, file: str, reason: str) -> LullError:
        """Returns the error for a call that must run again but would change `file` a second time.

        `name` is the call's function, and `author` says who made the first change.
        """
        because = f", because {reason}" if reason else ""
        return LullError(
            printable(
                f"resume= cannot continue{because}: a call of {name}() has to run, but {author} "
                f"has changed {file} already. Undo what makes it run. Or else restore your files, "
                f"such as the already changed {file}, and delete {self._journal.folder}."
            ),
            "refused",
        )

    def note_read(self, trace: CallTrace, file: str) -> None:
        """Records the digest of a file that a call reads, so that `resume=` notices changes to it.

        It raises if the call would see data too early, for example lines that the script's later
        calls appended before the last run was interrupted.
        """
        if file not in trace.reads and file not in trace.changes:
            state = self.state_of(file)
            changes = self._by_file[file].values()
            causes = [one for one in changes if one.after == state]
            causes = causes if all(self._is_ahead(one) for one in causes) else []
            for change in (*causes, *(one for one in changes if one.start is not None)):
                if change.is_lasting and self._is_of_unfinished_run(change):
                    self._refuse_if_in_effect(change, trace.call.name, "")
            trace.reads[file] = state

    def note_write(self, trace: CallTrace, file: str, is_append: bool) -> None:
        """Prepares to undo a write that a local call is about to make, in case the call fails.

        It backs up the file, or notes its size for a plain append, and logs that in the `resume=`
        folder. The record also lets a later run refuse to repeat an append or an update in place.
        """
        if file in trace.changes:
            return
        self._forget_lost_appends(file)
        for other in self.running:
            if file in other.changes:
                other.contended.add(file)
                trace.contended.add(file)
        start = size_or_zero(self.path_of(file)) if is_append and file not in trace.reads else None
        trace.changes[file] = change = self._new_change(trace, os.urandom(16).hex(), file)._replace(
            is_lasting=is_append or trace.reads.get(file, ABSENT) not in (ABSENT, FOLDER_ENTRY),
            before=ABSENT if start else self._copies.keep(self.path_of(file)),
            start=start,
        )
        if not self._journal.put(change.id, change) and change.is_lasting:
            raise LullError(f"resume= cannot note that {file} is about to change.", "storage")

    def plan(
        self, trace: CallTrace, key: str, author: str, path: str, position: int | None = None
    ) -> FileChange:
        """Creates the log record for a file that Lull is about to write on behalf of a donor.

        The record's id is the same each time that the donor's result is reused, so that a repeated
        write is recognised.
        """
        self._forget_lost_appends(file := self.name_of(path))
        change = self._new_change(trace, digest_of(author, file, position), file)
        self._reached[change.id] = trace.call
        return change._replace(commit=key, is_planned=True)

    def log_replacement(self, change: FileChange, data: bytes | None, is_update: bool) -> None:
        """Logs that Lull is about to replace a file with `data`, which a donor has written.

        If `data` is None, a folder is about to be created instead.
        """
        self._remove_partial_files(os.path.dirname(self.path_of(change.file)))
        after = FOLDER_ENTRY if data is None else content_digest(data)
        known = self._by_file[change.file].get(change.id)
        if known and known.after == after:
            return
        if (before := self.state_of(change.file)) != FOLDER_ENTRY:
            self._log(change._replace(is_lasting=is_update, before=before, after=after))

    def log_append(self, change: FileChange, data: bytes, former_start: int | None) -> bytes:
        """Logs that Lull is about to append a donor's `data` to a file.

        Returns the bytes still to be written, since an earlier run may have appended some or all.
        """
        path, known = self.path_of(change.file), self._by_file[change.file].get(change.id)
        start = known.start if known else None if change.id in self._journal else former_start
        present = b"" if start is None else read_range(path, start, start + len(data))
        if known and known.after == digest_of(data) and len(present) == len(data):
            self._edited_after_append |= set() if present == data else {change.file}
        if change.file in self._edited_after_append:
            raise self._refusal(
                f"{change.file} was edited after {change.function}() had appended to it, so Lull "
                "cannot tell which lines it lacks. Undo that, or move the file away"
            )
        if not (present and start is not None and data.startswith(present)):
            start, present = size_or_zero(path), b""
        if not (known and present == data):
            before = ABSENT if start or present else self.state_of(change.file)
            change = change._replace(is_lasting=True, before=before, after=digest_of(data))
            self._log(change._replace(start=start, end=start + len(data)))
        return data[len(present) :]

    def commit(self, trace: CallTrace, key: str) -> list[FileChange]:
        """Logs the files that a finished local call has written, and returns the log records.

        The next run rolls these writes back, unless the call's result is then saved under `key`.
        """
        done = []
        for file, change in trace.changes.items():
            path = self.path_of(file)
            # An append, update or new file that left no difference needs no record.
            if (change.is_lasting or change.before == ABSENT) and self._is_undone(change):
                self._forget(change)
                continue
            start, end = change.start, size_or_zero(path)
            after = (
                self._copies.keep(path)
                if start is None
                else digest_of(read_range(path, start, end))
            )
            done.append(change := change._replace(end=end, after=after, commit=key))
            self._reached[change.id] = trace.call
            self._log(change)
        trace.changes.clear()
        return done

    def end(self, trace: CallTrace) -> None:
        """Marks a local call as ended, and undoes its file writes unless it has succeeded.

        The call's process must have stopped running it.
        """
        self.running.discard(trace)
        self.lock.notify_all()
        # `commit` has emptied this dictionary if the call's writes are to be kept.
        for file, change in reversed(trace.changes.items()):
            if file not in trace.contended:
                with contextlib.suppress(OSError):
                    self._undo(change)
            self._forget(change) if self._is_undone(change) else self._uncommitted.append(change)

    def _new_change(self, trace: CallTrace, id: str, file: str) -> FileChange:
        call, run = trace.call, (self._journal.writer, self._command)
        origin = *run, call.name, trace.context, trace.place
        change = FileChange(_CHANGE_PREFIX + id, file, *origin, False, ABSENT, None)
        return change._replace(turn=call.turn, code=call.code.digest)

    def _log(self, change: FileChange) -> None:
        self._journal.put(change.id, change)
        self._index(change)

    def _ignorable_changes(
        self, file: str, trace: CallTrace, includes_own: bool
    ) -> Iterator[FileChange]:
        """Yields the logged writes to a file that do not invalidate the saved result of `trace`.

        They come from calls that this run has yet to make or retry, and were made after their run
        had reached the function of `trace`. For example, the last run's second map may have
        overwritten a file that its first map read.

        `includes_own` adds the writes of calls that this run has already made or reused, if they
        have the same code and options as `trace`.
        """
        for change in self._by_file.get(file, {}).values():
            if change.context in trace.contexts:
                if includes_own or self._is_ahead(change):
                    yield change
            elif self._is_ahead(change) and self._follows(change, trace):
                yield change

    def _follows(self, change: FileChange, trace: CallTrace) -> bool:
        """Whether the write `change` came after its run had started on calls like `trace`.

        Those are calls with the same code, variables and options. Any other write may be a new
        input for them, such as another script's output.
        """
        journal, keys = self._journal, [_begun_key(change.run, one) for one in trace.contexts]
        # Lull 0.5.0 did not record the order, so all of its changes are taken to be later.
        return change.turn is None or any(
            key in journal and journal.position(key) < journal.position(change.id)
            for key in keys
            if change.id in journal
        )

    def _lasting_changes_of(self, trace: CallTrace) -> list[FileChange]:
        places = (self._lasting.get((trace.call.name, one), {}) for one in trace.contexts)
        return [change for one in places for change in one.get(trace.place, ())]

    def _changes_under_other_keys(self, trace: CallTrace) -> Iterator[FileChange]:
        """Yields the appends and updates that this call may have made before an edit or an upgrade.

        Editing the code or upgrading Lull changes a call's key, but it still must not append twice.
        """
        call, is_cleared = trace.call, trace.context in self._cleared_contexts
        if is_cleared and not call.was_ambiguous:
            return
        # If a run has used this version of the code, its writes under other versions belong to
        # other calls. So only later runs matter.
        last_run = self._last_runs.get(trace.context, "")
        for (function, context), places in self._lasting.items():
            changes = (one for place in places.values() for one in place)
            if function != call.name:
                continue
            if context in trace.contexts:
                yield from (one for one in changes if call.was_ambiguous and one.turn is None)
            elif not is_cleared:
                yield from (
                    k for k in changes if k.run > last_run and self._is_of_unfinished_run(k)
                )

    def _would_repeat(self, trace: CallTrace, change: FileChange, is_redrawn: bool) -> bool:
        is_same_command = change.command == self._command
        if trace.is_local or not change.is_planned:
            return is_same_command or self._is_of_unfinished_run(change)
        is_same_call = change.context in trace.contexts
        if change.start is None and is_same_call:
            return True
        # `log_append` recognises the same text. And a script that handles an error may go on with
        # other values, and log those calls too.
        is_own_run = change.run == self._journal.writer
        if change.start is not None and (change.commit in trace.keys or is_own_run):
            return False
        # Otherwise the call may be the next round or replicate of a script that tracks its
        # progress.
        is_edit = is_redrawn if is_same_call else change.code == trace.call.code.digest
        is_restart = change.turn == trace.call.turn and (is_same_command or is_edit)
        return is_restart and self._is_of_unfinished_run(change)

    def _index(self, change: FileChange) -> None:
        self._by_file[change.file][change.id] = change
        if change.start is not None:
            self._appended_sizes[change.file] = max(self._appended_sizes[change.file], change.end)
        if change.is_lasting:
            places = self._lasting.setdefault((change.function, change.context), {})
            places.setdefault(change.place, []).append(change)

    def _forget(self, change: FileChange) -> None:
        self._by_file[change.file].pop(change.id, None)
        self._journal.put(change.id, None)

    def _forget_lost_appends(self, file: str) -> None:
        """Removes from the log the appends that are gone because the file was truncated or deleted.

        This must run before the file grows again, or new lines could be mistaken for those appends.
        """
        if (size := size_or_zero(self.path_of(file))) < self._appended_sizes[file]:
            self._appended_sizes[file] = size
            for change in list(self._by_file[file].values()):
                if change.start is not None and size <= change.start:
                    self._forget(change)

    def _undo(self, change: FileChange) -> None:
        if change.start:
            path = self.path_of(change.file)
            os.truncate(path, min(change.start, size_or_zero(path)))
        else:
            self._copies.restore(self.path_of(change.file), change.before)

    def _is_committed(self, change: FileChange) -> bool:
        journal, position = self._journal, self._journal.position
        is_followed = change.commit in journal and position(change.commit) > position(change.id)
        return change.is_planned or is_followed

    def _is_undone(self, change: FileChange) -> bool:
        if change.start:
            return size_or_zero(self.path_of(change.file)) <= change.start
        return self.state_of(change.file) == change.before

    def _is_ahead(self, change: FileChange) -> bool:
        """Whether a logged write belongs to a call that this run has yet to make, or to retry."""
        # A call's `undo` list is emptied when the call is reset for a retry.
        return not (change.id in self._reached and self._reached[change.id].undo)

    def _is_of_unfinished_run(self, change: FileChange) -> bool:
        finished, journal = f"finished:{change.command}", self._journal
        return finished not in journal or journal.position(finished)[0] < change.run

    def _refuse_if_in_effect(self, change: FileChange, name: str, reason: str) -> None:
        """Raises if a file still holds the write `change`, from a call this run has yet to make.

        A call of the function `name` would otherwise repeat that write, or read data that an
        uninterrupted run would not have written yet. `reason` tells the user why it has to run.
        """
        self._forget_lost_appends(file := change.file)
        if not self._is_ahead(change) or change.id not in self._by_file[file]:
            return
        # Content that no call has written is new input.
        written = (other.after for other in self._by_file[file].values())
        is_ours = change.start is not None or self.state_of(file) in written
        if is_ours and (change.before == change.after or not self._is_undone(change)):
            raise self.repetition_error(name, f"{change.function}()", file, reason)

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


def _begun_key(run: str, context: str) -> str:
    return f"begun:{run}:{context}"
