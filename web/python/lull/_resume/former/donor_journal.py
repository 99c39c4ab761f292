"""Reads the results that `resume=` saved in Lull 0.4.0, and in 0.5.0 without `local=True`.

Those releases kept them in a folder that a donor's output files could be written to, so they are
treated as untrusted input. They are never modified: a result that is still valid is copied into the
current format.
"""

from __future__ import annotations

import collections
import functools
import itertools
import os
from collections.abc import Collection, Iterable
from typing import Any, Callable, NamedTuple, Optional

from lull._base.digests import content_digest, digest_of
from lull._base.paths import relative_path
from lull._files.file_effects import real_paths_of, writes_of
from lull._files.output_journal import OutputJournal
from lull._protocol.call_context import RANDOM_SOURCES
from lull._protocol.effects import Effects
from lull._resume.file_changes import CallTrace
from lull._resume.file_copies import size_or_zero
from lull._resume.file_ledger import FileLedger
from lull._resume.file_state import FOLDER_ENTRY, FileState, shared_digest
from lull._resume.former.pickle_keys import FORMER_KEY
from lull._resume.history import StageRecord, stage_key
from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal
from lull._resume.records import ResultRecord, call_key

# Records with these prefixes number calls and explain changes. Their format is still the same.
_COPIED_PREFIXES = ("command:", "drawn:", "limited:", "round:", "rows:", "stage:", "unseeded:")

EffectsOf = Callable[[ResultRecord, list[Optional[int]]], Effects]
"""A function that decodes what a call printed, read and wrote from a donor's saved result.

Its second argument lists the ids by which that result refers to the user's functions and classes.
"""


class FormerResult(NamedTuple):
    """A result that `resume=` saved in an earlier release of Lull."""

    record: ResultRecord
    """The old result, converted to the current format but still without its list of input files."""
    numbers: list[int | None]
    drawn: Collection[str]
    effects: Effects
    change: str
    """What has changed since the result was saved, or "" if it is still valid."""


