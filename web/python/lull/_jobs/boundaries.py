"""Finds where the large values in an encoded call begin and end.

Cutting there turns equal values into equal pieces, which are sent only once. A wrong boundary does
no harm except that more data is sent.
"""

from __future__ import annotations

import re

_FIXED_SIZES = {0xCB: 9, 0xD2: 5, 0xD3: 9}
_ARRAY32, _BIN32, _EXT32 = 0xDD, 0xC6, 0xC9
_PICKLE_START = re.compile(b"\x80[\x04\x05]")
# Matches the header of a pickle frame, or of bytes or text between frames, after a few opcodes.
_PICKLE_BLOCK = re.compile(b".{0,3}?(?:[\x95\x96\x8d\x8e](.{8})|[BX](.{4}))", re.DOTALL)


def boundaries_in(item: bytes, bytes_min: int) -> list[int]:
    """Returns the start and end offsets of an encoded item's values of at least `bytes_min` bytes.

    The offsets are in ascending order, and always include 0 and the item's length.
    """
    found = {0, len(item)}

    def skip_nodes(at: int, count: int) -> int:
        for _ in range(count):
            start, head = at, item[at]
            if 0xA0 <= head < 0xC0:
                at += 1 + head - 0xA0
            elif 0x90 <= head < 0xA0:
                at = skip_nodes(at + 1, head - 0x90)
            elif head <= 0xC3 or head >= 0xE0 or head in _FIXED_SIZES:
                at += _FIXED_SIZES.get(head, 1)
            else:
                length, content = int.from_bytes(item[at + 1 : at + 5], "big"), at + 5
                if head == _ARRAY32:
                    at = skip_nodes(content, length)
                else:
                    at = content + length + (head == _EXT32)
                if head == _BIN32 and length >= bytes_min:
                    found.update(_pickle_blocks(item, content, at))
            if at - start >= bytes_min:
                found.update((start, at))
        return at

    skip_nodes(0, 1)
    return sorted(found)


def _pickle_blocks(item: bytes, start: int, end: int) -> list[int]:
    """Returns the offsets at which to cut a pickle, so that data which calls share is sent once.

    For example, the array in `partial(fit, data, alpha=0.1)` is cut from the rest.
    """
    offsets, at = [], start + 2
    if _PICKLE_START.match(item, start):
        # The cuts are at both ends of the pickle's frames and large strings.
        while block := _PICKLE_BLOCK.match(item, at, end):
            at = block.end() + int.from_bytes(block[1] or block[2], "little")
            offsets += [block.end(), at] if at <= end else []
            at = min(at, end)
    return offsets
