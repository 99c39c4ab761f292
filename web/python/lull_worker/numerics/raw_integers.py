"""Gives the default integer the submitter's 8 bytes, or notes where its 4 bytes show."""

from __future__ import annotations

import functools
from typing import Any, Callable

from lull_worker.notices import is_called_by_user, log_difference
from lull_worker.numerics.arguments import Parameter
from lull_worker.numerics.native import Native
from lull_worker.placeholders import refuse_in_former_job

_RAW_INTEGERS_NOTICE = (
    "Lull: in {}(), NumPy's default integer takes 4 bytes on donors, but 8 on your machine. "
    "If that matters, use np.int64."
)


def watch_raw_integers(native: Native) -> None:
    numpy = native.numpy
    defaults = (int, "int", numpy.long)

    def reading(original: Any, name: str, dtype: Parameter) -> Callable[..., Any]:
        @functools.wraps(original)
        def read(*args: Any, **kwargs: Any) -> Any:
            given = dtype.value_in(args, kwargs)
            is_named = not isinstance(given, numpy.dtype) and given in defaults
            if (is_named or given is numpy.dtype(int)) and is_called_by_user():
                # An array's own buffer still has 4 bytes for each.
                is_array = args and isinstance(args[0], (numpy.ndarray, memoryview))
                if not is_array:
                    refuse_in_former_job(f"the default integer in {name}()")
                    args, kwargs = dtype.replaced_in(args, kwargs, numpy.int64)
                elif is_named:
                    log_difference(_RAW_INTEGERS_NOTICE.format(name))
            return original(*args, **kwargs)

        return read

    def writing(original: Any) -> Callable[..., Any]:
        def write(array: Any, /, *args: Any, **kwargs: Any) -> Any:
            if array.dtype.char == "l" and is_called_by_user():
                refuse_in_former_job(f"the default integer in {original.__name__}()")
                array = array.astype(numpy.int64)
            return original(array, *args, **kwargs)

        return write

    def viewing(original: Any) -> Callable[..., Any]:
        def view(array: Any, /, *args: Any, **kwargs: Any) -> Any:
            result = original(array, *args, **kwargs)
            if array.dtype.char == "l" and result.itemsize != 4 and is_called_by_user():
                log_difference(_RAW_INTEGERS_NOTICE.format("view"))
            return result

        return view

    native.wrap_method(numpy.ndarray, "view", viewing)
    for name in ("frombuffer", "fromfile"):
        vars(numpy)[name] = reading(getattr(numpy, name), name, Parameter(1, "dtype"))
    numpy.memmap.__new__ = reading(numpy.memmap.__new__, "memmap", Parameter(2, "dtype"))
    for name in ("tobytes", "tofile"):
        native.wrap_method(numpy.ndarray, name, writing)
