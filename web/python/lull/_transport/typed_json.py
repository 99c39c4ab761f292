"""Converts values to and from the gateway's typed JSON.

Objects such as {"$date": ...} stand for the JavaScript values that plain JSON cannot express.
"""

from __future__ import annotations

import base64
import datetime
import json
import math
import os
import pathlib
from collections.abc import Sequence
from typing import Any

from lull._base.errors import LullError
from lull._base.file import File
from lull._values.encoder import SAFE_INTEGER_MAX
from lull._values.registry import with_article

_ATTACHED_BYTES_MIN = 4096


class Attachments:
    """Collects the larger binary values of a request, which follow its JSON as raw bytes."""

    def __init__(self) -> None:
        self.bytes: list[Any] = []
        self.files: list[Any] = []


def dump_fields(fields: dict[str, Any], attachments: Attachments | None = None) -> bytes:
    typed = {name: to_typed(value, name, attachments) for name, value in fields.items()}
    return json.dumps(typed).encode()


def to_typed(value: Any, path: str, attachments: Attachments | None = None) -> Any:
    if value is None or isinstance(value, (bool, str)):
        return value
    if isinstance(value, int):
        return int(value) if abs(value) <= SAFE_INTEGER_MAX else {"$integer": str(int(value))}
    if isinstance(value, float):
        return float(value) if math.isfinite(value) else {"$number": json.dumps(value)}
    if isinstance(value, dict):
        entries = [
            (key, to_typed(inner, f"{path}[{key!r}]", attachments)) for key, inner in value.items()
        ]
        if all(isinstance(key, str) and not key.startswith("$") for key in value):
            return dict(entries)
        return {"$map": [[to_typed(key, path), inner] for key, inner in entries]}
    if isinstance(value, (list, tuple, range)):
        return [
            to_typed(inner, f"{path}[{index}]", attachments) for index, inner in enumerate(value)
        ]
    if isinstance(value, (set, frozenset)):
        return {"$set": [to_typed(inner, path) for inner in value]}
    if isinstance(value, (bytes, bytearray, memoryview)):
        return {"$bytes": _attach(bytes(value), attachments.bytes if attachments else None)}
    if isinstance(value, (os.PathLike, File)):
        files = attachments.files if attachments else None
        if isinstance(value, os.PathLike):
            content = _attach(pathlib.Path(value), files)
            return {"$file": content, "name": os.path.basename(value), "type": ""}
        return {"$file": _attach(value.bytes(), files), "name": value.name, "type": value.type}
    if type(value).__name__ in ("NAType", "NaTType"):
        return None
    if isinstance(value, datetime.date):
        return {"$date": as_utc(value).isoformat().replace("+00:00", "Z")}
    if hasattr(value, "tolist"):
        return to_typed(value.tolist(), path)
    raise LullError(f"{path} cannot be sent: it is {with_article(type(value).__name__)}.")


def _attach(source: bytes | pathlib.Path, attached: list[Any] | None) -> int | str:
    """Adds large binary content to `attached`, and returns its index there.

    If the content is small or `attached` is None, it returns the content in base64 instead.
    """
    size = len(source) if isinstance(source, bytes) else source.stat().st_size
    if attached is None or size < _ATTACHED_BYTES_MIN:
        content = source if isinstance(source, bytes) else source.read_bytes()
        return base64.b64encode(content).decode()
    attached.append(source)
    return len(attached) - 1


def as_utc(value: datetime.date) -> datetime.datetime:
    if not isinstance(value, datetime.datetime):
        value = datetime.datetime(value.year, value.month, value.day)
    utc = datetime.timezone.utc
    return value.astimezone(utc) if value.tzinfo else value.replace(tzinfo=utc)


def load_typed(text: bytes, attachments: Sequence[bytes] = ()) -> Any:
    return json.loads(text, object_hook=lambda found: _from_typed(found, attachments))


def _from_typed(found: dict[str, Any], attachments: Sequence[bytes]) -> Any:
    key = next(iter(found), "")
    if not key.startswith("$"):
        return found
    content = found[key]
    if key == "$date":
        # Before Python 3.11, the parser takes at most six digits of a second.
        return datetime.datetime.fromisoformat(content[:-1][:26] + "+00:00")
    if key == "$integer":
        return int(content)
    if key == "$number":
        return float(content)
    if key == "$set":
        return {_hashable(element) for element in content}
    if key == "$map":
        return {_hashable(name): value for name, value in content}
    data = attachments[content] if isinstance(content, int) else base64.b64decode(content)
    return data if key == "$bytes" else File(found["name"], data, found["type"])


def _hashable(value: Any) -> Any:
    if isinstance(value, list):
        return tuple(_hashable(element) for element in value)
    return frozenset(value) if isinstance(value, set) else value
