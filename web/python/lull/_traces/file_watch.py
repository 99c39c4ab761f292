"""Finds the files that a call has changed on this machine, from audit events and open files."""

from __future__ import annotations

import builtins
import contextlib
import functools
import gc
import io
import os
import stat
import sys
from collections.abc import Iterator, Sequence
from typing import Any, Callable, NamedTuple

from lull._base.paths import is_within
from lull._traces.registrations import replacing_attribute

_WRITER_TYPES = (io.TextIOWrapper, io.BufferedWriter, io.BufferedRandom, io.FileIO)
_WRITE_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC
# Maps each audit event to the positions of its arguments that are paths which it may change.
PATH_EVENTS = {
    **dict.fromkeys(("open", "os.mkdir", "os.remove", "os.rmdir", "os.truncate"), (0,)),
    **dict.fromkeys(("os.chmod", "os.chown", "os.utime", "sqlite3.connect"), (0,)),
    **dict.fromkeys(("os.link", "os.symlink", "_winapi.CopyFile2"), (1,)),
    "os.rename": (0, 1),
}
_DESCRIPTORS_PROBED = 256


class WrittenFile(NamedTuple):
    """Describes how a call has written to one file that its `outputs=` covers."""

    offset: int | None
    """The file's size before the call if the call only appended to it, and otherwise None."""
    appended: bytes = b""
    """The bytes that the call appended through `open`. Other processes may have appended too."""


class ChangedPaths:
    """Tracks the paths that a call changes, except those that it creates and also removes."""

    def __init__(self, outputs: Sequence[str]) -> None:
        self._outputs = [os.path.realpath(output) for output in outputs]
        self._before: dict[str, tuple[int, ...] | None] = {}
        self._offsets: dict[str, int | None] = {}
        self._appended: dict[str, bytearray] = {}

    def note(self, event: str, arguments: tuple[Any, ...]) -> None:
        """Records the state of the paths that a `sys.audit` event is about to change."""
        if event == "open" and not arguments[2] & _WRITE_FLAGS:
            return
        for given in (arguments[at] for at in PATH_EVENTS[event]):
            if isinstance(given, int) or os.fsdecode(given) == os.devnull:
                continue
            path = os.path.realpath(os.fsdecode(given))
            self._before.setdefault(path, _signature(path))
            if event == "open" and arguments[2] & os.O_APPEND:
                self._offsets.setdefault(path, os.path.getsize(path) if os.path.isfile(path) else 0)
            elif event in ("open", "os.remove", "os.rename", "os.truncate"):
                self._offsets[path] = None

    @contextlib.contextmanager
    def recording_appends(self) -> Iterator[None]:
        plain_open = io.open

        def open_recording(*args: Any, **kwargs: Any) -> Any:
            file = plain_open(*args, **kwargs)
            raw = getattr(buffer := getattr(file, "buffer", file), "raw", buffer)
            if "a" in raw.mode and not isinstance(raw.name, int):
                self._record_writes(raw)
            return file

        owners = [one for one in (builtins, io) if self._outputs and one.open is plain_open]
        for owner in owners:
            vars(owner)["open"] = open_recording
        try:
            yield
        finally:
            for owner in owners:
                vars(owner)["open"] = plain_open

    def outside_outputs(self) -> str:
        """Returns a path that the call has created or changed outside its `outputs=`, or ""."""
        paths = (path for path in self._changed() if not self._is_output(path))
        return next((path for path in paths if os.path.lexists(path)), "")

    def removed(self) -> str:
        return next((path for path in self._changed() if not os.path.lexists(path)), "")

    def written(self) -> dict[str, WrittenFile]:
        """Returns the files that the call has written within its `outputs=`, by real path."""
        paths = [path for path in self._changed() if self._is_output(path)]
        # A folder that was moved into the outputs has brought its files.
        for moved in [path for path in paths if path in self._offsets]:
            paths += [os.path.join(top, name) for top, _, names in os.walk(moved) for name in names]
        return {
            path: WrittenFile(self._offsets.get(path), bytes(self._appended.get(path, b"")))
            for path in paths
            if os.path.isfile(path)
        }

    def _record_writes(self, raw: Any) -> None:
        recorded = self._appended.setdefault(os.path.realpath(os.fsdecode(raw.name)), bytearray())
        # A reference to the file would keep it from being flushed when it is dropped.
        descriptor = raw.fileno()

        def write(data: Any) -> int:
            count = os.write(descriptor, data)
            recorded.extend(memoryview(data).cast("B")[:count])
            return count

        raw.write = write

    def _changed(self) -> Iterator[str]:
        for path, before in self._before.items():
            # A file's times are too coarse to show that it was rewritten just now.
            is_rewritten = path in self._offsets and os.path.isfile(path)
            if is_rewritten or _signature(path) != before:
                yield path

    def _is_output(self, path: str) -> bool:
        is_above = os.path.isdir(path) and any(is_within(one, path) for one in self._outputs)
        return is_above or any(is_within(path, output) for output in self._outputs)


