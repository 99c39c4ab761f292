"""Defines the format of increments: code that is added to a running job after its submission.

An increment is sent with the calls that need it. Both the client and donors use this module.
"""

from __future__ import annotations

from typing import NamedTuple

from lull._values.msgpack import pack, unpack

# An item is ["with-code", bytes, call]. Those bytes are a packed `CallContext`.
_WITH_CODE = pack(["with-code", b"", None])[:-5]
_LENGTH_BYTES = 4
_CONTEXT_HEAD = pack([b"", None, None, None])[:2]
_LIST_HEAD = b"\xdd"

# It comes first in the list of code that a call needs.
OWN_CODE = pack(None)
"""A placeholder for the code that a job began with, as opposed to functions sent later."""


class CodeLoadError(Exception):
    """The error for a call that needs added code (an increment) which the donor could not load."""


class Increment(NamedTuple):
    """New code and pickled objects that a pool sends to its running job, for later calls."""

    declaration: str
    sources: list[str]
    # These continue the job's earlier pickle stream, and share its memo.
    pickles: bytes
    first_lines: list[int]


def context_header(sizes: list[int], other_bytes: int) -> bytes:
    """Returns the MessagePack prefix that tells a donor where a call's `CallContext` ends.

    The context holds added code, changed variables and seeds, and precedes the call. `sizes` has
    the size in bytes of each packed `Increment` of code, and `other_bytes` is the total size of the
    context's other fields.
    """

    def length(number: int) -> bytes:
        return number.to_bytes(_LENGTH_BYTES, "big")

    array = _LIST_HEAD + length(len(sizes))
    head = _CONTEXT_HEAD + length(len(array) + sum(sizes)) + array
    # The header must be followed by packed increments of the given `sizes`, then `other_bytes`
    # bytes with the other fields of the `CallContext`, and then the call.
    return _WITH_CODE + length(len(head) + sum(sizes) + other_bytes) + head


def split_code(item: bytes) -> tuple[bytes, bytes]:
    """Splits what a donor receives into the extra code, variables and seeds, and the call itself.

    The first part, a packed `CallContext` or list of increments, is empty if there are no extras.
    """
    if not item.startswith(_WITH_CODE):
        return b"", item
    start = len(_WITH_CODE) + _LENGTH_BYTES
    end = start + int.from_bytes(item[len(_WITH_CODE) : start], "big")
    return item[start:end], item[end:]


def increments_in(code: bytes) -> list[Increment | None]:
    """Unpacks `CallContext.code` into a list of the pieces of code that a call needs.

    An `Increment` entry is code that was sent after the job began, such as another function. A None
    entry stands for the code that the job began with. Empty `code` gives `[None]`.
    """
    return [fields and Increment(*fields) for fields in unpack(code)] if code else [None]
