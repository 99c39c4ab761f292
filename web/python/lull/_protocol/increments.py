"""Code that reaches an open job with the calls that need it. Both client and donor use this."""

from __future__ import annotations

from typing import NamedTuple

from lull._values.msgpack import pack, unpack

# An item is ["with-code", bytes, call]. Those bytes are a packed `CallContext`, or before revision
# 10 a packed list of increments.
_WITH_CODE = pack(["with-code", b"", None])[:-5]
_LENGTH_BYTES = 4
_CONTEXT_HEAD = pack([b"", None, None, None])[:2]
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


def context_header(sizes: list[int], other_bytes: int) -> bytes:
    """Packed increments of these sizes follow it, then the context's other fields, and the call."""

    def length(number: int) -> bytes:
        return number.to_bytes(_LENGTH_BYTES, "big")

    array = _LIST_HEAD + length(len(sizes))
    head = _CONTEXT_HEAD + length(len(array) + sum(sizes)) + array
    return _WITH_CODE + length(len(head) + sum(sizes) + other_bytes) + head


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
