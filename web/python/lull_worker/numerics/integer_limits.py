"""Keeps the limits of int64 usable as sentinels, although the default integer is narrower."""

from __future__ import annotations

import functools
import operator
import sys
from typing import Any, Callable

from lull._values.msgpack import FloatBuffer
from lull._values.validation import CONTAINER_TAGS
from lull_worker.notices import differences, is_called_by_user, log_once
from lull_worker.numerics.arguments import Parameter
from lull_worker.numerics.native import Native
from lull_worker.numerics.widening import computes_in_default

_FILL_DTYPE = Parameter(2, "dtype")
# The encoded dtypes that have 64 bits for the caller.
_WIDE_DTYPES = {"=i4": "<i8", "<i8": "<i8", "<f8": "<f8"}
_LIMIT_NOTICE = (
    "Lull: np.iinfo(int) has 32 bits on donors, in arrays and in arithmetic. "
    "If your values may exceed that, use np.int64."
)


class DefaultLimit(int):
    """A sentinel that fits into the default arrays, but compares and returns as int64's limit."""

    has_copies = False

    def __int__(self) -> int:
        """NumPy calls this to store it, after which it is a number like any other."""
        self.has_copies = True
        return self.real

    @property
    def wide(self) -> int:
        return 2**63 - 1 if self.real > 0 else -(2**63)

    def __repr__(self) -> str:
        return repr(self.wide)

    def __reduce__(self) -> tuple[Any, ...]:
        return int, (int(self),)

    def _compare(self, compare: Callable[[Any, Any], Any], other: Any) -> Any:
        is_beyond = type(other) in (int, float) and not -(2**31) <= other < 2**31
        return compare(self.wide if is_beyond else self.real, other)

    __lt__ = functools.partialmethod(_compare, operator.lt)
    __le__ = functools.partialmethod(_compare, operator.le)
    __gt__ = functools.partialmethod(_compare, operator.gt)
    __ge__ = functools.partialmethod(_compare, operator.ge)


default_limit = functools.cache(DefaultLimit)
"""Cleared after each result, so that what one call stores does not affect another's."""


def widen_copies(node: list[Any], limit: DefaultLimit) -> None:
    """Keeps the copies of a limit in an encoded result equal to that limit, which returns wide."""
    tag = node[0]
    if tag == "floats":
        node[1] = _widened_elements("<f8", node[1], limit)[1]
    elif tag == "numpy.array" and node[1] in _WIDE_DTYPES:
        node[1], node[3] = _widened_elements(node[1], node[3], limit)
    elif tag == "numpy.scalar" and node[1] in _WIDE_DTYPES and node[2] == limit:
        node[1:] = _WIDE_DTYPES[node[1]], ["int", hex(limit.wide)]
    for at, part in enumerate(node):
        if type(part) is list:
            widen_copies(part, limit)
        elif part == limit and (tag in CONTAINER_TAGS or tag == "instance"):
            node[at] = float(limit.wide) if type(part) is float else ["int", hex(limit.wide)]


def _widened_elements(dtype: str, data: Any, limit: DefaultLimit) -> tuple[str, Any]:
    is_float, wide = type(data) is FloatBuffer, _WIDE_DTYPES[dtype]
    values = sys.modules["numpy"].frombuffer(data.data if is_float else data, dtype).astype(wide)
    if not (is_copy := values == limit.real).any():
        return dtype, data
    values[is_copy] = limit.wide
    return wide, FloatBuffer(values.tobytes(), 8) if is_float else values.tobytes()


def widen_limits(native: Native) -> None:
    numpy = native.numpy

    def limit(original: property) -> property:
        def read(info: Any) -> Any:
            value = original.__get__(info)
            if info.dtype.char != "l" or not is_called_by_user():
                return value
            if differences.are_refused:
                # A default array that cannot hold it raises, whereas `DefaultLimit` may mislead.
                return DefaultLimit(value).wide
            log_once(_LIMIT_NOTICE)
            return default_limit(value)

        return property(read)

    def filling(original: Any, is_like: bool = True) -> Callable[..., Any]:
        def fill(*args: Any, **kwargs: Any) -> Any:
            try:
                return original(*args, **kwargs)
            except OverflowError:
                dtype = _FILL_DTYPE.value_in(args, kwargs)
                if dtype is None and is_like and args:
                    dtype = numpy.asarray(args[0]).dtype
                if numpy.dtype(dtype).char != "l":
                    raise
            args, kwargs = _FILL_DTYPE.replaced_in(args, kwargs, numpy.int64)
            return original(*args, **kwargs)

        return fill

    def choosing(original: Any) -> Callable[..., Any]:
        def where(condition: Any, /, *choices: Any) -> Any:
            try:
                return original(condition, *choices)
            except OverflowError:
                if not computes_in_default(numpy, choices):
                    raise
            return original(condition, *(numpy.asanyarray(one, numpy.int64) for one in choices))

        return where

    numpy.iinfo.min, numpy.iinfo.max = limit(numpy.iinfo.min), limit(numpy.iinfo.max)
    native.wrap_function(numpy.full_like, filling)
    native.wrap_function(numpy.where, choosing)
    vars(numpy)["full"] = functools.wraps(numpy.full)(filling(numpy.full, is_like=False))
