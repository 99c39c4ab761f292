"""Keeps default integers out of the code of pandas and SciPy that would take them for int32.

Their compiled arithmetic cannot be checked, so it gets int64, as on other machines.
"""

from __future__ import annotations

import contextlib
import functools
from typing import Any, Callable

from lull._calls.import_hooks import when_imported
from lull_worker.numerics.dtype_tests import names_default


def widen_in_libraries(numpy: Any) -> None:
    changes = {
        "pandas": _widen_in_pandas,
        "scipy.ndimage": _widen_in_ndimage,
        "scipy.signal": _widen_in_signal,
        "scipy.sparse": _widen_in_sparse,
    }
    for name, change in changes.items():
        when_imported(name, functools.partial(_change_if_known, change, numpy))


def _change_if_known(change: Callable[[Any, Any], None], numpy: Any, module: Any) -> None:
    # A wheel of the user's may have other internals.
    with contextlib.suppress(AttributeError):
        change(numpy, module)


def _is_default_array(numpy: Any, value: Any) -> bool:
    return isinstance(value, numpy.ndarray) and value.dtype.char == "l"


def _widened(numpy: Any, value: Any) -> Any:
    return value.astype(numpy.int64) if _is_default_array(numpy, value) else value


def _widen_in_pandas(numpy: Any, pandas: Any) -> None:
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
            columns = [_widened(numpy, column) for column in columns]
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
    hashing._hash_ndarray = lambda values, *args: hash_array(_widened(numpy, values), *args)

    # NumPy then computes the differences.
    pandas.core.algorithms._diff_special.discard("int32")

    blocks = pandas.core.internals.blocks
    nullable_dtype = blocks.convert_dtypes

    def convert_dtypes(values: Any, *args: Any, **kwargs: Any) -> Any:
        dtype = nullable_dtype(values, *args, **kwargs)
        is_default = _is_default_array(numpy, values)
        return pandas.Int64Dtype() if is_default and type(dtype) is pandas.Int32Dtype else dtype

    blocks.convert_dtypes = convert_dtypes


def _widen_in_ndimage(numpy: Any, ndimage: Any) -> None:
    original = ndimage._ni_support._get_output

    def get_output(output: Any, given: Any, *args: Any, **kwargs: Any) -> Any:
        if output is None and _is_default_array(numpy, given) and not kwargs.get("complex_output"):
            output = numpy.int64
        return original(output, given, *args, **kwargs)

    ndimage._ni_support._get_output = get_output


def _widen_in_signal(numpy: Any, signal: Any) -> None:
    def widening(original: Any) -> Callable[..., Any]:
        @functools.wraps(original)
        def call(in1: Any, in2: Any, *args: Any, **kwargs: Any) -> Any:
            operands = (_widened(numpy, numpy.asanyarray(one)) for one in (in1, in2))
            return original(*operands, *args, **kwargs)

        return call

    # `convolve` calls `correlate`, or computes in floats.
    for name in ("correlate", "convolve2d", "correlate2d"):
        vars(signal)[name] = vars(signal._signaltools)[name] = widening(vars(signal)[name])


def _widen_in_sparse(numpy: Any, sparse: Any) -> None:
    base = sparse._base._spbase
    multiply, index_dtype_of = base._matmul_dispatch, base._get_index_dtype

    def get_index_dtype(matrix: Any, arrays: Any = (), *args: Any, **kwargs: Any) -> Any:
        """Indexes that would stay int64 elsewhere must not become an int32, which wraps."""
        dtype = index_dtype_of(matrix, arrays, *args, **kwargs)
        given = (arrays,) if isinstance(arrays, numpy.ndarray) else arrays
        has_default = any(_is_default_array(numpy, numpy.asarray(one)) for one in given)
        return numpy.long if has_default and dtype is numpy.intc else dtype

    def set_attribute(matrix: Any, name: str, value: Any) -> None:
        object.__setattr__(matrix, name, _widened(numpy, value) if name == "data" else value)

    sparse._data._data_matrix.__setattr__ = set_attribute
    base._get_index_dtype = get_index_dtype
    base._matmul_dispatch = lambda matrix, other: multiply(matrix, _widened(numpy, other))
