"""Implements the subset of MessagePack that encoded values use, to avoid a dependency."""

from __future__ import annotations

import struct
from typing import Any

# The kinds of typed array in value-codec.ts, by item size.
_FLOAT_KINDS = {4: 6, 8: 7}
_TYPED_ARRAY = 4

_float64 = struct.Struct(">Bd")
_int32 = struct.Struct(">Bi")
_int64 = struct.Struct(">Bq")
_length = struct.Struct(">BI")
_NUMBERS = {0xCB: _float64, 0xD2: _int32, 0xD3: _int64}
_CONSTANTS = {0xC0: None, 0xC2: False, 0xC3: True}
# Processors differ in the sign of a computed NaN, and checked results are compared as bytes.
_NAN = _float64.pack(0xCB, float("nan"))


class FloatBuffer:
    """Little-endian floats that are serialized as bytes, but marked as being floats.

    The mark lets `compare={"close": x}` ignore rounding errors between two donors' results.
    """

    def __init__(self, data: bytes, itemsize: int) -> None:
        self.data = data
        self.itemsize = itemsize


def pack(node: Any) -> bytes:
    out = bytearray()
    _pack_all([node], out)
    return bytes(out)


def _pack_all(nodes: list[Any], out: bytearray) -> None:
    for node in nodes:
        kind = type(node)
        if kind is str:
            data = node.encode()
            if len(data) < 32:
                out.append(0xA0 | len(data))
            else:
                out += _length.pack(0xDB, len(data))
            out += data
        elif kind is float:
            out += _float64.pack(0xCB, node) if node == node else _NAN
        elif kind is int:
            if -32 <= node < 128:
                out.append(node & 0xFF)
            elif -(2**31) <= node < 2**31:
                out += _int32.pack(0xD2, node)
            else:
                out += _int64.pack(0xD3, node)
        elif kind is list:
            if len(node) < 16:
                out.append(0x90 | len(node))
            else:
                out += _length.pack(0xDD, len(node))
            _pack_all(node, out)
        elif kind is bytes:
            out += _length.pack(0xC6, len(node))
            out += node
        elif kind is FloatBuffer:
            out += _length.pack(0xC9, 1 + len(node.data))
            out += bytes((_TYPED_ARRAY, _FLOAT_KINDS[node.itemsize]))
            out += node.data
        else:
            out.append(0xC0 if node is None else 0xC3 if node else 0xC2)


def unpack(data: bytes) -> Any:
    (node,), end = _unpack_all(data, 0, 1)
    if end != len(data):
        raise ValueError("the length is wrong")
    return node


def _unpack_all(data: bytes, at: int, count: int) -> tuple[list[Any], int]:
    nodes: list[Any] = []
    node: Any
    for _ in range(count):
        head = data[at]
        if head < 0x80 or head >= 0xE0:
            node, at = head if head < 0x80 else head - 0x100, at + 1
        elif 0xA0 <= head < 0xC0:
            start, at = at + 1, at + 1 + head - 0xA0
            node = data[start:at].decode()
        elif head in _NUMBERS:
            number = _NUMBERS[head]
            node, at = number.unpack_from(data, at)[1], at + number.size
        elif 0x90 <= head < 0xA0:
            node, at = _unpack_all(data, at + 1, head - 0x90)
        elif head in _CONSTANTS:
            node, at = _CONSTANTS[head], at + 1
        else:
            length, start = _length.unpack_from(data, at)[1], at + _length.size
            at = start + length
            if head == 0xDD:
                node, at = _unpack_all(data, start, length)
            elif head == 0xDB:
                node = data[start:at].decode()
            elif head == 0xC6:
                node = data[start:at]
            elif head == 0xC9:
                node, at = data[start + 2 : at + 1], at + 1
            else:
                raise ValueError(f"unexpected byte {head:#x}")
        nodes.append(node)
    return nodes, at
