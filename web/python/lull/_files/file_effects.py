"""Applies what calls did with files, and reports where a local process would have seen otherwise.

Donors name these paths. They are only looked up here, and donors are not told the answer.
"""

from __future__ import annotations

import contextlib
import os
import pathlib
import threading
from collections.abc import Iterator, Sequence

from lull._calls.effects import Effects
from lull._display import printable
from lull._errors import LullError, warn
from lull._files.output_writer import OutputWriter
from lull._files.workspace import Workspace

_NOT_SHARED = "looked for {}, which exists here but not on donors. Add it to shared=."
_OUTPUT_NOT_SHARED = (
    "looked for {}, but donors do not see the files in outputs=. Delete it, or add its folder to "
    "shared= too. Calls see the output of others only once the pool has been idle in between."
)
_OUTDATED = "needs {}, which another call has changed. Wait until the pool is idle in between."
_NOT_AN_OUTPUT = "writes {}, which would stay on the donor. Add it or its folder to outputs=."
_REMOVED = "removed or renamed {}, but donors cannot do that to your files. Do it in the script."
_NOT_LISTED = "listed a folder, but donors do not see {} in it. If it matters, add it to shared=."


class FileEffects:
    def __init__(self, workspace: Workspace, is_strict: bool) -> None:
        self.workspace, self._is_strict = workspace, is_strict
        self._writer = OutputWriter(workspace.outputs)
        self._warned: set[str] = set()
        self._lock = threading.Lock()

    def apply(self, effects: Effects, name: str) -> None:
        with self._lock:
            for message, path in self._differences(effects):
                text = printable(f"{name}() {message.format(path[:300])}")
                # Most listings are filtered, so the entry is often of no interest.
                if self._is_strict and message != _NOT_LISTED:
                    raise LullError(text)
                if message not in self._warned:
                    self._warned.add(message)
                    warn(text)
            self._writer.write(effects.written)

    def _differences(self, effects: Effects) -> Iterator[tuple[str, str]]:
        shared, written = self.workspace.versions, self._writer.written
        for path, real in self._resolved(effects.missing):
            if real in shared and self._is_output(real):
                yield _OUTDATED, path
            elif os.path.exists(real):
                yield _OUTPUT_NOT_SHARED if self._is_output(real) else _NOT_SHARED, path
        for path, real in self._resolved(effects.read):
            if real in shared and real in written:
                yield _OUTDATED, path
        for path, real in self._resolved(effects.unwritable):
            if os.path.isdir(os.path.dirname(real)):
                yield _OUTDATED if self._is_output(real) else _NOT_AN_OUTPUT, path
        yield from ((_NOT_AN_OUTPUT, path) for path in effects.left_behind)
        yield from ((_REMOVED, path) for path in effects.removed)
        for path, real in self._resolved(effects.listed):
            if _NOT_LISTED not in self._warned and (entry := self._unseen_entry(real)):
                yield _NOT_LISTED, os.path.join(path, entry)

    def _resolved(self, paths: Sequence[str]) -> Iterator[tuple[str, str]]:
        for path in paths:
            # On Windows, looking up such a path would contact a server of the donor's choice.
            if os.name != "nt" or not path.startswith(("/", "\\")):
                yield path, self.workspace.resolve(path)

    def _is_output(self, path: str) -> bool:
        return any(pathlib.Path(path).is_relative_to(top) for top in self.workspace.outputs)

    def _unseen_entry(self, folder: str) -> str | None:
        with contextlib.suppress(OSError):
            for name in os.listdir(folder):
                path = os.path.join(folder, name)
                is_seen = path in self.workspace.versions or path in self.workspace.folders
                if not is_seen or path in self._writer.written:
                    return name
        return None
