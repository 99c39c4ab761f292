"""Sends large data that many calls share, such as an array argument, only once per job.

The first call that needs such a piece of data contains it, and is called its carrier. Later calls
name the piece's hash and its carrier. Donors put the data back before Python decodes a call
(web/protocol/jobs/item-pieces.ts), so each call still gets its own copy.
"""

from __future__ import annotations

import hashlib
import threading
import weakref
from collections.abc import Iterable, Sequence
from typing import Union

from lull._jobs.boundaries import boundaries_in
from lull._protocol.increments import context_header
from lull._values.msgpack import pack

PIECE_BYTES_MIN = 16 * 1024
# These limit how much data donors keep for calls that have yet to be made.
_IDLE_CARRIERS_MAX = 16
_IDLE_CARRIER_BYTES_MAX = 32 * 2**20


class Piece:
    def __init__(self, data: bytes) -> None:
        self.data, self.digest = data, hashlib.sha256(data).digest()
        self.is_counted = False

    def __len__(self) -> int:
        return len(self.data)


ItemPart = Union[bytes, Piece]


class SplitItem:
    """A serialized call, split so that large data which other calls share can be sent only once.

    `weight` is its size in bytes, without the data that an earlier call already brings.
    """

    def __init__(
        self, context: Sequence[ItemPart] = (), call: Sequence[ItemPart] = (), weight: int = 0
    ) -> None:
        self._context, self._call, self.weight = context, call, weight
        self.size = sum(len(one) for one in call)

    def with_code(self, increments: Sequence[ItemPart]) -> list[ItemPart]:
        header = context_header(
            [len(one) for one in increments], sum(len(one) for one in self._context)
        )
        return [header, *increments, *self._context, *self._call]


def joined_parts(parts: Sequence[ItemPart]) -> bytes:
    return b"".join(part if isinstance(part, bytes) else part.data for part in parts)


class ItemSplitter:
    """Splits encoded calls into plain bytes and large pieces that calls can share.

    Equal pieces of waiting calls are the same object, so they take up memory only once.
    """

    def __init__(self) -> None:
        self._pieces: weakref.WeakValueDictionary[bytes, Piece] = weakref.WeakValueDictionary()

    def split(self, call: bytes, changes: list[ItemPart], streams: bytes) -> SplitItem:
        context, parts = [*changes, streams], self.cut(call)
        weight = 0
        for part in (*context, *parts):
            if isinstance(part, bytes) or not part.is_counted:
                weight += len(part)
            if isinstance(part, Piece):
                part.is_counted = True
        return SplitItem(context, parts, weight)

    def cut(self, data: bytes, bytes_min: int = PIECE_BYTES_MIN) -> list[ItemPart]:
        if len(data) < bytes_min:
            return [data]
        cuts = boundaries_in(data, PIECE_BYTES_MIN)
        parts: list[ItemPart] = []
        for start, end in zip(cuts, cuts[1:]):
            piece = Piece(data[start:end])
            parts.append(
                piece.data
                if len(piece) < bytes_min
                else self._pieces.setdefault(piece.digest, piece)
            )
        return parts


class Carriers:
    """Tracks a job's carriers, the items that contain pieces of data which other items refer to.

    Donors must keep a carrier's data for as long as other items may need it.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._by_digest: dict[bytes, int] = {}
        # The least recently used comes first.
        self._recent: dict[int, int] = {}
        """Maps the index of each recently used carrier to its size in bytes.

        A carrier is the first call sent with some large data, which donors keep for later calls.
        """
        # Calls are given by their indices.
        self._needed_by: dict[int, set[int]] = {}
        """Maps the index of each unfinished call to the indices of the carriers that it needs.

        Large data is sent only once, with the first call that uses it, which is its carrier.
        """

    def encode(self, index: int, parts: Sequence[ItemPart]) -> bytes:
        """Returns the bytes to send for a call, with references to large data sent before."""
        if all(isinstance(part, bytes) for part in parts):
            return joined_parts(parts)
        with self._lock:
            needed = self._needed_by[index] = set()
            nodes = [self._node(index, part, needed) for part in parts]
            item = pack(["pieces", nodes])
            for carrier in needed:
                self._recent[carrier] = self._recent.pop(carrier, len(item))
            return item

    def trim(self) -> None:
        """Forgets the least recently used carriers, so that donors can delete their data.

        This keeps at most `_IDLE_CARRIERS_MAX` carriers and `_IDLE_CARRIER_BYTES_MAX` bytes, but
        always the latest carrier. A later call that needs forgotten data sends it again.
        """
        with self._lock:
            recent = self._recent
            size = sum(recent.values())
            for carrier in list(recent)[:-1]:
                if len(recent) > _IDLE_CARRIERS_MAX or size > _IDLE_CARRIER_BYTES_MAX:
                    size -= recent.pop(carrier)
            self._by_digest = {key: at for key, at in self._by_digest.items() if at in recent}

    def forget(self) -> None:
        """Forgets which large values donors already have, so that later calls send them again."""
        with self._lock:
            self._by_digest, self._recent = {}, {}

    def on_return(self, index: int) -> None:
        with self._lock:
            self._needed_by.pop(index, None)

    def kept(self) -> Iterable[int]:
        with self._lock:
            return set(self._recent).union(*self._needed_by.values())

    def _node(self, index: int, part: ItemPart, needed: set[int]) -> object:
        if isinstance(part, bytes):
            return part
        is_sent = part.digest in self._by_digest
        needed.add(carrier := self._by_digest.setdefault(part.digest, index))
        return [part.digest, carrier, len(part)] if is_sent else [part.digest, part.data]
