"""Keeps backups of the user's files, so that `resume=` can undo and redo what calls wrote."""

from __future__ import annotations

import contextlib
import hashlib
import os
import pathlib
import shutil
from collections.abc import Iterable, Iterator

from lull._base.digests import content_digest, digest_of
from lull._resume.file_state import FOLDER_ENTRY, shared_digest

ABSENT = ""
_SMALL_FILE_BYTES = 2**16
_BLOCK_READ_BYTES = 2**20


def path_state(path: str) -> str:
    """Returns the digest of a file's content, `FOLDER_ENTRY` for a folder, or else `ABSENT`.

    If the path ends with a slash, it returns the digest of the names in that folder.
    """
    with contextlib.suppress(OSError):
        if path.endswith("/"):
            return digest_of(sorted(os.listdir(path)))
        if os.path.isfile(path):
            # A small file can change twice within one tick of its timestamps.
            is_small = os.path.getsize(path) < _SMALL_FILE_BYTES
            return content_digest(path) if is_small else shared_digest(path)
    return FOLDER_ENTRY if os.path.isdir(path) else ABSENT


def size_or_zero(path: str) -> int:
    return os.path.getsize(path) if os.path.isfile(path) else 0


def read_range(path: str, start: int, end: int) -> bytes:
    with contextlib.suppress(OSError), open(path, "rb") as file:
        file.seek(start)
        return file.read(end - start)
    return b""


def prefix_states(path: str, sizes: Iterable[int]) -> Iterator[str]:
    """Yields the digest of a file's first bytes for each of `sizes`, from the smallest up.

    These are the file's earlier digests, if it has only been appended to since.
    """
    digest = hashlib.sha256()
    with contextlib.suppress(OSError), open(path, "rb") as file:
        for size in sorted(sizes):
            while block := file.read(min(size - file.tell(), _BLOCK_READ_BYTES)):
                digest.update(block)
            yield digest.hexdigest()


class FileCopies:
    """A folder of backup copies, each of which is named by the digest of its content."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder

    def keep(self, path: str) -> str:
        """Tries to back up a file, and returns the digest of its content.

        If copying fails, as on a full disk, there is no backup, but the digest is still returned.
        """
        state = path_state(path)
        if state not in (ABSENT, FOLDER_ENTRY) and not (self.folder / state).exists():
            with contextlib.suppress(OSError):
                _copy_atomically(pathlib.Path(path), self.folder / state)
        return state

    def can_restore(self, path: str, state: str) -> bool:
        return state in (ABSENT, path_state(path)) or path_state(str(self.folder / state)) == state

    def restore(self, path: str, state: str) -> None:
        """Restores a file from the backup whose digest is `state`, or deletes it for `ABSENT`.

        The file's current content is backed up first.
        """
        if (present := self.keep(path)) == state:
            return
        if state != ABSENT:
            _copy_atomically(self.folder / state, pathlib.Path(path))
        elif present != FOLDER_ENTRY:
            os.unlink(path)
        elif not os.listdir(path):
            os.rmdir(path)


def _copy_atomically(source: pathlib.Path, target: pathlib.Path) -> None:
    # The name is fixed, so if this process is killed, the next run overwrites the leftover file.
    temporary = target.with_name(f".lull-{digest_of(target.name)}")
    target.parent.mkdir(parents=True, exist_ok=True)
    try:
        shutil.copy(source, temporary)
        temporary.replace(target)
    finally:
        temporary.unlink(missing_ok=True)
