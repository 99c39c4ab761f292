"""Saves results as donors sent them, so that a replay is decoded and checked like an arrival."""

from __future__ import annotations

import collections
import contextlib
import dataclasses
import functools
import os
import threading
from collections.abc import Collection
from typing import Any, NamedTuple

from lull._base.digests import digest_of, files_digest
from lull._base.errors import ItemError, LullError, notify
from lull._base.occurrences import Occurrences
from lull._files.output_journal import OutputJournal
from lull._files.workspace import Workspace
from lull._protocol.call_context import CAPTURED, ENTROPY, RANDOM_SOURCES
from lull._protocol.effects import Effects
from lull._protocol.use_chain import link_digest
from lull._resume.file_state import FileState
from lull._resume.file_uses import FileUses
from lull._resume.former_keys import FORMER_KEY, FormerKeys
from lull._resume.history import RunHistory
from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal
from lull._shipping.local_packages import local_version
from lull._shipping.session import Session
from lull._values.decoder import ENCODED_VALUE

_DRAWN_PREFIX = "drawn:"


@dataclasses.dataclass
class ResultKey:
    call: CallIdentity
    context: str
    """A digest of the code, variables, packages, options and `files`."""
    files: FileState
    text: str = ""
    """That of its record. Only a result shows which seeds belong in it."""
    listing: str = ""
    """The key of the outputs' state when it was computed."""
    epoch: str = ""
    """With new input a call appends anew, even the same text."""

    def text_for(self, drawn: Collection[str]) -> str:
        numbers = self.call.occurrences
        sources = [name for name in numbers if name in drawn or name == CAPTURED] or [""]
        return self.context + digest_of(self.call.arguments, [(s, numbers[s]) for s in sources])

    @property
    def update_key(self) -> str:
        return f"updated:{digest_of(self.context, self.call.arguments, self.call.occurrences[''])}"


class SavedResult(NamedTuple):
    job: str
    line: dict[str, Any]
    objects: dict[int, Any] | None
    """By their numbers in that job, if those may differ from this run's."""


class _ResumeFolder:
    """Shared by the pools and maps of a process, whose equal calls must stay distinct too."""

    def __init__(self, path: str) -> None:
        self.journal = journal = Journal(path)
        self.uses = FileUses(journal)
        self.history = RunHistory(journal, self.uses)
        self.appends = OutputJournal(journal.folder / "appends", os.path.realpath("."))
        self.lock = threading.RLock()
        self.occurrences = Occurrences()
        self.drawn = {key: journal.get(key) or [] for key in journal.keys(_DRAWN_PREFIX)}
        """The sets of sources that saved calls have drawn from."""
        self.has_former_keys = any(FORMER_KEY.fullmatch(one) for one in journal.keys(""))
        self.retried: dict[str, list[str]] = collections.defaultdict(list)
        """The loops of rewound calls, which their retries take over."""
        self.last_failed: SavedResults | None = None


_resume_folders: dict[tuple[int, str], _ResumeFolder] = {}
_opening_folder = threading.Lock()


