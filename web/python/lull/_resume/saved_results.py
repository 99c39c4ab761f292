"""Saves results as donors sent them, so that a replay is decoded and checked like an arrival."""

from __future__ import annotations

import contextlib
import functools
import os
import threading
from collections.abc import Collection
from typing import Any, Callable

from lull._base.digests import digest_of, files_digest
from lull._base.errors import ItemError, LullError, notify
from lull._files.output_journal import OutputJournal
from lull._files.workspace import Workspace
from lull._protocol.call_context import CAPTURED, ENTROPY, RANDOM_SOURCES
from lull._protocol.effects import Effects
from lull._protocol.use_chain import link_digest
from lull._resume.command_line import command_label
from lull._resume.file_ledger import FileLedger, claim_for_mode
from lull._resume.file_state import FileState
from lull._resume.file_uses import FileUses
from lull._resume.former_keys import FORMER_KEY, FormerKeys
from lull._resume.history import RunHistory
from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal
from lull._resume.numbering import CallNumbers, give_back
from lull._resume.read_logs import ReadLogs
from lull._resume.records import ResultKey, ResultRecord
from lull._shipping.local_packages import local_version
from lull._shipping.session import Session
from lull._values.decoder import ENCODED_VALUE

_DRAWN_PREFIX = "drawn:"


class _ResumeFolder:
    """Shared by the pools and maps of a process, whose equal calls must stay distinct too."""

    def __init__(self, path: str, session: Session) -> None:
        self.journal = journal = Journal(path)
        self.uses = FileUses(journal)
        self.command = command_label(journal, session.options.limits)
        self.history = RunHistory(journal, self.uses, self.command)
        self.appends = OutputJournal(journal.folder / "appends", os.path.realpath("."))
        self.lock = threading.RLock()
        self.numbers = CallNumbers(journal, self.command)
        self.drawn = {key: journal.get(key) or [] for key in journal.keys(_DRAWN_PREFIX)}
        """The sets of sources that saved calls have drawn from."""
        self.has_former_keys = any(FORMER_KEY.fullmatch(one) for one in journal.keys(""))
        self.last_failed: SavedResults | None = None

    @functools.cached_property
    def local_files(self) -> tuple[FileLedger, ReadLogs]:
        ledger = FileLedger(self.journal, self.command)
        return ledger, ReadLogs(self.journal, ledger)


_resume_folders: dict[tuple[int, str], _ResumeFolder] = {}
_opening_folder = threading.Lock()


