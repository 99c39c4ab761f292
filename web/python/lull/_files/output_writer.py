"""Writes the files that calls return. Donors choose the file names, so no name is trusted."""

from __future__ import annotations

import contextlib
import os
import pathlib
import re
import stat
import sys
from collections.abc import Sequence
from typing import Any, Callable

from lull._base.errors import LullError, notify, warn
from lull._base.paths import is_link, is_within
from lull._files.quarantine import Quarantine, quarantined_path
from lull._values.registry import require_type

_FILES_PER_CALL_MAX = 100_000
_WARNINGS_PER_CALL_MAX = 5
_PATH_BYTES_MAX = 1024
_DATE_MS_MAX = 2**43
_SPECIAL_CHARACTER = re.compile(r"[\\\x00-\x1f\x7f-\x9f]")
# On Windows, these are drives, streams, wildcards, devices or aliases of other names.
_SPECIAL_ON_WINDOWS = re.compile(
    r'[:<>"|?*]|~\d|[. ]$|^(con\w*\$|con|prn|aux|nul|(com|lpt)[\d\xb9\xb2\xb3]) *(\.|$)', re.I
)
_PYTHON_CODE = (".py", ".pyc", ".pyd", ".pyw", ".pth", ".so", ".ipynb")
# The empty suffix is included because a shell also runs scripts that lack "#!".
_PROGRAM_SUFFIXES = ("", ".bash", ".bat", ".cmd", ".com", ".command", ".exe", ".ps1", ".sh", ".zsh")
# The first bytes of scripts, ELF binaries, and single-architecture and universal Mach-O binaries.
_PROGRAM_MAGIC = (b"#!", b"\x7fELF", b"\xcf\xfa\xed\xfe", b"\xca\xfe\xba\xbe")
_EXECUTABLE = 0o111

BeginAppend = Callable[[int, str, bytes], bytes]
"""A callback that runs before each append, and returns the bytes that still need to be written.

It takes the index of the write within its call, the path and the data.
"""


class OutputWriter:
    def __init__(self) -> None:
        self.written: set[str] = set()
        self._quarantine = Quarantine()

    def write(
        self, files: Sequence[Any], outputs: list[str], begin_append: BeginAppend | None = None
    ) -> None:
        """Writes a call's files into `outputs`, or writes nothing if any name is refused.

        `outputs` must be absolute paths that contain no links.
        """
        checked, quarantined = self.plan(files, outputs)
        for at, (path, data, is_appended, date) in enumerate(checked):
            try:
                if begin_append and is_appended and data:
                    data = begin_append(at, path, data)
                self._write(path, data, is_appended)
                for ms in date[:1]:
                    os.utime(path, ns=(min(max(ms, 0), _DATE_MS_MAX) * 10**6,) * 2)
            except OSError as error:
                raise LullError(f"{path} cannot be written: {error.strerror}.", "storage") from None
        for below, path in quarantined[:_WARNINGS_PER_CALL_MAX]:
            # This bypasses `warnings`. If it were silenced, the user could mistake an older file
            # with the original name for this output.
            notify(
                f"warning: {below[:200]!r} could be run or loaded here, so it is saved as "
                f"{path}. To allow it, name it in the outputs."
            )

    def plan(
        self, files: Sequence[Any], outputs: list[str]
    ) -> tuple[list[tuple[str, Any, bool, Any]], list[tuple[str, str]]]:
        """Checks a call's files without writing them, and returns the writes and the renamed files.

        A write is `(path, data, is_appended, date)`. A file that could be run or loaded here is
        renamed, and is listed as `(original name, path in quarantine)`.
        """
        if len(files) > _FILES_PER_CALL_MAX:
            raise LullError(f"A call may write {_FILES_PER_CALL_MAX} files.", "too-large")
        checked, quarantined = [], []
        for index, below, data, is_appended, *date in files:
            output, data = outputs[index], data and require_type(data, bytes)
            path = _checked_path(output, below)
            # Outputs may be nested, as in [".", "run.py"]. The innermost one is exempt from
            # quarantine, whichever of them the donor refers to.
            nearest = max((top for top in outputs if is_within(path, top)), key=len)
            names = [name for name in path[len(nearest) :].split(os.sep) if name]
            if (
                any(
                    name.startswith(".") or name.casefold().endswith(_PYTHON_CODE) for name in names
                )
                or _fault_along(output, below)
                or self._quarantine.applies(nearest, names, data, is_appended)
            ):
                if data is None:
                    continue
                path = _checked_path(output, quarantined_path(below))
                if fault := _fault_along(output, quarantined_path(below)):
                    raise LullError(f"A call wrote {below[:200]!r}, which is refused: {fault}.")
                quarantined.append((below, path))
            checked.append((path, data, is_appended, date))
        return checked, quarantined

    def _write(self, path: str, data: bytes | None, is_appended: bool) -> None:
        os.makedirs(path if data is None else os.path.dirname(path), exist_ok=True)
        if data is None:
            return
        if is_appended:
            _append_whole(path, data)
        else:
            if path in self.written:
                warn(f"Several calls wrote {path}. It has the content that arrived last.")
            _replace_atomically(path, data)
        self.written.add(path)