class SavedResults:
    """Those of one pool or map."""

    def __init__(self, path: str | os.PathLike[str], session: Session) -> None:
        # A forked child must not append to its parent's file.
        key = os.getpid(), os.path.realpath(path)
        with _opening_folder:
            if key not in _resume_folders or not _resume_folders[key].journal.exists():
                _resume_folders[key] = _ResumeFolder(key[1])
            self._folder = folder = _resume_folders[key]
        self.journal, self._session = folder.journal, session
        self.former = FormerKeys(session) if folder.has_former_keys else None
        self._calls: list[CallIdentity] = []
        self._contexts: dict[tuple[str, str], tuple[str, dict[str, str]]] = {}
        self.file_state = functools.lru_cache(1)(FileState)
        self._wheels_digest = functools.cache(lambda names: files_digest(session.wheels_for(names)))
        failed, folder.last_failed = folder.last_failed, None
        if failed and failed._session.options.limits != session.options.limits:
            failed.rewind()

    def number(self, call: CallIdentity) -> CallIdentity:
        """Among the equal calls of this process."""
        folder, text = self._folder, call.code.digest + call.arguments
        if folder.retried.get(text):
            call.loops = folder.retried[text].pop()
        call.undo.append(lambda: folder.retried[text].append(call.loops))
        unseeded = {name: call.loops for name in RANDOM_SOURCES if name != CAPTURED}
        for source, seed in {"": None, **unseeded, **call.seeds}.items():
            call.occurrences[source] = (
                seed,
                folder.occurrences.take((text, source, seed), call.undo),
            )
        if former := call.former:
            number = folder.occurrences.take(former.call, call.undo)
            call.former = former._replace(call=f"{former.call}-{number}")
        self._calls.append(call)
        return call

    def rewind(self, calls: list[CallIdentity] | None = None) -> None:
        """After Ctrl-C or an error, the same calls continue the run instead of adding to it."""
        with self._folder.lock:
            self._folder.history.interrupt()
            for call in reversed(self._calls if calls is None else calls):
                for steps in (call.undo, call.seed_undo):
                    while steps:
                        steps.pop()()

    def key_for(self, call: CallIdentity, workspace: Workspace) -> ResultKey:
        files, session = self.file_state(workspace), self._session
        if (version := (call.code.digest, files.digest)) not in self._contexts:
            versions = sorted(filter(None, (local_version(one) for one in call.code.libraries)))
            common = {
                "a package": digest_of(self._wheels_digest(call.code.libraries), versions),
                "the site's Python or packages": digest_of(session.gateway.python_versions()),
                "an option": digest_of(session.options.semantics, session.options.unpickles),
                **files.ingredients,
            }
            self._contexts[version] = (
                digest_of(version, common),
                {**call.code.ingredients, **common},
            )
        return ResultKey(call, self._contexts[version][0], files)

    def verify(self, workspace: Workspace) -> None:
        """Follows an upload, which reads the files of a strict job a second time."""
        files = self.file_state(workspace)
        with self._folder.lock:
            paths = workspace.versions.keys() - self._folder.uses.written
        is_at_risk = workspace.rules.is_strict and files.is_exact
        if is_at_risk and (path := next(filter(workspace.has_changed, paths), None)):
            files.is_exact = False
            notify(f"warning: results are not saved for resume=, because {path} is changing.")

    def find(self, key: ResultKey) -> bool:
        """Whether a saved result holds. Raises if the call can be neither replayed nor repeated."""
        folder, call = self._folder, key.call
        ingredients = self._contexts[call.code.digest, key.files.digest][1]
        with folder.lock:
            record, context = self._record_of(key)
            change = record and self._change_since(key, record, context)
            is_saved = bool(record and not change)
            self._refuse_second_update(key, is_saved, change)
            folder.history.begin_stage(call, key.context, ingredients, bool(record))
            key.listing = record["listing"] if is_saved else key.files.listing_key
            key.context = context if is_saved else key.context
            folder.uses.begin(key.context + key.listing)
        if change:
            folder.history.explain(call.name, [change])
        elif is_saved:
            folder.history.notify_once(f"resuming with the results in {self.journal.folder.parent}")
            if record.get("loops", call.loops) != call.loops:
                folder.history.notify_once(
                    f"warning: {call.name}() repeats random numbers from another turn of your "
                    "loop. If the script skips finished turns, give each its own seed."
                )
        return is_saved

    def load(self, key: ResultKey) -> SavedResult:
        """One that was found or saved before."""
        if (record := self.journal.get(key.text)) is None:
            message = f"A result has vanished from {self.journal.folder}. Run the script again."
            raise LullError(message, "storage")
        objects = None
        if "numbers" in record:
            objects = dict(zip(self.journal.get(record["numbers"]), key.call.code.objects))
            objects.pop(None, None)
        return SavedResult(record["job"], record["line"], objects)

    def observe(self, key: ResultKey, effects: Effects, error: BaseException | None) -> None:
        """For every call that arrives, since a failed one may have filled a cache too."""
        folder, call = self._folder, key.call
        is_checked = self._session.options.files.is_checked
        reported = {ENTROPY, *call.code.generators} if is_checked else effects.drawn
        drawn = [source for source in RANDOM_SOURCES if source in reported]
        key.context, key.listing = (
            self.key_for(call, key.files.workspace).context,
            key.files.listing_key,
        )
        key.text = key.text_for(drawn)
        if error is not None:
            folder.last_failed = self
            if type(error) is not ItemError or error.name not in ("TimeoutError", "MemoryError"):
                # With the same random numbers, a retry would fail in the same way.
                call.seed_undo.clear()
        # Applying malformed effects fails too, and reports why.
        with folder.lock, contextlib.suppress(ValueError, LookupError):
            folder.drawn[self.journal.intern(_DRAWN_PREFIX, drawn)] = drawn
            folder.uses.record(key.context, effects, key.files.workspace)

    def save(self, key: ResultKey, job: str, line: dict[str, Any], effects: Effects) -> bool:
        """Precedes writing its files, which a replay can then complete."""
        files, journal = key.files, self.journal
        if not files.is_exact or line.get("checked") == "pending":
            return False
        if files.listing_key not in journal:
            journal.put(files.listing_key, files.listing)
        kept = {name: line[name] for name in ("index", "value", "logs") if name in line}
        record = {"job": job, "line": kept, "listing": files.listing_key, "epoch": key.epoch}
        record["chain"] = link_digest(effects.uses)
        record["numbers"] = journal.intern("numbers:", key.call.code.numbers)
        if effects.drawn or CAPTURED in key.call.seeds:
            record["loops"] = key.call.loops
        value, folder = line.get("value"), files.workspace.cwd
        data = value.get(ENCODED_VALUE) if isinstance(value, dict) else None
        if os.fsencode(folder) in (data if isinstance(data, bytes) else ascii(value).encode()):
            record["folder"] = folder
        try:
            return journal.put(key.text, record)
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
                for path, is_appended in folder.uses.log_writes(key.context, effects, workspace):
                    folder.history.note_lasting_write(key.context, path, is_appended)
                    if not is_appended:
                        self.journal.put(key.update_key, [path, key.listing, key.call.loops])
                self._session.files.effects.apply(effects, workspace, subject, begin_append)
        except Exception as error:
            # A result that is refused must not fail every later run. A full disk is not its fault.
            if key.text in self.journal and getattr(error, "code", "") != "storage":
                self.journal.put(key.text, None)
            raise

    def _record_of(self, key: ResultKey) -> tuple[Any, str]:
        for drawn in self._folder.drawn.values():
            key.text = key.text_for(drawn)
            if (record := self.journal.get(key.text)) and record["numbers"] in self.journal:
                return record, key.context
        if former := key.call.former:
            key.text = (context := former.context(key.files)) + former.call
            return self.journal.get(key.text), context
        return None, key.context

    def _change_since(self, key: ResultKey, record: dict[str, Any], context: str) -> str | None:
        folder, former, change = self._folder, key.call.former, None
        changes = folder.uses.compare(context, record["listing"], key.files)
        key.epoch = key.files.listing_key if changes.new_input else record.get("epoch", "")
        if path := changes.new_input or changes.affecting(record.get("chain", "lost")):
            change = f"the file {path}"
        elif record.get("folder") not in (None, key.files.workspace.cwd):
            change = "the working folder, which its result names,"
        elif context != key.context and former and not former.is_reliable:
            change = "the use of seeds and variables since Lull 0.4.0"
        # That release did not note which of its writes are safe to repeat.
        if change and context != key.context and (path := folder.uses.existing_output(context)):
            raise folder.history.refusal(key.call.name, path, f"{change} has changed")
        return change

    def _refuse_second_update(self, key: ResultKey, is_saved: bool, change: str | None) -> None:
        """Of a file that the call has read and replaced."""
        path, listing, loops = self.journal.get(key.update_key) or ("", "", "")
        if not path or (is_saved and loops == key.call.loops):
            return
        uses = self._folder.uses
        write = uses.last_write(path, key.files.workspace.cwd)
        if write and (write.context == key.context or uses.follows(write, key.context + listing)):
            reason = f"{change} has changed" if change else "a call has no saved result"
            if loops != key.call.loops:
                reason = f"the call for {key.call.loops:.80} equals the one for {loops:.80}"
            raise self._folder.history.refusal(key.call.name, path, reason)
