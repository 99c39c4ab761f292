"""Compares a file that a donor wrote, which is untrusted, with the same file written locally."""

from __future__ import annotations

import io
import itertools
import re
import sys
import zipfile
import zlib

from lull._checking.comparison import Comparison

_NUMERIC_NPY_HEADER = re.compile(rb"(?s)\x93NUMPY\x01\x00..\{'descr': '([<>][fc]\d+)'[^\n]*\n")
_ELEMENTS_PER_COMPARISON = 2**20
_PNG_SIGNATURE = b"\x89PNG\r\n\x1a\n"
_PNG_METADATA_CHUNKS = (b"tEXt", b"iTXt", b"zTXt", b"tIME")


def content_difference(name: str, remote: bytes, local: bytes) -> str:
    """Returns a sentence about how a donor's file differs from the local one, or "" if they agree.

    Rounding errors in text and NumPy files are ignored, and so is the way a PNG is compressed.
    """
    if remote == local:
        return ""
    is_bounded = len(remote) <= 2 * len(local) + 1000
    if is_bounded and _is_text(local) and _is_text(remote):
        return _text_difference(name, remote, local)
    if _arrays_agree(remote, local) or (name.endswith(".npz") and _archives_agree(remote, local)):
        return ""
    if is_bounded and local.startswith(_PNG_SIGNATURE) and _pictures_agree(remote, local):
        return ""
    return f"{name} has other content on donors."


def _is_text(data: bytes) -> bool:
    try:
        return "\0" not in data.decode()
    except UnicodeError:
        return False


def _text_difference(name: str, remote: bytes, local: bytes) -> str:
    pairs = itertools.zip_longest(remote.splitlines(), local.splitlines(), fillvalue=b"")
    for number, (there, here) in enumerate(pairs, 1):
        if there != here:
            found = Comparison(there.decode(), here.decode()).difference
            if found:
                return found.replace("result", f"line {number} of {name}", 1)
    return ""


def _arrays_agree(remote: bytes, local: bytes) -> bool:
    """Whether two `.npy` files hold nearly the same numbers.

    Their headers must be equal, so the donor's header is never parsed.
    """
    header, numpy = _NUMERIC_NPY_HEADER.match(local), sys.modules.get("numpy")
    if not (header and numpy and len(remote) == len(local) and remote.startswith(header[0])):
        return False
    there, here = (
        numpy.frombuffer(data, header[1].decode(), offset=header.end()) for data in (remote, local)
    )
    step = _ELEMENTS_PER_COMPARISON
    return not any(
        Comparison(there[at : at + step], here[at : at + step]).difference
        for at in range(0, len(here), step)
    )


def _archives_agree(remote: bytes, local: bytes) -> bool:
    """Whether two `.npz` files hold nearly the same arrays.

    No member of the donor's archive is inflated beyond the size of its local counterpart.
    """
    if len(remote) > 2 * len(local):
        return False
    with zipfile.ZipFile(io.BytesIO(remote)) as there, zipfile.ZipFile(io.BytesIO(local)) as here:
        outlines = (
            [(one.filename, one.file_size, one.compress_type) for one in archive.infolist()]
            for archive in (there, here)
        )
        if next(outlines) != next(outlines):
            return False
        for member in here.infolist():
            with there.open(member.filename) as file:
                pair = file.read(member.file_size), here.read(member)
            if pair[0] != pair[1] and not _arrays_agree(*pair):
                return False
    return True


def _pictures_agree(remote: bytes, local: bytes) -> bool:
    (there, packed_there), (here, packed_here) = _png_parts(remote), _png_parts(local)
    try:
        pixels = zlib.decompress(packed_here)
        return (
            there == here
            and zlib.decompressobj().decompress(packed_there, len(pixels) + 1) == pixels
        )
    except zlib.error:
        return False


def _png_parts(data: bytes) -> tuple[list[bytes], bytes]:
    """Splits a PNG file into its chunks of display settings and its compressed pixel data."""
    start = len(_PNG_SIGNATURE)
    layout, pixels = [data[:start]], []
    while start < len(data):
        # A chunk has a length, a type, its content and a checksum.
        end = start + int.from_bytes(data[start : start + 4], "big") + 12
        if (kind := data[start + 4 : start + 8]) == b"IDAT":
            pixels.append(data[start + 8 : end - 4])
        elif kind not in _PNG_METADATA_CHUNKS:
            layout.append(data[start:end])
        start = end
    return layout, b"".join(pixels)