class OpenFiles:
    """Detects a call's writes to files that were already open, even if they are still buffered.

    A forked worker shares those files with the script, which may write to them at the same time. So
    this watches the worker's own file objects, and compares a file's size and modification time
    only if its descriptor has no such object.
    """

    def __init__(self) -> None:
        self._sizes, self._hooks = _writable_descriptors(), contextlib.ExitStack()
        files = [one for one in gc.get_objects() if _is_writer(one)] if self._sizes else []
        self._files = [file for file in files if _descriptor_of(file) in self._sizes]
        self._buffered_sizes = [_buffered_bytes(file) for file in self._files]
        self._written: list[Any] = []
        for file in self._files:
            if isinstance(file, io.FileIO):
                write = functools.partial(self._write_noting, file, file.write)
                self._hooks.enter_context(replacing_attribute(file, "write", write))
        self._observed = {file.fileno() for file in self._files}
        # A text file then passes each write to its buffer. Flushing it instead would write what
        # a forked worker has inherited.
        self._chunk_sizes = [(f, f._CHUNK_SIZE) for f in self._files if hasattr(f, "_CHUNK_SIZE")]
        for file, _ in self._chunk_sizes:
            file._CHUNK_SIZE = 1

    def finish(self) -> str:
        """Stops watching, and describes what the call did to open files, or returns "".

        An example is "left a file open for writing".
        """
        self._hooks.close()
        for file, size in self._chunk_sizes:
            with contextlib.suppress(ValueError):
                file._CHUNK_SIZE = size
        for file, buffered in zip(self._files, self._buffered_sizes):
            if file in self._written or _buffered_bytes(file) != buffered:
                return f"wrote to {getattr(file, 'name', 'a file')}, which was already open"
        sizes = _writable_descriptors()
        if any(sizes.get(one) != self._sizes[one] for one in self._sizes.keys() - self._observed):
            return "wrote to a file that was already open"
        return "left a file open for writing" if sizes.keys() - self._sizes.keys() else ""

    def _write_noting(self, file: Any, write: Callable[[Any], Any], data: Any) -> Any:
        self._written.append(file)
        return write(data)


def _signature(path: str) -> tuple[int, ...] | None:
    try:
        found = os.lstat(path)
    except (OSError, ValueError):
        return None
    is_file = stat.S_ISREG(found.st_mode)
    return found.st_mode, found.st_ino, *((found.st_size, found.st_mtime_ns) if is_file else ())


def _writable_descriptors() -> dict[int, tuple[int, int]]:
    """Maps each descriptor of a regular file open for writing to its size and modification time."""
    listed = os.listdir("/dev/fd") if os.path.isdir("/dev/fd") else range(_DESCRIPTORS_PROBED)
    found, standard = {}, set()
    for descriptor in sorted(map(int, listed)):
        with contextlib.suppress(OSError):
            status = os.fstat(descriptor)
            if descriptor <= 2:
                standard.add((status.st_dev, status.st_ino))
            # The script's output may be redirected to a file, and an unlinked one is temporary.
            is_lasting = status.st_nlink and (status.st_dev, status.st_ino) not in standard
            if stat.S_ISREG(status.st_mode) and is_lasting and _is_writable(descriptor):
                found[descriptor] = status.st_size, status.st_mtime_ns
    return found


def _is_writable(descriptor: int) -> bool:
    if sys.platform == "win32":
        return True
    import fcntl

    return bool(fcntl.fcntl(descriptor, fcntl.F_GETFL) & (os.O_WRONLY | os.O_RDWR))


def _is_writer(value: object) -> bool:
    return issubclass(type(value), _WRITER_TYPES)


def _descriptor_of(file: Any) -> int | None:
    try:
        return int(file.fileno()) if file.writable() else None
    except (OSError, ValueError):
        return None


def _buffered_bytes(file: Any) -> int | None:
    """Returns how many bytes wait in a file's buffer, or None if it is closed or has no buffer."""
    with contextlib.suppress(AttributeError, OSError, ValueError):
        while True:
            before, position = file.raw.tell(), file.tell()
            # Another process may have moved the position that they share.
            if file.raw.tell() == before:
                return int(position - before)
    return None
