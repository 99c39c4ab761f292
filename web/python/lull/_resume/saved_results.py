"""Saves results as donors sent them, so that a replay is decoded and checked like an arrival."""

from __future__ import annotations

import collections
import contextlib
import functools
import heapq
import os
import threading
from typing import Any, NamedTuple

from lull._base.digests import digest_of
from lull._base.errors import LullError, notify
from lull._files.file_effects import FileEffects
from lull._files.output_journal import OutputJournal
from lull._files.workspace import Workspace
from lull._protocol.effects import Effects
from lull._protocol.use_chain import link_digest
from lull._resume.file_state import FileState, FileUses, OutputChanges
from lull._resume.journal import Journal


class ResultKey(NamedTuple):
    context: str
    """A digest of the code, globals, packages, options and `files`."""
    call: str
    """One of the arguments, and of the number of equal calls before it."""
    files: FileState

    @property
    def text(self) -> str:
        return self.context + self.call


class _ResumeFolder:
    """Shared by the pools and maps of a process, whose equal calls must stay distinct too."""

    def __init__(self, path: str) -> None:
        self.journal = Journal(path)
        self.uses = FileUses(self.journal)
        self.appends = OutputJournal(self.journal.folder / "appends")
        self.lock = threading.Lock()
        self.occurrences: collections.Counter[str] = collections.Counter()
        self.rewound: dict[str, list[int]] = {}
        """Heaps of the occurrences that are free again."""
        self.has_resumed = False


_resume_folders: dict[tuple[int, str], _ResumeFolder] = {}
_opening_folder = threading.Lock()


def take_resume_option(options: dict[str, Any]) -> SavedResults | None:
    if (folder := options.pop("resume", None)) is None:
        return None
    if not isinstance(folder, (str, os.PathLike)) or not folder:
        raise LullError('resume= takes the path of a folder, such as resume="progress".')
    # A forked child must not append to its parent's file.
    key = os.getpid(), os.path.realpath(folder)
    with _opening_folder:
        if key not in _resume_folders or not _resume_folders[key].journal.exists():
            _resume_folders[key] = _ResumeFolder(key[1])
        return SavedResults(_resume_folders[key])


class SavedResults:
    """Those of one pool or map."""

    def __init__(self, folder: _ResumeFolder) -> None:
        self._folder, self.journal = folder, folder.journal
        self._numbered: list[tuple[str, int]] = []
        self._files: FileState | None = None
        self._changes: dict[tuple[str, str, str], OutputChanges | None] = {}
        self._with_new_input: set[str] = set()
        """The keys of saved calls that must run again because the user has changed a file."""

    def identify(self, *parts: Any) -> str:
        """Numbers equal calls, because each may draw its own random numbers."""
        call, folder = digest_of(*parts), self._folder
        with folder.lock:
            if folder.rewound.get(call):
                occurrence = heapq.heappop(folder.rewound[call])
            else:
                occurrence = folder.occurrences[call]
                folder.occurrences[call] += 1
            self._numbered.append((call, occurrence))
        return f"{call}-{occurrence}"

    def rewind(self) -> None:
        """After Ctrl-C in a notebook, the same calls continue the run instead of adding to it."""
        with self._folder.lock:
            for call, occurrence in self._numbered:
                heapq.heappush(self._folder.rewound.setdefault(call, []), occurrence)
            self._numbered.clear()

    def file_state(self, workspace: Workspace) -> FileState:
        if self._files is None or self._files.workspace is not workspace:
            self._files = FileState(workspace)
        return self._files

    def verify(self, files: FileState) -> None:
        """Follows an upload, which reads the files of a strict job a second time."""
        workspace = files.workspace
        with self._folder.lock:
            paths = workspace.versions.keys() - self._folder.uses.written
        is_at_risk = workspace.rules.is_strict and files.is_exact
        if is_at_risk and (path := next(filter(workspace.has_changed, paths), None)):
            files.is_exact = False
            notify(f"warning: results are not saved for resume=, because {path} is changing.")

    def load(self, key: ResultKey) -> tuple[str, dict[str, Any]] | None:
        """The id of the job that computed it, and its line of the result stream."""
        record = self.journal.get(key.text)
        if record is None or not self._holds(key, record["listing"], record.get("chain")):
            return None
        if not self._folder.has_resumed:
            self._folder.has_resumed = True
            notify(f"resuming with the results in {self.journal.folder.parent}")
        return record["job"], record["line"]

    def reload(self, key: ResultKey) -> dict[str, Any]:
        """A line that was loaded or saved before."""
        if (record := self.journal.get(key.text)) is None:
            message = f"A result has vanished from {self.journal.folder}. Run the script again."
            raise LullError(message, "storage")
        return dict(record["line"])

    def observe(self, key: ResultKey, effects: Effects) -> None:
        """For every call that arrives, since a failed one may have filled a cache too."""
        # Applying malformed effects fails too, and reports why.
        with self._folder.lock, contextlib.suppress(ValueError, LookupError):
            self._folder.uses.record(key.context, effects, key.files.workspace)

    def save(self, key: ResultKey, job: str, line: dict[str, Any], effects: Effects) -> bool:
        """Precedes writing its files, which a replay can then complete."""
        files, journal = key.files, self.journal
        if not files.is_exact or line.get("checked") == "pending":
            return False
        if files.listing_key not in journal:
            journal.put(files.listing_key, files.in_outputs)
        kept = {name: line[name] for name in ("index", "value", "logs") if name in line}
        chain = link_digest(effects.uses)
        # With new input a call appends anew, even the same text.
        epoch = files.listing_key if key.text in self._with_new_input else self._epoch(key)
        record = {"job": job, "line": kept, "listing": files.listing_key}
        record.update(chain=chain, epoch=epoch)
        try:
            return journal.put(key.text, record)
        except RecursionError:
            return False

    def forget(self, key: ResultKey, error: BaseException) -> None:
        """A result that is refused must not fail every later run. A full disk is not its fault."""
        is_local = isinstance(error, LullError) and error.code == "storage"
        if key.text in self.journal and not is_local:
            self.journal.put(key.text, None)

    def for_replay(self, key: ResultKey, effects: Effects) -> Effects:
        with self._folder.lock:
            return self._folder.uses.for_replay(key.context, effects, key.files.workspace)

    def apply(self, key: ResultKey, files: FileEffects, effects: Effects, subject: str) -> None:
        """Writes a call's files, and those of its appends that the files lack."""
        appends = self._folder.appends
        author = key.text
        with contextlib.ExitStack() as stack:
            if any(is_appended for *_, is_appended in effects.written):
                author += self._epoch(key)
                stack.enter_context(self._folder.lock)
                stack.enter_context(appends.locked())
            begin_append = functools.partial(appends.begin_append, author)
            files.apply(effects, key.files.workspace, subject, begin_append)

    def _epoch(self, key: ResultKey) -> str:
        return str((self.journal.get(key.text) or {}).get("epoch", ""))

    def _holds(self, key: ResultKey, listing_key: str, chain: str | None) -> bool:
        if listing_key == key.files.listing_key:
            return True
        case = key.context, listing_key, key.files.listing_key
        with self._folder.lock:
            if case not in self._changes:
                before, compare = self.journal.get(listing_key), self._folder.uses.compare
                changes = None if before is None else compare(key.context, before, key.files)
                self._changes[case] = changes
            changes = self._changes[case]
            if changes is None and listing_key in self.journal:
                self._with_new_input.add(key.text)
            return changes is not None and chain is not None and not changes.affect(chain)
