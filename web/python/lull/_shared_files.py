"""Lists the files of shared folders, and streams them to the gateway with their job."""

from __future__ import annotations

import json
import os
import pathlib
import posixpath
from collections.abc import Iterator
from typing import Any

from lull._errors import LullError

JOB_WITH_FILES = "application/vnd.lull.job-with-files"
_SHARED_FILES_MAX = 100_000
_UPLOAD_CHUNK_BYTES = 2**20


def expand_folders(shared: dict[str, Any]) -> dict[str, Any]:
    """Replaces each folder with the files below it."""
    files: dict[str, Any] = {}
    for name, source in shared.items():
        is_folder = not isinstance(source, bytes) and os.path.isdir(source)
        for path, file in _files_below(source, name) if is_folder else [(name, source)]:
            files[path] = file
            if len(files) > _SHARED_FILES_MAX:
                raise LullError(f"A job may share at most {_SHARED_FILES_MAX} files.", "too-large")
    return files


def _files_below(folder: str, name: str) -> Iterator[tuple[str, str]]:
    """Skips links, as the command line does: they may lead out of the folder."""
    for entry in sorted(os.scandir(folder), key=lambda entry: entry.name):
        path = posixpath.normpath(posixpath.join(name, entry.name))
        if entry.is_dir(follow_symlinks=False):
            yield from _files_below(entry.path, path)
        elif entry.is_file(follow_symlinks=False):
            yield path, entry.path


def job_with_files(job: bytes, files: dict[str, Any]) -> Iterator[bytes]:
    """A request body of the type JOB_WITH_FILES. A missing file raises before it is iterated."""
    # The size of a pipe is known only once it is read.
    sources = [
        file if isinstance(file, bytes) or os.path.isfile(file) else pathlib.Path(file).read_bytes()
        for file in files.values()
    ]
    sizes = [len(file) if isinstance(file, bytes) else os.path.getsize(file) for file in sources]
    head = json.dumps({"jobBytes": len(job), "shared": list(zip(files, sizes))}).encode()

    def chunks() -> Iterator[bytes]:
        buffer = bytearray(len(head).to_bytes(4, "big") + head + job)
        for source, size in zip(sources, sizes):
            for chunk in [source] if isinstance(source, bytes) else _file_chunks(source, size):
                buffer += chunk
                if len(buffer) >= _UPLOAD_CHUNK_BYTES:
                    yield bytes(buffer)
                    buffer.clear()
        yield bytes(buffer)

    return chunks()


def _file_chunks(path: str, size: int) -> Iterator[bytes]:
    try:
        with open(path, "rb") as file:
            while chunk := file.read(min(size, _UPLOAD_CHUNK_BYTES)):
                size -= len(chunk)
                yield chunk
    except OSError as error:
        raise LullError(f"{path} cannot be read: {error.strerror}.") from None
    if size > 0:
        raise LullError(f"{path} was changed while it was being sent.")
