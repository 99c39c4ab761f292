"""What the script and a local process tell each other."""

from __future__ import annotations

from typing import Any, NamedTuple


class Scope(NamedTuple):
    """What several calls have in common."""

    roots: bytes
    """A pickled list of their functions and classes, which calls name by negative numbers."""
    generators: list[str]
    digests: dict[int, str]
    """Of those generators, by their id or their number as a root."""
    changes: list[bytes]
    uses_numpy: bool = False
    catches_errors: bool = False
    """A chunk goes on after an error, and has a `RowFailure` in its place."""
    has_seed: bool = False


class CodeUpdate(NamedTuple):
    """The part of a bundle that a process lacks."""

    is_new: bool
    sources: list[str]
    pickles: bytes
    first_lines: list[int]
    paths: dict[str, str]
    """Of the source files, by their aliases."""
    importable: set[str]
    """The user's modules that have finished loading."""
    initializer: int | None
    warning_filters: list[tuple[Any, ...]]
    logging: dict[str, Any]


class Assignment(NamedTuple):
    call: bytes
    streams: tuple[list[bytes], int] | None
    scope: Scope | None = None
    """None if it is that of the last call."""
    code: CodeUpdate | None = None
    resumes: bool = False


class Printed(NamedTuple):
    stream: str
    data: bytes


class Reply(NamedTuple):
    outcome: bytes
    """The pickled value, or with a `traceback` the exception."""
    traceback: str = ""
    seconds: float = 0
    drawn: tuple[str, ...] = ()
    """The random sources that it has used. Known only with `resume=`."""


class Channel:
    """Behaves like a connection of multiprocessing, which only its own processes can inherit."""

    def __init__(self, reader: Any, writer: Any) -> None:
        self._reader, self._writer = reader, writer

    def send_bytes(self, data: bytes) -> None:
        self._writer.writelines([len(data).to_bytes(8, "little"), data])
        self._writer.flush()

    def recv_bytes(self) -> bytes:
        return self._read(int.from_bytes(self._read(8), "little"))

    def close(self) -> None:
        self._reader.close()
        self._writer.close()

    def _read(self, size: int) -> bytes:
        if len(data := bytes(self._reader.read(size))) < size:
            raise EOFError
        return data