class DonorJournal:
    """A read-only view of the donors' results that an earlier release has saved.

    Its paths are absolute if 0.4.0 wrote them, and relative to the working folder if 0.5.0 did.
    """

    def __init__(self, journal: Journal) -> None:
        self.records = records = journal.untrusted
        self._journal = journal
        self.has_pickle_keys = any(FORMER_KEY.fullmatch(key) for key in records.keys(""))
        self._written: dict[str, set[str]] = collections.defaultdict(set)
        for context, uses in filter(None, map(records.get, records.keys("uses:"))):
            self._written[context].update(uses["written"])
        self._written_paths = {os.path.abspath(one) for k in self._written.values() for one in k}
        self._continued: set[str] = set()
        """Digests of this run's code and options, to tell whether it continues an older run."""
        self._append_starts: dict[tuple[object, int, str], int] = {}
        for path, starts in OutputJournal(journal.folder / "appends").read().items():
            size, path = size_or_zero(path), os.path.abspath(path)
            self._append_starts.update({(*k, path): at for k, at in starts.items() if at < size})
        self._differences = functools.lru_cache(256)(self._compare_listing)

    @staticmethod
    def open(journal: Journal) -> DonorJournal | None:
        """Opens the records that an earlier release left in a `resume=` folder, or returns None.

        Records whose format has not changed are copied into `journal`, the current release's store.
        """
        if not (records := journal.untrusted).keys(""):
            return None
        for key in records.keys(_COPIED_PREFIXES):
            if key not in journal:
                journal.put(key, records.get(key))
        return DonorJournal(journal)

    def append_start(self, author: str, position: int, path: str) -> int | None:
        return self._append_starts.get((author, position, path))

    def wrote(self, path: str) -> bool:
        return path in self._written_paths

    def note_call(self, trace: CallTrace, files: FileState) -> None:
        former = trace.call.former
        self._continued.update(
            [trace.context, former.context(files)] if former else [trace.context]
        )

    def find(
        self,
        trace: CallTrace,
        files: FileState,
        ledger: FileLedger,
        drawn_sets: Iterable[Collection[str]],
        effects_of: EffectsOf,
    ) -> FormerResult | None:
        call, context, get = trace.call, trace.context, self.records.get
        candidates = [(context, call_key(call, context, drawn), drawn) for drawn in drawn_sets]
        if call.former:
            former = call.former.context(files)
            candidates.append((former, former + call.former.call, RANDOM_SOURCES))
        for context, key, drawn in candidates:
            numbers = (fields := get(key)) and (
                get(fields["numbers"]) if fields.get("numbers") else call.code.numbers
            )
            if numbers is None:
                continue
            names = ("job", "line", "turn", "drawn_in", "folder")
            kept: dict[str, Any] = {name: fields.get(name) for name in names}
            author, position = key + fields.get("epoch", ""), self.records.position(key)
            record = ResultRecord(author=author, position=position, **kept)
            effects = effects_of(record, numbers)
            change = self._changed_file(trace, files, ledger, context, fields, effects)
            if context != trace.context and call.former and not call.former.is_reliable:
                change = "the use of seeds and variables since Lull 0.4.0"
            return FormerResult(record, numbers, drawn, effects, change)
        return None

    def possibly_changed_file(
        self,
        call: CallIdentity,
        command: str,
        is_doubtful: bool,
        is_upgraded: bool,
        files: FileState | None,
    ) -> str:
        """Returns a file that the call may have appended to or updated under an older Lull, or "".

        The call may have run even though no saved result was found, because a new release can
        compute other keys, for example by sending other packages.
        """
        if f"finished:{command}" in self._journal:
            return ""
        # `is_upgraded` means that only Lull or its packages changed, so finished runs matter too.
        suspects = {**self._changed_by_stages(call, is_upgraded), **self._changed_by_pickle_keys}
        own = self._continued.intersection(suspects)
        for context, paths in suspects.items():
            # `is_doubtful` means that the key may differ even for the same code and options.
            is_continued = context in own and not is_doubtful
            for path in () if is_continued else filter(os.path.isfile, paths):
                if files is None or files.workspace.is_output(os.path.realpath(path)):
                    return path
        return ""

    def has_context_of(self, trace: CallTrace, files: FileState) -> bool:
        former = trace.call.former
        is_of_0_4_0 = former is not None and former.context(files) in self._written
        return is_of_0_4_0 or trace.context in self.records

    def _changed_by_stages(
        self, call: CallIdentity, includes_finished: bool
    ) -> dict[str, list[str]]:
        """Finds files that the call's function appended to or updated in place under Lull 0.5.0.

        A stage is a use of the function with one version of its code, variables and options. The
        result maps each stage's digest to one such file, which is enough to name in an error that
        refuses to repeat the change. Finished runs count only with `includes_finished`.
        """
        get = self.records.get
        found = (get(stage_key(call.name, number)) for number in itertools.count())
        stages = (StageRecord(*fields) for fields in itertools.takewhile(bool, found))
        return {
            stage.context: lasting[:1]
            for stage in stages
            if stage.loops == call.loops
            if includes_finished or f"finished:{stage.run}" not in self.records
            if (lasting := get(f"lasting:{stage.context}"))
        }

    @functools.cached_property
    def _changed_by_pickle_keys(self) -> dict[str, list[str]]:
        """The files that unfinished runs of Lull 0.4.0 may have appended to or updated in place.

        They are grouped by the digest of the code and options.
        """
        # That release did not record which function wrote a file, or how, so any file that was both
        # sent to donors and written is included.
        records = self.records
        listings = (records.get(key) for key in records.keys("") if len(key) == len(digest_of()))
        paths = {path for listing in listings if isinstance(listing, dict) for path in listing}
        paths.update(path for *_, path in self._append_starts)
        written = self._written.items()
        return {k: sorted(names & paths) for k, names in written if records.get(k) is not True}

    def _changed_file(
        self,
        trace: CallTrace,
        files: FileState,
        ledger: FileLedger,
        context: str,
        fields: dict[str, Any],
        effects: Effects,
    ) -> str:
        """Describes a file whose change invalidates a saved result, or returns ""."""
        workspace, stage = files.workspace, context + fields["listing"]
        is_own_turn = fields.get("turn") in (None, trace.call.turn)
        read = set(real_paths_of(effects.read, workspace).values())
        wrote = {
            path: is_append or content_digest(data or b"") == files.in_outputs.get(path)
            for path, data, is_append in writes_of(effects, workspace)
        }
        if fields["listing"] not in self.records:
            return f"the file {self._journal.folder}"
        for name, path, was_file, is_later in self._differences(stage, fields["listing"], files):
            is_own = not self._written[context].isdisjoint((name, path))
            if context != trace.context and is_own:
                # 0.4.0 did not note the content of its writes.
                is_later = path not in read or wrote.get(path, False)
            is_later = is_later or ledger.is_output(ledger.name_of(path), trace)
            is_input = was_file and not (is_own or is_later)
            if is_input or (not (is_later and is_own_turn) and self._may_have_used(fields, name)):
                return f"the file {name}"
        return ""

    def _compare_listing(
        self, stage: str, key: str, files: FileState
    ) -> list[tuple[str, str, bool, bool]]:
        """Lists the files in `outputs=` that have changed since an older Lull saved their digests.

        `key` is the storage key of those digests, `stage` identifies the group of calls that they
        were saved for, and `files` has the present digests. Each entry has the relative path, the
        absolute path, whether it was a file then, and whether the old run wrote it after starting
        that group of calls.
        """
        workspace, now = files.workspace, dict(files.in_outputs)
        shared: dict[str, str] = {}
        for name in filter(files.is_in_outputs, workspace.files):
            path = workspace.real_paths[name]
            now[path] = shared[path] = digest_of(shared.get(path), name, files.in_outputs[path])
        before = {
            workspace.resolve(name): one for name, one in (self.records.get(key) or {}).items()
        }
        paths = sorted({path for path, _ in before.items() ^ now.items()})
        names = [relative_path(path, workspace.cwd) for path in paths]
        return [
            (name, path, before.get(path, FOLDER_ENTRY) != FOLDER_ENTRY, self._follows(name, stage))
            for name, path in zip(names, paths)
        ]

    def _follows(self, name: str, stage: str) -> bool:
        """Whether an older Lull logged a write to the file `name` after the calls of `stage` began.

        `stage` is the key of a group of calls in the same run as the write. The file's content is
        then that run's own output, not an input that the user has changed since.
        """
        if os.path.isdir(name):
            return self.wrote(os.path.abspath(name))
        for content in (shared_digest(name), True) if os.path.isfile(name) else ():
            write = self.records.get(f"wrote:{digest_of(name, content)}")
            if write and write[3] <= size_or_zero(name):
                begun = self.records.get(f"begun:{write[1]}:{stage}")
                return bool(begun and begun <= write[2])
        return False

    def _may_have_used(self, fields: dict[str, Any], name: str) -> bool:
        """Whether the donor of an old saved result may have read, sought or listed the file `name`.

        `fields` is the result's record.
        """
        uses, has_gap = self._chain_uses
        if not (head := fields.get("chain", "lost")):
            return False
        path = os.path.realpath(name)
        looks = ("read", path), ("missing", path), ("listed", os.path.dirname(path))
        return has_gap or f"link:{head}" not in self.records or not uses.isdisjoint(looks)

    @functools.cached_property
    def _chain_uses(self) -> tuple[set[tuple[str, str]], bool]:
        """All file accesses that donors reported to an older Lull, and whether a report is missing.

        Each access is a pair such as `("read", path)`. The reports form chains, as each names the
        one before it. If a named report was never saved, its call may have used any file.
        """
        links = [self.records.get(key) or ["lost"] for key in self.records.keys("link:")]
        uses = (use.partition(":") for link in links for use in link[1:] if "\0" not in use)
        has_gap = any(link[0] and f"link:{link[0]}" not in self.records for link in links)
        return {(kind, os.path.abspath(path)) for kind, _, path in uses}, has_gap
