"""Applies what calls did with files, and reports where a local process would have seen otherwise.

Donors name these paths. They are only looked up here, and donors are not told the answer.
"""

from __future__ import annotations

import contextlib
import os
from collections.abc import Iterator, Sequence

from lull._base.errors import LullError, printable, warn
from lull._base.paths import JOURNAL_FOLDER, is_safe_to_look_up
from lull._files.hidden_files import CREDENTIAL_PATH
from lull._files.output_writer import BeginAppend, OutputWriter
from lull._files.workspace import Workspace
from lull._protocol.effects import Effects

_NOT_SHARED = (
    "looked for {}, which exists here but not on donors. If it needs it, use shared=, "
    "or outputs= to write there."
)
_OUTPUT_NOT_SHARED = (
    "depends on {}, but donors do not see the files in outputs=. "
    "Delete it, or add its folder to shared= too."
)
_OTHER_PATH = "looked for {}, which donors know by another path. For this one, pass mirror=True."
_OTHER_LINK = "looked for {}, through a link that donors lack. Name that in shared= or outputs=."
_OUTDATED = "depends on {}, which changed while it ran. Submit it once that file is final."
_NOT_AN_OUTPUT = "writes {}, which would stay on the donor. Add it or its folder to outputs=."
_LINK = "creates the link {}, but donors can return only files and folders."
_REMOVED = "removed or renamed {}, but donors cannot do that to your files. Do it in the script."
_NOT_LISTED = "listed a folder, but donors do not see {} in it. If it matters, add it to shared=."


class FileEffects:
    def __init__(self) -> None:
        self.writer = OutputWriter()
        self._warned: set[str] = set()
        self._lasting_error = ""

    def accepts(self, effects: Effects, workspace: Workspace) -> bool:
        """Whether `apply` would get as far as writing."""
        try:
            differences = {message for message, _ in _file_differences(effects, workspace)}
        except ValueError:
            return False
        is_refused = workspace.rules.is_strict and differences - {_NOT_LISTED}
        return not (is_refused or self._lasting_error)

    def require_exact(self, effects: Effects, workspace: Workspace, subject: str) -> None:
        """Raises unless `apply` would do just what a local process does."""
        for message, path in _file_differences(effects, workspace):
            text = printable(f"{subject} {_with_safe_advice(message, path).format(path[:300])}")
            # The donor may have cached what it found instead, which later calls use unseen.
            if message in (_NOT_SHARED, _NOT_LISTED):
                self._lasting_error = text
            raise LullError(text)
        if self._lasting_error:
            raise LullError(self._lasting_error)
        for name, _ in self.writer.plan(effects.written, workspace.outputs)[1]:
            raise LullError(f"{subject} writes {name[:200]!r}, which could be run or loaded here.")

    def apply(
        self,
        effects: Effects,
        workspace: Workspace,
        subject: str,
        begin_append: BeginAppend | None = None,
    ) -> None:
        for message, path in _file_differences(effects, workspace):
            wording = _with_safe_advice(
                message, path.removeprefix(workspace.cwd.replace(os.sep, "/"))
            )
            text = printable(f"{subject} {wording.format(path[:300])}")
            # Most listings are filtered, so the entry is often of no interest.
            if workspace.rules.is_strict and message != _NOT_LISTED:
                # The donor may have cached a default instead, which later calls use unseen.
                if message == _NOT_SHARED:
                    self._lasting_error = text
                raise LullError(text)
            if wording not in self._warned:
                self._warned.add(wording)
                warn(text)
        if self._lasting_error:
            raise LullError(self._lasting_error)
        self.write(effects, workspace, begin_append)

    def write(
        self, effects: Effects, workspace: Workspace, begin_append: BeginAppend | None = None
    ) -> None:
        """For effects that have been checked."""
        # Replacing a file whose current content was read loses nothing.
        self.writer.written -= {real for _, real in _resolved(effects.read, workspace)}
        self.writer.write(effects.written, workspace.outputs, begin_append)


def is_outdated(effects: Effects, workspace: Workspace) -> bool:
    """Whether the call would go differently with the files as they are now."""
    return any(message == _OUTDATED for message, _ in _file_differences(effects, workspace))


def _file_differences(effects: Effects, workspace: Workspace) -> Iterator[tuple[str, str]]:
    other_name = _OTHER_LINK if workspace.rules.mirrors else _OTHER_PATH
    for path, real in _resolved(effects.missing, workspace):
        if os.path.exists(real):
            reason = other_name if workspace.is_unknown_name(path) else _why_unseen(real, workspace)
            yield reason or _NOT_SHARED, path
    for path, real in _resolved(effects.read, workspace):
        if workspace.has_changed(real):
            yield _OUTDATED, path
    for path, real in _resolved(effects.unwritable, workspace):
        if os.path.isdir(os.path.dirname(real)):
            reason = other_name if workspace.is_unknown_name(path) else _OUTDATED
            yield reason if workspace.is_output(real) else _NOT_AN_OUTPUT, path
    for path, real in _resolved(effects.left_behind, workspace):
        yield _LINK if workspace.is_output(real) else _NOT_AN_OUTPUT, path
    for path, real in _resolved(effects.removed, workspace):
        if os.path.exists(real):
            yield _REMOVED, path
    for real, path in {real: path for path, real in _resolved(effects.listed, workspace)}.items():
        with contextlib.suppress(OSError):
            for name in os.listdir(real):
                entry = os.path.join(real, name)
                if name == JOURNAL_FOLDER or entry in workspace.links:
                    continue
                is_seen = entry in workspace.versions or entry in workspace.folders
                if not is_seen or (workspace.is_output(entry) and workspace.has_changed(entry)):
                    reason = None if name.startswith(".") else _why_unseen(entry, workspace)
                    yield reason or _NOT_LISTED, os.path.join(path, name)


def _with_safe_advice(message: str, path: str) -> str:
    if "shared=" in message and CREDENTIAL_PATH.search(path.replace(os.sep, "/")):
        return f"{message.partition('. ')[0]}. Keep it private if it holds credentials."
    return message


def _why_unseen(path: str, workspace: Workspace) -> str | None:
    if workspace.would_include(path):
        return _OUTDATED
    return _OUTPUT_NOT_SHARED if workspace.is_output(path) else None


def _resolved(paths: Sequence[str], workspace: Workspace) -> Iterator[tuple[str, str]]:
    safe = (path for path in paths if is_safe_to_look_up(path, workspace.drives))
    return ((path, workspace.resolve(path)) for path in safe)
