"""Tests whether a NumPy call keeps the low bits right for integers that overflowed 32 bits.

Sums, products and rearrangements do, while comparisons and quotients do not. So the call is
repeated in 64 bits, with other high bits in place of the lost ones, and the results are compared.
"""

from __future__ import annotations

import inspect
import itertools
from types import BuiltinMethodType, MethodType, ModuleType
from typing import Any, Callable

# These multipliers are odd and have no pattern, so that every high bit varies.
_MULTIPLIERS = (0x1E3779B97F4A7C15, 0x3F58476D1CE4E5B9)
_TRIAL_ARGUMENT_TYPES = (int, float, str, slice, range, type, type(None), type(...))


def keeps_low_bits(
    numpy: ModuleType,
    function: Any,
    args: list[Any],
    keywords: tuple[str, ...],
    is_wrapped: Callable[[Any], object],
    bits: int,
) -> bool:
    """Whether the low bits of a NumPy call's result are right although arguments have overflowed.

    `is_wrapped` tells which arguments have, so that only their low `bits` are right. `keywords`
    name the last arguments.
    """
    owner = function.__self__ if type(function) in (BuiltinMethodType, MethodType) else None
    if isinstance(owner, (numpy.ndarray, numpy.generic, numpy.ufunc)):
        function, args = getattr(type(owner), function.__name__), [owner, *args]
    if bits < 1 or not _is_repeatable(function):
        return False

    def result_with(high_bits: Callable[[Any], Any]) -> Any:
        def copy_of(value: Any) -> Any:
            if type(value) in (list, tuple):
                return type(value)(map(copy_of, value))
            if is_wrapped(value):
                wide = numpy.asarray(value).astype(numpy.int64, casting="same_kind")
                value = wide + (high_bits(wide) << bits)
            if type(value) is numpy.ndarray:
                # The trial must change nothing, and a call that does would spread the wrap unseen.
                value = value.view()
                value.flags.writeable = False
            elif not isinstance(
                value, (*_TRIAL_ARGUMENT_TYPES, numpy.generic, numpy.dtype, numpy.ufunc)
            ):
                raise TypeError("The call may run other code than NumPy's.")
            return value

        copies = copy_of(args)
        positional = len(copies) - len(keywords)
        result = function(*copies[:positional], **dict(zip(keywords, copies[positional:])))
        if not isinstance(result, (numpy.ndarray, numpy.generic)) or result.dtype.kind not in "iu":
            raise TypeError("Only NumPy's integers can be followed to their mask.")
        return result

    def scrambler(multiplier: int, offset: int, step: int) -> Callable[[Any], Any]:
        """Returns a function that makes up high bits for an array, in place of the lost ones.

        If `step` is 0, equal values stay equal. Negating `multiplier` reverses their order.
        """
        return lambda wide: (
            multiplier
            * (
                wide
                + offset
                + step * numpy.arange(wide.size, dtype=numpy.int64).reshape(wide.shape)
            )
        )

    try:
        with numpy.errstate(all="ignore"):
            plain, carries_high_bits = result_with(numpy.zeros_like), False
            for offset, step, sign in itertools.product((0, 1), (0, 1), (1, -1)):
                other = result_with(scrambler(sign * _MULTIPLIERS[offset], offset + 1, step))
                if other.shape != plain.shape or ((other ^ plain) & (2**bits - 1)).any():
                    return False
                carries_high_bits |= bool((other != plain).any())
    except Exception:
        return False
    # A result that never changes, as that of a search, may change for just the lost bits.
    return carries_high_bits


def _is_repeatable(function: Any) -> bool:
    """Whether a callable is one of NumPy's functions or methods, and draws no random numbers."""
    # Lull has wrapped some of NumPy's functions.
    original = inspect.unwrap(function)
    owner = getattr(original, "__objclass__", original)
    module = str(getattr(owner, "__module__", type(owner).__module__))
    return f"{module}.".startswith("numpy.") and not module.startswith("numpy.random")
