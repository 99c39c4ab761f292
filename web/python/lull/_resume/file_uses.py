"""What calls did in the outputs, and so whether a saved result holds for the files there now."""

from __future__ import annotations

import collections
import functools
import os
import time
from collections.abc import Iterator, Sequence
from typing import Callable, NamedTuple

from lull._base.digests import content_digest, digest_of
from lull._base.paths import is_safe_to_look_up, is_within, relative_path
from lull._files.output_writer import remove_partial_files
from lull._files.workspace import Workspace
from lull._protocol.effects import Effects
from lull._protocol.use_chain import CHAIN_START, link_digest
from lull._resume.file_state import FOLDER_ENTRY, FileState, shared_digest
from lull._resume.journal import Journal

_WRITES_PREFIX = "uses:"
_LINK_PREFIX = "link:"


class Write(NamedTuple):
    context: str
    run: str
    clock: int
    """The number of stages that this run had begun."""
    size: int


class FileUses:
    """Names are relative to the working folder of their call. Those of 0.4.0 are absolute."""

    def __init__(self, journal: Journal) -> None:
        self._journal = journal
        self._written_by: dict[str, set[str]] = collections.defaultdict(set)
        self._written: set[str] = set()
        self._clock = 0
        self._tidy_once = functools.cache(functools.partial(remove_partial_files, time.time()))
        self.compare = functools.lru_cache(256)(self._compare)
        self._holds_own = functools.lru_cache(256)(self._find_own)
        for key in journal.keys(_WRITES_PREFIX):
            if record := journal.get(key):
                self._add(record[0], set(record[1]["written"]))

    def record(self, context: str, effects: Effects, workspace: Workspace) -> None:
        link_key = _LINK_PREFIX + link_digest(effects.uses)
        if len(effects.uses) > 1 and self._journal.get(link_key) is None:
            self._journal.put(link_key, list(effects.uses))
        names = {relative_path(path, workspace.cwd) for path, *_ in writes_of(effects, workspace)}
        if new := names - self._written_by[context]:
            self._journal.intern(_WRITES_PREFIX, [context, {"written": sorted(new)}])
            self._add(context, new)

    def was_written(self, path: str, workspace: Workspace, context: str = "") -> bool:
        """By a call of this context, or of any."""
        names = self._written_by[context] if context else self._written
        return path in names or relative_path(path, workspace.cwd) in names

    def begin(self, stage: str) -> None:
        """`stage` is a context and a listing. Its calls precede all that is written from now on."""
        if (key := f"begun:{self._journal.writer}:{stage}") not in self._journal:
            self._clock += 1
            self._journal.put(key, self._clock)

    def follows(self, write: Write | None, stage: str) -> bool:
        """If so, an uninterrupted run would not have made this write yet."""
        begun = write and self._journal.get(f"begun:{write.run}:{stage}")
        return bool(write and begun and begun <= write.clock)

    def log_writes(
        self, context: str, effects: Effects, workspace: Workspace
    ) -> Iterator[tuple[str, bool]]:
        """Precedes them. Yields those that must not happen twice, and whether each is an append."""
        read = set(real_paths_of(effects.read, workspace).values())
        for path, data, is_appended in writes_of(effects, workspace):
            if data is not None:
                self._tidy_once(os.path.dirname(path))
                name = relative_path(path, workspace.cwd)
                key = f"wrote:{digest_of(name, is_appended or content_digest(data))}"
                size = len(data) if not is_appended else max(len(data), size_or_zero(path))
                self._journal.put(key, Write(context, self._journal.writer, self._clock, size))
                if is_appended or path in read:
                    yield name, is_appended

    def last_write(self, name: str, folder: str) -> Write | None:
        """The one that gave the file its present content."""
        if os.path.isfile(path := os.path.join(folder, name)):
            for content in (shared_digest(path), True):
                fields = self._journal.get(f"wrote:{digest_of(name, content)}")
                if fields and Write(*fields).size <= size_or_zero(path):
                    return Write(*fields)
        return None

    def existing_output(self, context: str) -> str:
        return next(filter(os.path.isfile, self._written_by[context]), "")

    def for_replay(
        self, context: str, listing: str, effects: Effects, workspace: Workspace
    ) -> Effects:
        """What a call found missing or empty may hold its own and later outputs by now."""

        def others(paths: Sequence[str], is_exempt: Callable[..., bool]) -> list[str]:
            found = real_paths_of(paths, workspace).items()
            return [
                path for path, real in found if not is_exempt(real, context, listing, workspace)
            ]

        return effects._replace(
            missing=others(effects.missing, self._is_own),
            listed=others(effects.listed, self._holds_own),
        )

    def _is_own(self, path: str, context: str, listing: str, workspace: Workspace) -> bool:
        is_of_context = self.was_written(path, workspace, context)
        return is_of_context or self._is_later(path, context + listing, workspace)

    def _find_own(self, folder: str, context: str, listing: str, workspace: Workspace) -> bool:
        paths = (os.path.normpath(os.path.join(workspace.cwd, name)) for name in self._written)
        inside = (path for path in paths if is_within(path, folder))
        return any(self._is_own(path, context, listing, workspace) for path in inside)

    def _compare(
        self, context: str, listing: str, now: FileState, is_other_turn: bool
    ) -> OutputChanges:
        workspace, changes = now.workspace, OutputChanges(self._journal, now.workspace)
        saved = now.listing if listing == now.listing_key else self._journal.get(listing)
        if saved is None:
            changes.damage = str(self._journal.folder)
        before = {
            relative_path(workspace.resolve(name), workspace.cwd): entry
            for name, entry in (saved or {}).items()
        }
        for name, entry in sorted(before.items() ^ now.listing.items()):
            if self._is_later(path := workspace.resolve(name), context + listing, workspace):
                # The script has skipped ahead, to where this write has happened.
                if is_other_turn:
                    changes.conflicts["read", path] = name
                continue
            changes.conflicts["missing", path] = changes.conflicts["read", path] = name
            changes.conflicts["listed", os.path.dirname(path)] = name
            was_file = name in before and entry != FOLDER_ENTRY
            if was_file and not self.was_written(path, workspace, context):
                changes.new_input = name
        return changes

    def _is_later(self, path: str, stage: str, workspace: Workspace) -> bool:
        if not self.was_written(path, workspace):
            return False
        name = relative_path(path, workspace.cwd)
        return self.follows(self.last_write(name, workspace.cwd), stage)

    def _add(self, context: str, names: set[str]) -> None:
        self._written |= names
        self._written_by[context] |= names


