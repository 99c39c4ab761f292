"""Digests of all that a result depends on."""

from __future__ import annotations

import hashlib
import os
from typing import Any


def digest_of(*parts: Any) -> str:
    """Of bytes, and of plain values by their text."""
    digest = hashlib.sha256()
    for part in parts:
        data = part if isinstance(part, bytes) else ascii(part).encode()
        digest.update(len(data).to_bytes(8, "big"))
        digest.update(data)
    return digest.hexdigest()[:32]


def content_digest(source: bytes | str | os.PathLike[str]) -> str:
    if isinstance(source, bytes):
        return hashlib.sha256(source).hexdigest()
    digest = hashlib.sha256()
    with open(source, "rb") as file:
        while chunk := file.read(2**20):
            digest.update(chunk)
    return digest.hexdigest()


def files_digest(files: dict[str, Any]) -> str:
    return digest_of(sorted((name, content_digest(source)) for name, source in files.items()))


def without_working_folder(text: str, folder: str) -> str:
    """So that a path into a project has the same digest after that has moved."""
    rest = text.removeprefix(folder)
    return f"\0{rest}" if rest != text and rest[:1] in ("", os.sep) else text
