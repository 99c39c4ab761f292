"""Code that reaches an open job with the calls that need it. Both client and donor use this."""

from __future__ import annotations

from typing import NamedTuple

from lull._values.msgpack import pack, unpack

# An item is then ["with-code", bytes, call], and those bytes are a packed list of increments.
_WITH_CODE = pack(["with-code", b"", None])[:-5]
_LENGTH_BYTES = 4
_LIST_HEAD = b"\xdd"

OWN_CODE = pack(None)
"""As the first increment, it stands for the code that the job was submitted with."""


class CodeLoadError(Exception):
    """Fails each call that needs an increment which could not be loaded."""


class Increment(NamedTuple):
    """What a bundle has gained. Its pickles continue the earlier ones, and share their memo."""

    declaration: str
    sources: list[str]
    pickles: bytes
    first_lines: list[int]


def code_header(sizes: list[int]) -> bytes:
    """Packed increments of these sizes follow it, and then the call."""
    array = _LIST_HEAD + len(sizes).to_bytes(_LENGTH_BYTES, "big")
    return _WITH_CODE + (len(array) + sum(sizes)).to_bytes(_LENGTH_BYTES, "big") + array


def split_code(item: bytes) -> tuple[bytes, bytes]:
    """Its code, which is empty if the job's own will do, and its call."""
    if not item.startswith(_WITH_CODE):
        return b"", item
    start = len(_WITH_CODE) + _LENGTH_BYTES
    end = start + int.from_bytes(item[len(_WITH_CODE) : start], "big")
    return item[start:end], item[end:]


def increments_in(code: bytes) -> list[Increment | None]:
    """None is the job's own code."""
    return [fields and Increment(*fields) for fields in unpack(code)] if code else [None]
