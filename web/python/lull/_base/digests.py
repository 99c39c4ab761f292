"""Computes digests of values and files, to identify the inputs that a result depends on."""

from __future__ import annotations

import hashlib
import os
from typing import Any


def digest_of(*parts: Any) -> str:
    """Returns one digest of all `parts`. A part that is not `bytes` is hashed as `ascii(part)`."""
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
    """Replaces the working folder `folder` at the start of `text` with a fixed marker.

    A path into a project then keeps its digest when the project is moved.
    """
    rest = text.removeprefix(folder)
    return f"\0{rest}" if rest != text and rest[:1] in ("", os.sep) else text
