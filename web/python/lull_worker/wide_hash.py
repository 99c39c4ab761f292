"""Computes `hash` as a 64-bit Python does, for code that uses the number itself."""

from __future__ import annotations

import functools
import math
import numbers
import sys
from types import CodeType, FunctionType
from typing import Any

from lull._traces.ownership import is_own_class
from lull_worker.notices import note_difference

_WIDE_MODULUS = 2**61 - 1
_HASH_MASK = 2**64 - 1
# The primes of xxHash, which CPython's tupleobject.c uses.
_PRIME_1, _PRIME_2, _PRIME_5 = 11400714785074694791, 14029467366897019727, 2870177450012600261
_HASH_DIFFERENCE = "hash() gives other numbers on donors. Use hashlib or zlib.crc32."


def uses_hash_values(code: CodeType) -> bool:
    """The hash of an object that only goes into sets and dictionaries affects just their order."""
    inner = (one for one in code.co_consts if type(one) is CodeType)
    is_used = "hash" in code.co_names and code.co_name not in ("__hash__", "__eq__")
    return is_used or any(map(uses_hash_values, inner))


def wide_hash(value: object, /) -> int:
    """Replaces `hash` in the user's modules."""
    # In a dictionary, an object must have the hash of the built-in values that it equals.
    return hash(value) if sys._getframe(1).f_code.co_name == "__hash__" else _hash_of(value)


def refused_hash(value: object, /) -> int:
    """Replaces `hash` for local workers, whose hashes of strings donors cannot know."""
    if sys._getframe(1).f_code.co_name not in ("__hash__", "__eq__"):
        note_difference(_HASH_DIFFERENCE)
    return hash(value)


def _hash_of(value: Any) -> int:
    native = hash(value)
    method: Any = type(value).__hash__
    if value is None:
        return 0xFCA86420
    if isinstance(value, (str, bytes)):
        # Any number will do, since each Python chooses its own. But 32 bits would collide.
        return native << 32 | hash(value * 2) & 0xFFFFFFFF
    if method is tuple.__hash__:
        state = _PRIME_5
        for part in value:
            state = state + _hash_of(part) * _PRIME_2 & _HASH_MASK
            state = (state << 31 & _HASH_MASK | state >> 33) * _PRIME_1 & _HASH_MASK
        return _signed_hash(state + (len(value) ^ _PRIME_5 ^ 3527539), 1546275796)
    if method is frozenset.__hash__:
        state = (len(value) + 1) * 1927868237
        for part in map(_hash_of, value):
            state = (state ^ (part ^ 89869747 ^ part << 16) * 3644798167) & _HASH_MASK
        return _signed_hash((state ^ state >> 11 ^ state >> 25) * 69069 + 907133923, 590923713)
    if isinstance(value, numbers.Rational):
        return _ratio_hash(int(value.numerator), int(value.denominator))
    if isinstance(value, float):
        return _ratio_hash(*value.as_integer_ratio()) if math.isfinite(value) else native
    if method is not object.__hash__:
        if type(method) is FunctionType and is_own_class(type(value)):
            number = int(_with_wide_hash(method)(value))
            return number if -(2**63) <= number < 2**63 and number != -1 else _hash_of(number)
        note_difference(_HASH_DIFFERENCE)
    return native


@functools.lru_cache(256)
def _with_wide_hash(method: FunctionType) -> FunctionType:
    variables = {**method.__globals__, "hash": _hash_of}
    return FunctionType(method.__code__, variables, closure=method.__closure__)


def _ratio_hash(numerator: int, denominator: int) -> int:
    size = abs(numerator) * pow(denominator, -1, _WIDE_MODULUS) % _WIDE_MODULUS
    return _signed_hash(-size if numerator < 0 else size, -2)


def _signed_hash(bits: int, instead_of_minus_one: int) -> int:
    number = (bits + 2**63 & _HASH_MASK) - 2**63
    return instead_of_minus_one if number == -1 else number
