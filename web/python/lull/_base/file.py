"""Defines `File`, an in-memory file that can be an item or a result of a job."""

from __future__ import annotations

import builtins


class File:
    """A file held in memory."""

    def __init__(self, name: str, data: str | builtins.bytes, type: str = "") -> None:
        self.name = name
        self.type = type
        self._data = data.encode() if isinstance(data, str) else bytes(data)
        self.size = len(self._data)

    def bytes(self) -> builtins.bytes:
        return self._data

    def text(self, encoding: str = "utf-8-sig") -> str:
        return self._data.decode(encoding)

    def __repr__(self) -> str:
        return f"<File {self.name!r}, {self.size} bytes>"
