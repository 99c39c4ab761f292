"""The files that a saved result was computed with, and whether it holds for today's.

Shared files outside the outputs are part of every key. Those inside cannot be, or a run would
invalidate its own results by writing them. They are compared with what the code has used instead.
"""

from __future__ import annotations

import collections
import functools
import os
from typing import Any

from lull._calls.effects import Effects
from lull._files.paths import is_safe_to_look_up, is_within
from lull._files.workspace import Workspace
from lull._resume.journal import Journal
from lull._resume.keys import content_digest, digest_of

_FOLDER_ENTRY = "folder"
_USES_PREFIX = "uses:"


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
            path = workspace.real_paths.get(name)
            if path is not None and workspace.is_output(path):
                other_names = self.in_outputs.get(path)
                self.in_outputs[path] = digest_of(other_names, name, _shared_digest(source))
            else:
                fixed[name] = _shared_digest(source)
        for path in workspace.folders if workspace.layout else ():
            if workspace.is_output(path):
                self.in_outputs[path] = _FOLDER_ENTRY
            elif not any(is_within(output, path) for output in workspace.outputs):
                fixed[os.path.relpath(path, workspace.cwd)] = _FOLDER_ENTRY
        layout = {name: value for name, value in workspace.layout.items() if name != "folders"}
        self.digest = digest_of(sorted(fixed.items()), layout, workspace.rules.is_strict)
        self.listing_key = digest_of(sorted(self.in_outputs.items()))


class FileUses:
    """What all calls of each context have done in the outputs.

    One call's own reads would not do: it may use what an earlier one has cached in its interpreter.
    """

    def __init__(self, journal: Journal) -> None:
        self._journal = journal
        self._paths: dict[tuple[str, str], set[str]] = collections.defaultdict(set)
        self.written: set[str] = set()
        """By the calls of any context."""
        for key in journal.keys(_USES_PREFIX):
            if record := journal.get(key):
                self._add(*record)

    def record(self, context: str, effects: Effects, workspace: Workspace) -> None:
        def in_outputs(paths: Any) -> set[str]:
            resolved = (workspace.resolve(path) for path in paths if is_safe_to_look_up(path))
            return set(filter(workspace.is_output, resolved))

        written = {
            os.path.normpath(os.path.join(workspace.outputs[output], below))
            for output, below, *_ in effects.written
        }
        uses = {
            "written": written,
            "read": in_outputs(effects.read),
            "listed": in_outputs(effects.listed),
            "missing": in_outputs(effects.missing) - written,
        }
        new = {kind: sorted(paths - self._paths[context, kind]) for kind, paths in uses.items()}
        if any(new.values()):
            self._journal.put(_USES_PREFIX + digest_of(context, new), [context, new])
            self._add(context, new)

    def count(self, context: str) -> int:
        """Saved with each result, to reveal a record of uses that was lost."""
        return sum(len(self._paths[context, kind]) for kind in ("read", "listed", "missing"))

    def tolerates(self, context: str, before: dict[str, str], now: dict[str, str]) -> bool:
        """Whether all that differs was written by calls, and is nothing that this context used."""
        written, read, listed, missing = (
            self._paths[context, kind] for kind in ("written", "read", "listed", "missing")
        )
        for path, entry in before.items() ^ now.items():
            if path in missing or os.path.dirname(path) in listed:
                return False
            if path in before and path in read:
                return False
            if entry != _FOLDER_ENTRY and path not in (written if path in before else self.written):
                return False
        return True

    def for_replay(self, context: str, effects: Effects, workspace: Workspace) -> Effects:
        """What a call found missing or empty may hold its context's own outputs by now."""
        written = self._paths[context, "written"]

        def others(paths: Any, is_own: Any) -> list[str]:
            return [p for p in paths if is_safe_to_look_up(p) and not is_own(workspace.resolve(p))]

        return effects._replace(
            missing=others(effects.missing, written.__contains__),
            listed=others(effects.listed, lambda top: any(is_within(p, top) for p in written)),
        )

    def _add(self, context: str, uses: dict[str, list[str]]) -> None:
        self.written.update(uses["written"])
        for kind, paths in uses.items():
            self._paths[context, kind].update(paths)
