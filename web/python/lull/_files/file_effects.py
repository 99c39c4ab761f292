"""Applies the file writes of remote calls, and reports where a local run would have differed.

An untrusted donor supplies the list of paths that a call has used. So they are only looked up on
this machine, and the donor never learns the answer.
"""

from __future__ import annotations

import contextlib
import enum
import os
from collections.abc import Iterator, Sequence

from lull._base.errors import LullError, printable, warn
from lull._base.paths import JOURNAL_FOLDER, is_safe_to_look_up, is_within
from lull._files.hidden_files import CREDENTIAL_PATH
from lull._files.output_writer import BeginAppend, OutputWriter
from lull._files.workspace import Workspace
from lull._protocol.effects import Effects


class _Difference(enum.Enum):
    """A way in which a call's use of files on a donor differed from a local run.

    Each value is the template of a message for the user.
    """

    NOT_SHARED = (
        "looked for {}, which exists here but not on donors. If it needs it, use shared=, "
        "or outputs= to write there."
    )
    OUTPUT_NOT_SHARED = (
        "depends on {}, but donors do not see the files in outputs=. "
        "Delete it, or add its folder to shared= too."
    )
    OTHER_PATH = "looked for {}, which donors know by another path. For this one, pass mirror=True."
    OTHER_LINK = "looked for {}, through a link that donors lack. Name that in shared= or outputs=."
    OUTDATED = "depends on {}, which changed while it ran. Submit it once that file is final."
    NOT_AN_OUTPUT = "writes {}, which would stay on the donor. Add it or its folder to outputs=."
    LINK = "creates the link {}, but donors can return only files and folders."
    REMOVED = "removed or renamed {}, but donors cannot do that to your files. Do it in the script."
    NOT_LISTED = (
        "listed a folder, but donors do not see {} in it. If it matters, add it to shared=."
    )


_REMEDIED_BY_SHARING = {
    _Difference.NOT_SHARED,
    _Difference.OUTPUT_NOT_SHARED,
    _Difference.OTHER_LINK,
    _Difference.NOT_LISTED,
}


class FileEffects:
    def __init__(self) -> None:
        self.writer = OutputWriter()
        self._warned: set[str] = set()
        self._lasting_error = ""

    def accepts(self, effects: Effects, workspace: Workspace) -> bool:
        """Whether a donor's call can be accepted, as far as its use of files is concerned."""
        try:
            differences = {difference for difference, _ in _file_differences(effects, workspace)}
        except ValueError:
            return False
        is_refused = workspace.rules.is_strict and differences - {_Difference.NOT_LISTED}
        return not (is_refused or self._lasting_error)

    def require_exact(self, effects: Effects, workspace: Workspace, subject: str) -> None:
        """Raises LullError unless a donor's call used files exactly as a local call would."""
        for difference, path in _file_differences(effects, workspace):
            text = printable(f"{subject} {_with_safe_advice(difference, path).format(path[:300])}")
            # The donor may have cached a wrong answer, which later calls would use undetected.
            if difference in (_Difference.NOT_SHARED, _Difference.NOT_LISTED):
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
        for difference, path in _file_differences(effects, workspace):
            wording = _with_safe_advice(
                difference, path.removeprefix(workspace.cwd.replace(os.sep, "/"))
            )
            text = printable(f"{subject} {wording.format(path[:300])}")
            # Code usually filters a folder listing, so a missing entry is only worth a warning.
            if workspace.rules.is_strict and difference is not _Difference.NOT_LISTED:
                # The donor may have cached a default, which later calls would use undetected.
                if difference is _Difference.NOT_SHARED:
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
        """Writes the files that a call wrote on a donor to this machine."""
        # Replacing a file whose current content was read loses nothing.
        self.writer.written -= {real for _, real in _resolved(effects.read, workspace)}
        # The caller must have checked `effects` already.
        self.writer.write(effects.written, workspace.outputs, begin_append)


def is_outdated(effects: Effects, workspace: Workspace) -> bool:
    """Whether a file that a donor's call needed has changed or appeared since files were sent."""
    return any(
        difference is _Difference.OUTDATED
        for difference, _ in _file_differences(effects, workspace)
    )


def real_paths_of(paths: Sequence[str], workspace: Workspace) -> dict[str, str]:
    return dict(_resolved([path for path in paths if "\0" not in path], workspace))


def writes_of(effects: Effects, workspace: Workspace) -> Iterator[tuple[str, bytes | None, bool]]:
    """Yields the path, the data and the append flag of each write that a call made.

    A donor could name any path, so one that leads outside its entry of `outputs=` is skipped.
    """
    for index, below, data, is_appended in effects.written:
        path = os.path.normpath(os.path.join(top := workspace.outputs[index], below))
        if "\0" not in path and is_within(path, top) and is_within(os.path.realpath(path), top):
            yield path, data, is_appended


def _file_differences(effects: Effects, workspace: Workspace) -> Iterator[tuple[_Difference, str]]:
    other_name = _Difference.OTHER_LINK if workspace.rules.mirrors else _Difference.OTHER_PATH
    for path, real in _resolved(effects.missing, workspace):
        if os.path.exists(real):
            reason = other_name if workspace.is_unknown_name(path) else _why_unseen(real, workspace)
            yield reason or _Difference.NOT_SHARED, path
    for path, real in _resolved(effects.read, workspace):
        if workspace.has_changed(real):
            yield _Difference.OUTDATED, path
    for path, real in _resolved(effects.unwritable, workspace):
        if os.path.isdir(os.path.dirname(real)):
            reason = other_name if workspace.is_unknown_name(path) else _Difference.OUTDATED
            yield reason if workspace.is_output(real) else _Difference.NOT_AN_OUTPUT, path
    for path, real in _resolved(effects.left_behind, workspace):
        yield _Difference.LINK if workspace.is_output(real) else _Difference.NOT_AN_OUTPUT, path
    for path, real in _resolved(effects.removed, workspace):
        if os.path.exists(real):
            yield _Difference.REMOVED, path
    for real, path in {real: path for path, real in _resolved(effects.listed, workspace)}.items():
        with contextlib.suppress(OSError):
            for name in os.listdir(real):
                entry = os.path.join(real, name)
                if name == JOURNAL_FOLDER or entry in workspace.links:
                    continue
                is_seen = entry in workspace.versions or entry in workspace.folders
                if not is_seen or (workspace.is_output(entry) and workspace.has_changed(entry)):
                    reason = None if name.startswith(".") else _why_unseen(entry, workspace)
                    yield reason or _Difference.NOT_LISTED, os.path.join(path, name)


def _with_safe_advice(difference: _Difference, path: str) -> str:
    if difference in _REMEDIED_BY_SHARING and CREDENTIAL_PATH.search(path.replace(os.sep, "/")):
        return f"{difference.value.partition('. ')[0]}. Keep it private if it holds credentials."
    return difference.value


def _why_unseen(path: str, workspace: Workspace) -> _Difference | None:
    if workspace.would_include(path):
        return _Difference.OUTDATED
    return _Difference.OUTPUT_NOT_SHARED if workspace.is_output(path) else None


def _resolved(paths: Sequence[str], workspace: Workspace) -> Iterator[tuple[str, str]]:
    safe = (path for path in paths if is_safe_to_look_up(path, workspace.drives))
    return ((path, workspace.resolve(path)) for path in safe)