class SavedResults:
    """Those of one pool or map."""

    def __init__(self, path: str | os.PathLike[str], session: Session) -> None:
        # A forked child must not append to its parent's file.
        key = os.getpid(), os.path.realpath(path)
        with _opening_folder:
            if key not in _resume_folders or not _resume_folders[key].journal.exists():
                _resume_folders[key] = _ResumeFolder(key[1], session)
            self._folder = folder = _resume_folders[key]
        claim_for_mode(folder.journal, session.options.is_local)
        self.journal, self.history, self._session = folder.journal, folder.history, session
        self.options_digest = digest_of(session.options.semantics, session.options.unpickles)
        has_former = folder.has_former_keys and not session.options.is_local
        self.former = FormerKeys(session) if has_former else None
        self._calls: list[CallIdentity] = []
        self._failed: set[CallIdentity] = set()
        self._contexts: dict[tuple[str, str], tuple[str, dict[str, str]]] = {}
        self.file_state = functools.lru_cache(1)(FileState)
        self._wheels_digest = functools.cache(lambda names: files_digest(session.wheels_for(names)))
        failed, folder.last_failed = folder.last_failed, None
        if failed and failed._session.options.limits != session.options.limits:
            failed._rewind_for_other_limits()

    def local_files(self) -> tuple[FileLedger, ReadLogs]:
        with self._folder.lock:
            return self._folder.local_files

    @property
    def workspace(self) -> Workspace:
        return self._session.files.current_workspace()

    def number(self, call: CallIdentity) -> CallIdentity:
        with self._folder.lock:
            self._folder.numbers.take(call)
        self._calls.append(call)
        return call

    def rewind(self, calls: list[CallIdentity] | None = None) -> None:
        """After Ctrl-C or an error, the same calls continue the run instead of adding to it."""
        with self._folder.lock:
            calls = self._calls if calls is None else calls
            self._folder.history.interrupt(set(calls))
            for call in reversed(calls):
                give_back(call.undo)
                give_back(call.seed_undo)

    def key_for(self, call: CallIdentity, workspace: Workspace) -> ResultKey:
        files, session = self.file_state(workspace), self._session
        if (version := (call.code.digest, files.digest)) not in self._contexts:
            versions = sorted(filter(None, (local_version(one) for one in call.code.libraries)))
            common = {
                "a package": digest_of(self._wheels_digest(call.code.libraries), versions),
                "the site's Python or packages": digest_of(session.gateway.python_versions()),
                "an option": self.options_digest,
                **files.ingredients,
            }
            self._contexts[version] = (
                digest_of(version, common),
                {**call.code.ingredients, **common},
            )
        return ResultKey(call, self._contexts[version][0], files, files.listing_key)

    def verify(self, workspace: Workspace) -> None:
        """Follows an upload, which reads the files of a strict job a second time."""
        files = self.file_state(workspace)
        changed = filter(workspace.has_changed, workspace.versions)
        paths = (path for path in changed if not self._folder.uses.was_written(path, workspace))
        is_at_risk = workspace.rules.is_strict and files.is_exact
        if is_at_risk and (path := next(paths, None)):
            files.is_exact = False
            notify(f"warning: results are not saved for resume=, because {path} is changing.")

    def adopt_former(self, key: ResultKey, effects_of: Callable[[ResultRecord], Effects]) -> None:
        """0.4.0 did not log the writes of a call, so they would count as changes of its input."""
        with self._folder.lock, contextlib.suppress(LookupError):
            record, context = self._record_of(key)
            if record and context != key.context:
                self._folder.uses.begin(context + record.listing)
                list(self._folder.uses.log_writes(context, effects_of(record), key.files.workspace))

    def find(self, key: ResultKey) -> bool:
        """Whether a saved result holds. Raises if the call can be neither replayed nor repeated."""
        folder, call, history = self._folder, key.call, self._folder.history
        ingredients = self._contexts[call.code.digest, key.files.digest][1]
        with folder.lock:
            record, context = self._record_of(key)
            change = self._change_since(key, record, context) if record else None
            if not record:
                history.compare_commands(key)
            history.refuse_second_update(key, bool(record and not change), change)
            history.begin_stage(key, ingredients, bool(record), self.drawn_sources())
            if change:
                history.explain(call.name, [change])
            elif record:
                key.context, key.listing = context, record.listing
                history.announce_replay(key, record)
            folder.uses.begin(key.context + key.listing)
        return bool(record and not change)

    def load(self, key: ResultKey) -> tuple[ResultRecord, dict[int, Any] | None]:
        """One that was found or saved before, and our objects by their numbers in its job."""
        if (record := self._record(key)) is None:
            message = f"A result has vanished from {self.journal.folder}. Run the script again."
            raise LullError(message, "storage")
        if record.numbers is None:
            return record, None
        pairs = zip(self.journal.get(record.numbers), key.call.code.objects)
        return record, {number: one for number, one in pairs if number is not None}

    def observe(self, key: ResultKey, effects: Effects) -> None:
        """For every call that arrives, since a failed one may have filled a cache too."""
        folder, call = self._folder, key.call
        is_checked = self._session.options.files.is_checked
        reported = {ENTROPY, *call.code.generators} if is_checked else effects.drawn
        key.context = self.key_for(call, key.files.workspace).context
        key.listing = key.files.listing_key
        key.set_drawn(self.note_drawn(reported))
        # Applying malformed effects fails too, and reports why.
        with folder.lock, contextlib.suppress(ValueError, LookupError):
            folder.uses.record(key.context, effects, key.files.workspace)

    def note_drawn(self, reported: Collection[str]) -> list[str]:
        drawn = [source for source in RANDOM_SOURCES if source in reported]
        with self._folder.lock:
            self._folder.drawn[self.journal.intern(_DRAWN_PREFIX, drawn)] = drawn
        return drawn

    def drawn_sets(self) -> list[list[str]]:
        return list(self._folder.drawn.values())

    def drawn_sources(self) -> set[str]:
        return {CAPTURED}.union(*self.drawn_sets())

    def note_failure(self, call: CallIdentity, error: BaseException, is_traceless: bool) -> None:
        with self._folder.lock:
            self._folder.last_failed = self
            self._failed.add(call)
            if is_traceless:
                self._folder.numbers.release(call)
            if type(error) is not ItemError or error.name not in ("TimeoutError", "MemoryError"):
                # With the same random numbers, a retry would fail in the same way.
                call.seed_undo.clear()

    def save(self, key: ResultKey, job: str, line: dict[str, Any], effects: Effects) -> bool:
        """Precedes writing its files, which a replay can then complete."""
        files, journal = key.files, self.journal
        if not files.is_exact or line.get("checked") == "pending":
            return False
        if files.listing_key not in journal:
            journal.put(files.listing_key, files.listing)
        if key.is_unseeded:
            journal.put(key.command_key, self._folder.command)
        value, folder = line.get("value"), files.workspace.cwd
        data = value.get(ENCODED_VALUE) if isinstance(value, dict) else None
        data = data if isinstance(data, bytes) else ascii(value).encode()
        record = ResultRecord(
            job,
            {name: line[name] for name in ("index", "value", "logs") if name in line},
            files.listing_key,
            key.epoch,
            chain=link_digest(effects.uses),
            numbers=journal.intern("numbers:", key.call.code.numbers),
            turn=key.call.turn,
            drawn_in=key.call.loops if effects.drawn or CAPTURED in key.call.seeds else None,
            folder=folder if os.fsencode(folder) in data else None,
        )
        try:
            return journal.put(key.text, record._asdict())
        except RecursionError:
            return False

    def for_replay(self, key: ResultKey, effects: Effects) -> Effects:
        with self._folder.lock:
            return self._folder.uses.for_replay(
                key.context, key.listing, effects, key.files.workspace
            )

    def apply(self, key: ResultKey, effects: Effects, subject: str) -> None:
        """Writes a call's files, and those of its appends that the files lack."""
        folder, workspace = self._folder, key.files.workspace
        begin_append = functools.partial(folder.appends.begin_append, key.text + key.epoch)
        has_appends = any(is_appended for *_, is_appended in effects.written)
        try:
            with folder.lock, folder.appends.locked() if has_appends else contextlib.nullcontext():
                if effects.written and self._session.files.effects.accepts(effects, workspace):
                    folder.history.note_writes(key, effects)
                self._session.files.effects.apply(effects, workspace, subject, begin_append)
        except Exception as error:
            # A result that is refused must not fail every later run. A full disk is not its fault.
            if key.text in self.journal and getattr(error, "code", "") != "storage":
                self.journal.put(key.text, None)
            raise

    def _rewind_for_other_limits(self) -> None:
        """If only failed replicates are tried again, they must not get the others' results."""
        finished = {call.text for call in self._calls if call.undo and call not in self._failed}
        if any(call.text in finished for call in self._failed.copy()):
            notify("these calls count as new ones, because a failed call equals a finished one.")
        else:
            self.rewind()

    def _record(self, key: ResultKey) -> ResultRecord | None:
        return ResultRecord(**fields) if (fields := self.journal.get(key.text)) else None

    def _record_of(self, key: ResultKey) -> tuple[ResultRecord | None, str]:
        """With the context in which it was saved."""
        for drawn in self._folder.drawn.values():
            key.set_drawn(drawn)
            if (record := self._record(key)) and record.numbers in self.journal:
                return record, key.context
        if former := key.call.former:
            key.text = (context := former.context(key.files)) + former.call
            return self._record(key), context
        return None, key.context

    def _change_since(self, key: ResultKey, record: ResultRecord, context: str) -> str | None:
        folder, former, change = self._folder, key.call.former, None
        is_other_turn = record.turn not in (None, key.call.turn)
        changes = folder.uses.compare(context, record.listing, key.files, is_other_turn)
        used = changes.affecting(record.chain)
        is_new_call = used and (changes.new_input or is_other_turn)
        key.epoch = key.files.listing_key if is_new_call else record.epoch
        if path := changes.new_input or used:
            change = f"the file {path}"
        elif record.folder not in (None, key.files.workspace.cwd):
            change = "the working folder, which its result names,"
        elif context != key.context and former and not former.is_reliable:
            change = "the use of seeds and variables since Lull 0.4.0"
        # That release did not note which of its writes are safe to repeat.
        if change and context != key.context and (path := folder.uses.existing_output(context)):
            raise folder.history.refusal(key.call.name, path, f"{change} has changed")
        return change
