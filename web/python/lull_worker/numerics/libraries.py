"""Keeps default integers out of the code of pandas and SciPy that would take them for int32.

Their compiled arithmetic cannot be checked, so it gets int64, as on other machines.
"""

from __future__ import annotations

import contextlib
import functools
import sys
from typing import Any, Callable

from lull._base.import_hooks import when_imported
from lull_worker.numerics.dtype_tests import names_default
from lull_worker.numerics.native import Native


def widen_in_libraries(native: Native) -> None:
    numpy = native.numpy
    adapt_when_imported("scipy.ndimage", _widen_in_ndimage, numpy)
    adapt_when_imported("scipy.signal", _widen_in_signal, numpy)
    adapt_when_imported("scipy.sparse", _widen_in_sparse, numpy)
    adapt_when_imported("scipy.io.matlab", _widen_in_matlab, numpy)
    adapt_when_imported("scipy.spatial", _widen_in_spatial, native)
    adapt_when_imported("pandas", _widen_in_pandas, numpy)


def adapt_when_imported(name: str, change: Callable[[Any, Any], None], given: Any) -> None:
    def change_if_known(module: Any) -> None:
        # A wheel of the user's may have other internals.
        with contextlib.suppress(AttributeError):
            change(given, module)

    when_imported(name, change_if_known)


def is_default_array(numpy: Any, value: Any) -> bool:
    return isinstance(value, numpy.ndarray) and value.dtype.char == "l"


def widened_default(numpy: Any, value: Any) -> Any:
    return value.astype(numpy.int64) if is_default_array(numpy, value) else value


def _widen_in_pandas(numpy: Any, pandas: Any) -> None:
    """Default integers become int64 where values enter, so that no column or index holds them."""
    core, lib = pandas.core, pandas._libs.lib

    def entering(original: Any) -> Callable[..., Any]:
        def enter(*args: Any, **kwargs: Any) -> Any:
            args = tuple(widened_default(numpy, one) for one in args)
            return widened_default(numpy, original(*args, **kwargs))

        return enter

    def inferring(original: Any) -> Callable[..., Any]:
        """pandas keeps the size of NumPy's scalars."""

        def infer(objects: Any, **kwargs: Any) -> Any:
            result = original(objects, **kwargs)
            if result.dtype.kind in "iufc" and numpy.long in set(map(type, objects)):
                wide = [numpy.int64(one) if type(one) is numpy.long else one for one in objects]
                return original(numpy.array(wide, object), **kwargs)
            return result

        return infer

    def naming(original: Any) -> Callable[..., Any]:
        return lambda dtype: original(numpy.int64 if names_default(dtype) else dtype)

    core.arrays.integer.IntegerArray.__init__ = entering(core.arrays.numeric.NumericArray.__init__)
    wraps = {
        core.construction.array: entering,
        core.construction.sanitize_array: entering,
        core.internals.blocks.maybe_coerce_values: entering,
        core.arrays.numeric._coerce_to_data_and_mask: entering,
        core.util.hashing._hash_ndarray: entering,
        lib.maybe_convert_objects: inferring,
        core.dtypes.common.pandas_dtype: naming,
    }
    wrappers = {id(one): functools.wraps(one)(wrap(one)) for one, wrap in wraps.items()}
    # Its modules have imported them by name.
    for name, module in list(sys.modules.items()):
        if name.partition(".")[0] == "pandas":
            variables = vars(module)
            variables.update(
                {k: wrappers[id(v)] for k, v in variables.items() if id(v) in wrappers}
            )


def _widen_in_matlab(numpy: Any, matlab: Any) -> None:
    original = matlab._mio5.to_writeable
    matlab._mio5.to_writeable = lambda source: widened_default(numpy, original(source))


def _widen_in_spatial(native: Native, spatial: Any) -> None:
    numpy = native.numpy

    def counting(original: Any) -> Callable[..., Any]:
        def count(
            tree: Any,
            other: Any,
            r: Any,
            p: Any = 2.0,
            weights: Any = None,
            cumulative: bool = True,
        ) -> Any:
            if weights is not None or tree.n * getattr(other, "n", 0) < 2**31:
                return original(tree, other, r, p, weights, cumulative)
            # Weights are added as floats, which are exact up to 2**53.
            ones = numpy.ones(tree.n), numpy.ones(other.n)
            counts = numpy.int64(original(tree, other, r, p, ones, cumulative))
            return counts if counts.ndim else int(counts)

        return count

    native.wrap_method(spatial.cKDTree, "count_neighbors", counting)


def _widen_in_ndimage(numpy: Any, ndimage: Any) -> None:
    original = ndimage._ni_support._get_output

    def get_output(output: Any, given: Any, *args: Any, **kwargs: Any) -> Any:
        if output is None and is_default_array(numpy, given) and not kwargs.get("complex_output"):
            output = numpy.int64
        return original(output, given, *args, **kwargs)

    ndimage._ni_support._get_output = get_output


def _widen_in_signal(numpy: Any, signal: Any) -> None:
    def widening(original: Any) -> Callable[..., Any]:
        @functools.wraps(original)
        def call(in1: Any, in2: Any, *args: Any, **kwargs: Any) -> Any:
            operands = (widened_default(numpy, numpy.asanyarray(one)) for one in (in1, in2))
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
        has_default = any(is_default_array(numpy, numpy.asarray(one)) for one in given)
        return numpy.long if has_default and dtype is numpy.intc else dtype

    def set_attribute(matrix: Any, name: str, value: Any) -> None:
        object.__setattr__(matrix, name, widened_default(numpy, value) if name == "data" else value)

    sparse._data._data_matrix.__setattr__ = set_attribute
    base._get_index_dtype = get_index_dtype
    base._matmul_dispatch = lambda matrix, other: multiply(matrix, widened_default(numpy, other))
