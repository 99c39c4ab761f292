"""pandas for jobs that predate the current rules, whose columns hold default integers.

Those jobs must end with the answers that they began with, so this never changes.
"""

from __future__ import annotations

import functools
from typing import Any, Callable

from lull_worker.numerics.dtype_tests import names_default
from lull_worker.numerics.libraries import is_default_array, widened_default


def adapt_pandas_as_formerly(numpy: Any, pandas: Any) -> None:
    def widened(dtype: Any) -> Any:
        if type(dtype) is dict:
            return {column: widened(one) for column, one in dtype.items()}
        return numpy.int64 if names_default(dtype) else dtype

    def widening(original: Any) -> Callable[..., Any]:
        """To pandas, an int32 column such as `dt.year` has the dtype `int` already."""

        @functools.wraps(original)
        def astype(values: Any, /, dtype: Any, *args: Any, **kwargs: Any) -> Any:
            return original(values, widened(dtype), *args, **kwargs)

        return astype

    for cls in (pandas.core.generic.NDFrame, pandas.Index):
        cls.astype = widening(cls.astype)

    construction = pandas.core.internals.construction
    columns_of = construction._homogenize

    def homogenize(*args: Any) -> Any:
        """A column would share the block of an int32 beside it, and so its dtype."""
        columns, references = columns_of(*args)
        if any(getattr(column.dtype, "char", None) == "i" for column in columns):
            columns = [widened_default(numpy, column) for column in columns]
        return columns, references

    construction._homogenize = homogenize
    select = pandas.DataFrame.select_dtypes

    @functools.wraps(select)
    def select_dtypes(frame: Any, /, *args: Any, **kwargs: Any) -> Any:
        """Asking for int64 is the usual way to find columns of integers."""
        frame = frame.copy(deep=False)
        for position, dtype in enumerate(frame.dtypes):
            if isinstance(dtype, numpy.dtype) and dtype.char == "l":
                frame.isetitem(position, frame.iloc[:, position].astype(numpy.int64))
        return select(frame, *args, **kwargs)

    pandas.DataFrame.select_dtypes = select_dtypes

    hashing = pandas.core.util.hashing
    hash_array = hashing._hash_ndarray
    hashing._hash_ndarray = lambda values, *args: hash_array(widened_default(numpy, values), *args)

    # NumPy then computes the differences.
    pandas.core.algorithms._diff_special.discard("int32")

    blocks = pandas.core.internals.blocks
    nullable_dtype = blocks.convert_dtypes

    def convert_dtypes(values: Any, *args: Any, **kwargs: Any) -> Any:
        dtype = nullable_dtype(values, *args, **kwargs)
        is_default = is_default_array(numpy, values)
        return pandas.Int64Dtype() if is_default and type(dtype) is pandas.Int32Dtype else dtype

    blocks.convert_dtypes = convert_dtypes
