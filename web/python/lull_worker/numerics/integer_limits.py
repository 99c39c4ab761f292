"""Gives the user's code the limits of int64, and lets new default arrays hold them."""

from __future__ import annotations

import functools
from typing import Any, Callable

from lull_worker.notices import is_called_by_user
from lull_worker.numerics.arguments import Parameter
from lull_worker.numerics.native import Native
from lull_worker.numerics.widening import computes_in_default
from lull_worker.placeholders import refuse_in_former_job

_FILL_DTYPE = Parameter(2, "dtype")


def widen_limits(native: Native) -> None:
    numpy = native.numpy

    def limit(original: property) -> property:
        def read(info: Any) -> Any:
            value = original.__get__(info)
            if info.dtype.char != "l" or not is_called_by_user():
                return value
            refuse_in_former_job("np.iinfo(int)")
            return 2**63 - 1 if value > 0 else -(2**63)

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