def _checked_path(output: str, below: str) -> str:
    if fault := _file_fault(output):
        raise LullError(f"A call wrote {output}, which is refused: {fault}.")
    is_long = len(os.fsencode(require_type(below, str))) > _PATH_BYTES_MAX
    names = below.split("/") if below else []
    if is_long or not all(_is_plain_name(name) for name in names):
        fault = "its name is too long" if is_long else "that is not a plain file name"
        raise LullError(f"A call wrote {below[:200]!r}, which is refused: {fault}.")
    return os.path.join(output, *names)


def _is_plain_name(name: str) -> bool:
    is_special = _SPECIAL_CHARACTER.search(name) or (
        sys.platform == "win32" and _SPECIAL_ON_WINDOWS.search(name)
    )
    return name not in ("", ".", "..") and not is_special


def _fault_along(path: str, below: str) -> str:
    for name in below.split("/") if below else ():
        path = os.path.join(path, name)
        if fault := _file_fault(path):
            return fault
    return ""


def _file_fault(path: str) -> str:
    if not os.path.lexists(path):
        return ""
    found = os.lstat(path)
    if is_link(found):
        return "it would follow a link"
    if stat.S_ISDIR(found.st_mode):
        return ""
    if not stat.S_ISREG(found.st_mode) or found.st_nlink > 1:
        return "it would change a device, a pipe or a hard link"
    return "it would change a program" if found.st_mode & _EXECUTABLE and _is_program(path) else ""


def _is_program(path: str) -> bool:
    """Whether a file looks like a program, judging by its suffix and its first bytes.

    The execute bit alone is not enough, because some mounts set it on every file.
    """
    if os.path.splitext(path)[1].casefold() in _PROGRAM_SUFFIXES or not os.access(path, os.R_OK):
        return True
    with open(path, "rb") as file:
        return file.read(4).startswith(_PROGRAM_MAGIC)


def _copy_mode(source: str, target: str) -> None:
    """Copies the permissions of `source` to `target`, without the execute bits.

    Data from a donor must not be executable. Errors are ignored, as some mounts have no modes.
    """
    with contextlib.suppress(OSError):
        os.chmod(target, stat.S_IMODE(os.stat(source).st_mode) & ~_EXECUTABLE)


def _append_whole(path: str, data: bytes) -> None:
    size = os.path.getsize(path) if os.path.exists(path) else 0
    try:
        with open(path, "ab") as file:
            _copy_mode(path, path)
            file.write(data)
    except OSError:
        with contextlib.suppress(OSError):
            os.truncate(path, size)
        raise


def remove_partial_files(before: float, folder: str) -> None:
    """Deletes Lull's temporary files in `folder` that were last modified before the time `before`.

    A run leaves one behind if it is killed between writing an output and renaming it.
    """
    with contextlib.suppress(OSError):
        for file in pathlib.Path(folder).glob(".lull-" + "[0-9a-f]" * 16):
            if file.lstat().st_mtime < before:
                file.unlink()


def _replace_atomically(path: str, data: bytes) -> None:
    temporary = os.path.join(os.path.dirname(path), f".lull-{os.urandom(8).hex()}")
    try:
        with open(temporary, "xb") as file:
            _copy_mode(path, temporary)
            file.write(data)
        os.replace(temporary, path)
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(temporary)
