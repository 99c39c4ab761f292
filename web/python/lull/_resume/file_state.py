"""The files that a saved result was computed with, and whether it holds for today's.

Shared files outside the outputs are part of every key. Those inside cannot be, or a run would
invalidate its own results by writing them. They are compared with what the code has used instead.
"""

from __future__ import annotations

import collections
import functools
import os
from typing import Any

from lull._base.digests import content_digest, digest_of
from lull._base.paths import is_safe_to_look_up, is_within, relative_path
from lull._files.workspace import Workspace
from lull._protocol.effects import Effects
from lull._protocol.use_chain import CHAIN_START, link_digest
from lull._resume.journal import Journal

_FOLDER_ENTRY = "folder"
_WRITES_PREFIX = "uses:"
_LINK_PREFIX = "link:"


@functools.lru_cache(2**17)
def _digest_of_version(path: str, _version: object) -> str:
    return content_digest(path)


def _shared_digest(source: Any) -> str:
    if isinstance(source, bytes):
        return content_digest(source)
    # A pool scans again for each stage. Unlike the modification time, ctime cannot be set back.
    found = os.stat(source)
    version = found.st_size, found.st_mtime_ns, found.st_ctime_ns, found.st_ino
    return _digest_of_version(source, version)


class FileState:
    def __init__(self, workspace: Workspace) -> None:
        self.workspace = workspace
        self.in_outputs: dict[str, str] = {}
        """The digests of what donors see in the outputs, by real path."""
        self.is_exact = True
        """False once donors may have got other contents."""
        fixed = {}
        for name, source in workspace.files.items():
            # The donors of a checked job do not report what their interpreters have cached.
            if name in workspace.names_in_outputs and not workspace.rules.is_checked:
                path = workspace.real_paths[name]
                other_names = self.in_outputs.get(path)
                self.in_outputs[path] = digest_of(other_names, name, _shared_digest(source))
            else:
                fixed[name] = _shared_digest(source)
        for path in workspace.folders if workspace.layout else ():
            if workspace.is_output(path):
                self.in_outputs[path] = _FOLDER_ENTRY
            elif not any(is_within(output, path) for output in workspace.outputs):
                fixed[relative_path(path, workspace.cwd)] = _FOLDER_ENTRY
        layout = {name: value for name, value in workspace.layout.items() if name != "folders"}
        self.digest = digest_of(sorted(fixed.items()), layout, workspace.rules.is_strict)
        self.listing_key = digest_of(sorted(self.in_outputs.items()))


class FileUses:
    """What calls have written in the outputs, and what their interpreters have used there."""

    def __init__(self, journal: Journal) -> None:
        self._journal = journal
        self._written_by: dict[str, set[str]] = collections.defaultdict(set)
        self.written: set[str] = set()
        """By the calls of any context."""
        for key in journal.keys(_WRITES_PREFIX):
            if record := journal.get(key):
                self._add(record[0], record[1]["written"])

    def record(self, context: str, effects: Effects, workspace: Workspace) -> None:
        link_key = _LINK_PREFIX + link_digest(effects.uses)
        if len(effects.uses) > 1 and self._journal.get(link_key) is None:
            self._journal.put(link_key, list(effects.uses))
        written = {
            os.path.normpath(os.path.join(workspace.outputs[output], below))
            for output, below, *_ in effects.written
        }
        if new := sorted(written - self._written_by[context]):
            self._journal.put(_WRITES_PREFIX + digest_of(context, new), [context, {"written": new}])
            self._add(context, new)

    def compare(self, context: str, before: dict[str, str], now: FileState) -> OutputChanges | None:
        """None unless all files that differ were written by calls."""
        conflicts = set()
        for path, entry in before.items() ^ now.in_outputs.items():
            written = self._written_by[context] if path in before else self.written
            if entry != _FOLDER_ENTRY and path not in written:
                return None
            conflicts |= {("missing", path), ("listed", os.path.dirname(path))}
            if path in before:
                conflicts.add(("read", path))
        return OutputChanges(conflicts, self._journal, now.workspace)

    def for_replay(self, context: str, effects: Effects, workspace: Workspace) -> Effects:
        """What a call found missing or empty may hold its context's own outputs by now."""
        written = self._written_by[context]

        def others(paths: Any, is_own: Any) -> list[str]:
            safe = (path for path in paths if is_safe_to_look_up(path, workspace.drives))
            return [path for path in safe if not is_own(workspace.resolve(path))]

        return effects._replace(
            missing=others(effects.missing, written.__contains__),
            listed=others(effects.listed, lambda top: any(is_within(p, top) for p in written)),
        )

    def _add(self, context: str, paths: list[str]) -> None:
        self.written.update(paths)
        self._written_by[context].update(paths)


class OutputChanges:
    """How the outputs differ from an earlier state, as the uses that would now go differently."""

    def __init__(
        self, conflicts: set[tuple[str, str]], journal: Journal, workspace: Workspace
    ) -> None:
        self._conflicts, self._journal, self._workspace = conflicts, journal, workspace
        self._verdicts = {CHAIN_START: False}

    def affect(self, head: str) -> bool:
        """Whether the chain of uses that ends in `head` has a conflict, or a gap."""
        walked = []
        while head not in self._verdicts:
            link = self._journal.get(_LINK_PREFIX + head)
            if link is None or any(self._is_conflict(use) for use in link[1:]):
                self._verdicts[head] = True
            else:
                walked.append(head)
                head = link[0]
        self._verdicts.update(dict.fromkeys(walked, self._verdicts[head]))
        return self._verdicts[head]

    def _is_conflict(self, use: str) -> bool:
        kind, _, path = use.partition(":")
        return is_safe_to_look_up(path) and (kind, self._workspace.resolve(path)) in self._conflicts