class OutputChanges:
    """How the outputs differ from an earlier state, as the uses that would now go differently."""

    def __init__(self, journal: Journal, workspace: Workspace) -> None:
        self._journal, self._workspace = journal, workspace
        self.conflicts: dict[tuple[str, str], str] = {}
        self.new_input = self.damage = ""
        self._verdicts = {CHAIN_START: ""}

    def affecting(self, head: str) -> str:
        """A changed file that the chain of uses up to `head` has, or may have in a gap."""
        if self.damage or not self.conflicts:
            return self.damage
        walked = []
        while head not in self._verdicts:
            link = self._journal.get(f"{_LINK_PREFIX}{head}")
            names = (
                (self._conflict_of(one) for one in link[1:]) if link else self.conflicts.values()
            )
            if name := next(filter(None, names), ""):
                self._verdicts[head] = name
            else:
                walked.append(head)
                head = link[0]
        self._verdicts.update(dict.fromkeys(walked, self._verdicts[head]))
        return self._verdicts[head]

    def _conflict_of(self, use: str) -> str:
        kind, _, path = use.partition(":")
        real = real_paths_of([path], self._workspace).get(path, "")
        return self.conflicts.get((kind, real), "")


def real_paths_of(paths: Sequence[str], workspace: Workspace) -> dict[str, str]:
    safe = (one for one in paths if "\0" not in one and is_safe_to_look_up(one, workspace.drives))
    return {path: workspace.resolve(path) for path in safe}


def writes_of(effects: Effects, workspace: Workspace) -> Iterator[tuple[str, bytes | None, bool]]:
    """Donors name them, so only those inside their output may be looked at."""
    for index, below, data, is_appended in effects.written:
        path = os.path.normpath(os.path.join(top := workspace.outputs[index], below))
        if "\0" not in path and is_within(path, top) and is_within(os.path.realpath(path), top):
            yield path, data, is_appended


def size_or_zero(path: str) -> int:
    return os.path.getsize(path) if os.path.isfile(path) else 0
