"""Lets the user's tests of a dtype go as on machines where `int` means int64.

Libraries get NumPy's own answers, by which they choose their compiled code.
"""

from __future__ import annotations

import functools
from typing import Any, Callable

from lull_worker.notices import is_called_by_user, log_difference
from lull_worker.numerics.native import Native

_DTYPE_NOTICE = (
    "Lull: NumPy's default integer is not int64 on donors, so a comparison of dtypes went the "
    "other way. Use np.issubdtype(dtype, np.integer), or create the array with dtype=np.int64."
)
# In CPython's `PyTypeObject`.
_TYPE_COMPARE = 25


def adapt_dtype_tests(native: Native) -> None:
    numpy = native.numpy
    default, int64 = numpy.dtype(int), numpy.dtype(numpy.int64)
    is_equal, is_subdtype = numpy.dtype.__eq__, numpy.issubdtype

    def comparing(original: Any) -> Callable[..., Any]:
        def compare(dtype: Any, other: Any, /) -> Any:
            if dtype is int64 and names_default(other) and is_called_by_user():
                other = int64
            # To say yes would skip a conversion such as `if x.dtype != np.int64: x = x.astype(…)`.
            elif dtype is default and is_called_by_user() and is_equal(int64, other) is True:
                log_difference(_DTYPE_NOTICE)
            return original(dtype, other)

        return compare

    @functools.wraps(is_subdtype)
    def issubdtype(arg1: Any, arg2: Any) -> Any:
        is_int64 = names_default(arg2) and is_called_by_user() and is_subdtype(arg1, numpy.int64)
        return is_int64 or is_subdtype(arg1, arg2)

    native.slot("Int64Type").value, native.slot("Int64Dtype").value = id(numpy.int64), id(int64)
    native.slot("CompareDtypes").value = native.words(id(numpy.dtype))[_TYPE_COMPARE]
    native.slot("CompareInPython").value = native.slot_for_method(_TYPE_COMPARE, "__eq__")
    for cls in (type(default), type(int64)):
        for name in ("__eq__", "__ne__"):
            native.wrap_method(cls, name, comparing)
        native.words(id(cls))[_TYPE_COMPARE] = native.function("compareDtypes")
    vars(numpy)["issubdtype"] = issubdtype


def names_default(dtype: Any) -> bool:
    return dtype is int or (type(dtype) is str and dtype == "int")
