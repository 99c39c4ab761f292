"""Applies the file writes of remote calls, unless a local run would have differed.

An untrusted donor supplies the list of paths that a call has used. So they are only looked up on
this machine, and the donor never learns the answer.
"""

from __future__ import annotations

import contextlib
import enum
import fnmatch
import functools
import os
import re
import sys
from collections.abc import Iterator, Sequence
from typing import Callable

from lull._base.errors import LullError, printable
from lull._base.paths import JOURNAL_FOLDER, is_safe_to_look_up, is_within
from lull._files.output_writer import BeginAppend, OutputWriter
from lull._files.workspace import Workspace
from lull._protocol.effects import ARGV_NAME, Effects

_CREDENTIAL_PATH = re.compile(
    r"(^|/)\.(aws|azure|config|docker|env(\.[^/]*)?|envrc|git|git-credentials|gnupg|kube|netrc"
    r"|npmrc|pgpass|pypirc|renviron|s3cfg|ssh)(/|$)",
    re.IGNORECASE,
)


class _Difference(enum.Enum):
    """A way in which a call's use of files on a donor differed from a local run.

    Each value is the template of a message for the user.
    """

    NOT_SHARED = (
        'looked for {0}, which exists here but not on donors. If it needs it, use shared=["{0}"], '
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
        "listed a folder, but donors do not see {} in it. Add that to shared=, "
        "or use glob with a pattern that leaves it out."
    )
    VARIABLE = "reads {}, which is set here but not on donors. Pass its value as an argument."
    CHANGED = (
        "changed {}, but donors have only a copy. Return the new values, or change a copy that the "
        "function makes. If nothing needs the change, use lull.Pool, which drops it."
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

    def accepts(self, effects: Effects, workspace: Workspace) -> bool:
        """Whether a donor's call can be accepted, as far as its use of files is concerned."""
        try:
            _refuse_differences(effects, workspace, "")
        except (LullError, ValueError):
            return False
        return True

    def require_exact(self, effects: Effects, workspace: Workspace, subject: str) -> None:
        """Raises LullError unless a donor's call used files exactly as a local call would."""
        _refuse_differences(effects, workspace, subject)
        for name, _ in self.writer.plan(effects.written, workspace.outputs)[1]:
            raise LullError(f"{subject} writes {name[:200]!r}, which could be run or loaded here.")

    def apply(
        self,
        effects: Effects,
        workspace: Workspace,
        subject: str,
        begin_append: BeginAppend | None = None,
    ) -> None:
        _refuse_differences(effects, workspace, subject)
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
    for index, below, data, is_appended, *_ in effects.written:
        path = os.path.normpath(os.path.join(top := workspace.outputs[index], below))
        if "\0" not in path and is_within(path, top) and is_within(os.path.realpath(path), top):
            yield path, data, is_appended


def _refuse_differences(effects: Effects, workspace: Workspace, subject: str) -> None:
    if workspace.rules.is_strict:
        for difference, path in _file_differences(effects, workspace):
            wording = _with_safe_advice(
                difference, path.removeprefix(workspace.cwd.replace(os.sep, "/"))
            )
            raise LullError(printable(f"{subject} {wording.format(path[:300])}"), "refused")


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
    for folder, matches in _listings(effects):
        for path, real in _resolved([folder], workspace):
            with contextlib.suppress(OSError), os.scandir(real) as entries:
                for entry in filter(matches, entries):
                    if reason := _why_unlisted(entry, workspace):
                        yield reason, os.path.join(path, entry.name)
    yield from ((_Difference.CHANGED, name) for name in effects.changed)
    for name in effects.variables:
        if name == ARGV_NAME and len(sys.argv) > 1:
            yield _Difference.VARIABLE, name
        elif name in os.environ:
            yield _Difference.VARIABLE, f"the environment variable {name}"


def _listings(effects: Effects) -> Iterator[tuple[str, Callable[[os.DirEntry[str]], bool]]]:
    """Yields each folder that a call has listed, with a test for the entries that it wanted."""
    for folder in dict.fromkeys(effects.listed):
        yield folder, bool
    for search in dict.fromkeys(effects.globbed):
        folder, _, wildcard = search.rstrip("/").rpartition("/")
        yield folder or "/", functools.partial(_matches_wildcard, wildcard, search.endswith("/"))


def _matches_wildcard(wildcard: str, only_folders: bool, entry: os.DirEntry[str]) -> bool:
    is_skipped = entry.name.startswith(".") and not wildcard.startswith(".")
    is_match = fnmatch.fnmatch(entry.name, wildcard) and not is_skipped
    return is_match and (entry.is_dir() or not only_folders)


def _why_unlisted(entry: os.DirEntry[str], workspace: Workspace) -> _Difference | None:
    path = entry.path
    is_current = not (workspace.is_output(path) and workspace.has_changed(path))
    if entry.name in (JOURNAL_FOLDER, "__pycache__") or path in workspace.links:
        return None
    if path in workspace.visible and is_current:
        return None
    return (
        None if entry.name[0] == "." else _why_unseen(path, workspace)
    ) or _Difference.NOT_LISTED


def _with_safe_advice(difference: _Difference, path: str) -> str:
    if difference in _REMEDIED_BY_SHARING and _CREDENTIAL_PATH.search(path.replace(os.sep, "/")):
        return (
            f"{difference.value.partition('. ')[0]}. Keep it private if it holds credentials, "
            "and pass strict=False if the result does not depend on it."
        )
    return difference.value


def _why_unseen(path: str, workspace: Workspace) -> _Difference | None:
    if workspace.would_include(path):
        return _Difference.OUTDATED
    return _Difference.OUTPUT_NOT_SHARED if workspace.is_output(path) else None


def _resolved(paths: Sequence[str], workspace: Workspace) -> Iterator[tuple[str, str]]:
    safe = (path for path in paths if is_safe_to_look_up(path, workspace.drives))
    return ((path, workspace.resolve(path)) for path in safe)
