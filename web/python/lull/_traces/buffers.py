"""Hashes large or simple data at the speed of compiled code, and without copying all of it."""

from __future__ import annotations

import gc
import hashlib
import marshal
import operator
import sys
import zlib
from collections.abc import Iterable
from typing import Any, Callable

ATOM_TYPES = frozenset({type(None), bool, int, float, complex, str, bytes, type(...)})
_PLAIN_TYPES = ATOM_TYPES | {tuple, list, dict}
_MUTABLE_PLAIN_TYPES = (list, dict)
_PLAIN_DEPTH_MAX = 4
_PLAIN_LENGTH_MAX = 2**18
_CHECKSUM_BLOCK_BYTES = 2**18
# Later versions record which objects are interned or shared, which differs between processes.
_MARSHAL_VERSION = 2


def short_digest(data: bytes) -> bytes:
    return hashlib.blake2b(data, digest_size=16).digest()


def atom_digest(value: Any) -> bytes:
    if type(value) is bytes:
        return buffer_digest(value)
    if type(value) is str and len(value) > _CHECKSUM_BLOCK_BYTES:
        pieces = (
            value[at : at + _CHECKSUM_BLOCK_BYTES]
            for at in range(0, len(value), _CHECKSUM_BLOCK_BYTES)
        )
        return _blocks_digest(marshal.dumps(piece, _MARSHAL_VERSION) for piece in pieces)
    return short_digest(marshal.dumps(value, _MARSHAL_VERSION))


def plain_digest(
    values: Any, note_mutable: Callable[[Iterable[object]], None] | None = None
) -> bytes | None:
    """Hashes a sequence of numbers, strings and the like, or of small containers of them.

    It returns None if the data is too large, too deeply nested or of other types. It passes the
    lists and dictionaries that it finds to `note_mutable`.
    """
    level = values
    for _ in range(_PLAIN_DEPTH_MAX):
        kinds = set(map(type, level))
        if not kinds <= _PLAIN_TYPES or sum(map(operator.length_hint, level)) > _PLAIN_LENGTH_MAX:
            break
        if kinds <= ATOM_TYPES:
            return short_digest(marshal.dumps(values, _MARSHAL_VERSION))
        if note_mutable:
            note_mutable(one for one in level if type(one) in _MUTABLE_PLAIN_TYPES)
        level = gc.get_referents(*level)
    return None


def buffer_digest(source: Any) -> bytes:
    with memoryview(source) as view:
        if not (view.c_contiguous and view.nbytes):
            return short_digest(view.tobytes())
        data = view.cast("B")
        blocks = (
            data[at : at + _CHECKSUM_BLOCK_BYTES]
            for at in range(0, len(data), _CHECKSUM_BLOCK_BYTES)
        )
        return _blocks_digest(blocks)


def array_digest(array: Any) -> bytes:
    """Digests a NumPy array's elements in row-major order, whatever its memory layout.

    The array must not hold Python objects.
    """
    numpy = sys.modules["numpy"]
    if not array.nbytes:
        return short_digest(b"")
    length = max(_CHECKSUM_BLOCK_BYTES // array.itemsize, 1)
    if array.flags.c_contiguous:
        flat = array.reshape(-1)
        blocks = (flat[at : at + length] for at in range(0, array.size, length))
    else:
        blocks = _strided_blocks(array, length)
    return _blocks_digest(block.view(numpy.uint8) for block in blocks)


def _strided_blocks(array: Any, length: int) -> Any:
    for at in range(0, array.size, length):
        yield array[at : at + length].copy() if array.ndim == 1 else array.flat[at : at + length]


def _blocks_digest(blocks: Iterable[Any]) -> bytes:
    """Digests blocks of bytes by their lengths and CRC-32 checksums.

    A checksum is enough, since this detects only accidental changes. In WebAssembly, a
    cryptographic hash is several times slower.
    """
    return short_digest(b"".join(b"%d %d," % (len(one), zlib.crc32(one)) for one in blocks))
