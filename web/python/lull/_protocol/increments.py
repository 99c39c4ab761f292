"""Defines the format of increments: code that is added to a running job after its submission.

An increment is sent with the calls that need it. Both the client and donors use this module.
"""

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
"""A marker that, as the first increment, stands for the code that the job was submitted with."""


class CodeLoadError(Exception):
    """The error for a call that needs added code (an increment) which the donor could not load."""


class Increment(NamedTuple):
    """The sources and pickles that a pool has added to a job's code since an earlier version.

    Its pickles continue the earlier pickle stream, and share its memo.
    """

    declaration: str
    sources: list[str]
    pickles: bytes
    first_lines: list[int]


def context_header(sizes: list[int], other_bytes: int) -> bytes:
    """Returns the bytes that begin an item whose call has a `CallContext`.

    They must be followed by packed increments of the given `sizes`, then `other_bytes` bytes with
    the context's other fields, and then the call.
    """

    def length(number: int) -> bytes:
        return number.to_bytes(_LENGTH_BYTES, "big")

    array = _LIST_HEAD + length(len(sizes))
    head = _CONTEXT_HEAD + length(len(array) + sum(sizes)) + array
    return _WITH_CODE + length(len(head) + sum(sizes) + other_bytes) + head


def split_code(item: bytes) -> tuple[bytes, bytes]:
    """Splits an item into its packed `CallContext` (or list of increments) and its encoded call.

    The first part is empty if the item needs only the code that the job was submitted with.
    """
    if not item.startswith(_WITH_CODE):
        return b"", item
    start = len(_WITH_CODE) + _LENGTH_BYTES
    end = start + int.from_bytes(item[len(_WITH_CODE) : start], "big")
    return item[start:end], item[end:]


def increments_in(code: bytes) -> list[Increment | None]:
    """Unpacks a list of increments, in which None stands for the job's original code."""
    return [fields and Increment(*fields) for fields in unpack(code)] if code else [None]
