"""Repeats an operation in 64 bits when NumPy's default integer has overflowed in it.

Results that fit stay as they are, since compiled libraries expect the default to be the type of
indexes. An existing array cannot be widened, so writing too large a value to it is refused.
"""

from __future__ import annotations

from typing import Any, Callable

from lull_worker.numerics.arguments import Parameter
from lull_worker.numerics.explicit_int32 import explicit_dtype
from lull_worker.numerics.native import Native, Wrap
from lull_worker.numerics.overflow_reports import OverflowReports
from lull_worker.placeholders import refuse_in_former_job

_PRODUCTS = ("dot", "inner", "vdot", "convolve", "correlate", "cross")
# With the position of `dtype` after the array. `out` follows it.
_REDUCTIONS = {"reduce": 1, "accumulate": 1, "reduceat": 2}
# What `sum` and `prod` compute in on other machines. NumPy chooses the rest correctly.
_ACCUMULATORS = {"i": "l", "B": "Q", "H": "Q", "I": "Q", "L": "Q"}
# `noteLowestNegated` of integer-loops.ts stores this in the slot "Overflowed".
_LOWEST_NEGATED = 2


class Widening:
    def __init__(self, native: Native) -> None:
        self.reports = OverflowReports()
        self._native, self._numpy = native, native.numpy
        self._overflowed = native.slot("Overflowed")

    def wrap_operations(self) -> None:
        """Those that reach the checked loops other than by a call of a ufunc, or not at all."""
        native, numpy = self._native, self._numpy
        for name, position in _REDUCTIONS.items():
            native.wrap_method(numpy.ufunc, name, self._reduction(position))
        # `ndarray.sum` and `prod` were bound to the original method.
        vars(numpy._core._methods).update(umr_sum=numpy.add.reduce, umr_prod=numpy.multiply.reduce)
        native.wrap_method(numpy.ufunc, "outer", self._outer)
        native.wrap_method(numpy.ufunc, "at", self._at)
        for name in _PRODUCTS:
            native.wrap_function(getattr(numpy, name), self._product)
        native.wrap_method(numpy.ndarray, "dot", self._product)
        native.wrap_function(numpy.einsum, self._einsum)
        native.wrap_method(numpy.ndarray, "astype", self._astype)
        native.wrap_method(numpy.ndarray, "view", self._view)

    def recover_ufunc(self, ufunc: Any, outcome: Any, /, *args: Any, **kwargs: Any) -> Any:
        """`outcome` is the wrapped result, or an OverflowError."""
        return self._recover(ufunc, ufunc.nin, outcome, args, kwargs)

    def refuse_assignment(self, array: Any, values: Any, error: OverflowError) -> None:
        """Replaces NumPy's own error, which does not name the remedy."""
        numpy = self._numpy
        if not self._is_default(array.dtype):
            raise error
        # `x[i] *= a` assigns a product that has been widened.
        if isinstance(values, (numpy.ndarray, numpy.integer)) and values.dtype.char == "q":
            self.reports.refuse_wrap()
        if self.reports.is_refusal(error):
            raise error
        self.reports.refuse()

    def check_indexes(self, array: Any, key: Any) -> None:
        """Raises for an index beyond 32 bits, which is outside every array of a donor."""
        for part in key if isinstance(key, tuple) else (key,):
            indexes = self._numpy.asarray(part)
            if indexes.dtype.kind in "iu":
                for index in indexes[(indexes >= 2**31) | (indexes < -(2**31))]:
                    raise IndexError(f"index {index} is out of bounds for shape {array.shape}")

    def on_scalars(self, operate: Callable[[Any, Any], Any]) -> Callable[[Any, Any], Any]:
        default, int64 = self._numpy.long, self._numpy.int64

        def recover(a: Any, b: Any) -> Any:
            self._take_overflow()
            result = operate(int64(a), b) if issubclass(type(a), default) else operate(a, int64(b))
            self.reports.note_widening()
            return result

        return recover

    def _is_default(self, dtype: Any) -> bool:
        return dtype is not None and self._numpy.dtype(dtype).char == "l"

    def _take_overflow(self) -> bool:
        """Clears it, because the call may be inside another, as a ufunc on a Series is."""
        overflowed, self._overflowed.value = self._overflowed.value, 0
        if overflowed == _LOWEST_NEGATED:
            refuse_in_former_job("the negative of -2**31")
        return bool(overflowed)

    def _recover(
        self, call: Any, inputs: int, outcome: Any, args: tuple[Any, ...], kwargs: dict[str, Any]
    ) -> Any:
        self._take_overflow()
        given = args[inputs:] or kwargs.get("out")
        outputs = given if type(given) is tuple else (given,)
        dtypes = [out.dtype for out in outputs if hasattr(out, "dtype")]
        if isinstance(outcome, OverflowError):
            # NumPy rejects a large Python int before it writes, but a cast may fail midway.
            has_written = dtypes and self.reports.is_refusal(outcome)
            if has_written or not computes_in_default(
                self._numpy, args[:inputs], kwargs.get("dtype")
            ):
                raise outcome
        elif any(map(self._is_default, dtypes)):
            self.reports.refuse_wrap()
        elif any(dtype.kind in "iu" and dtype.itemsize <= 4 for dtype in dtypes):
            # Other machines would cut the exact result to the same bits.
            return outcome
        return call(*args, **{**kwargs, "dtype": self._wider(kwargs.get("dtype"))})

    def _wider(self, given: Any) -> Any:
        """The dtype for a second attempt. NumPy has taken a given "i4" for the default."""
        if given is not None and (dtype := self._numpy.dtype(given)).char == "i":
            return dtype.type
        self.reports.note_widening()
        return self._numpy.int64

    def _outer(self, original: Any) -> Callable[..., Any]:
        def outer(ufunc: Any, /, *args: Any, **kwargs: Any) -> Any:
            self._take_overflow()
            result = original(ufunc, *args, **kwargs)
            if not self._take_overflow():
                return result
            return self._recover(original.__get__(ufunc), 2, result, args, kwargs)

        return outer

    def _at(self, original: Any) -> Callable[..., Any]:
        def at(ufunc: Any, array: Any, /, *args: Any) -> Any:
            self._take_overflow()
            result = original(ufunc, array, *args)
            # An explicit int32 wraps on every machine.
            if self._take_overflow() and array.dtype.char != "i":
                self.reports.refuse_wrap()
            return result

        return at

    def _reduction(self, position: int) -> Wrap:
        numpy, overflowed = self._numpy, self._overflowed
        ndarray, promoting = numpy.ndarray, (numpy.add, numpy.multiply)
        dtype, out = Parameter(position, "dtype"), Parameter(position + 1, "out")

        def is_automatic(args: tuple[Any, ...], kwargs: dict[str, Any]) -> bool:
            return dtype.value_in(args, kwargs) is None and out.value_in(args, kwargs) is None

        def wrap(original: Any) -> Callable[..., Any]:
            def reduce(ufunc: Any, array: Any, *args: Any, **kwargs: Any) -> Any:
                if type(array) is not ndarray:
                    array = array if hasattr(array, "__array_ufunc__") else numpy.asarray(array)
                    if not isinstance(array, ndarray):
                        # A Series or the like calls this again, with its values.
                        return original(ufunc, array, *args, **kwargs)
                accumulator = _ACCUMULATORS.get(array.dtype.char)
                if accumulator and ufunc in promoting and is_automatic(args, kwargs):
                    args, kwargs = dtype.replaced_in(args, kwargs, accumulator)
                overflowed.value = 0
                try:
                    result = original(ufunc, array, *args, **kwargs)
                    if not overflowed.value:
                        return result
                except OverflowError:
                    if not computes_in_default(numpy, (array,), dtype.value_in(args, kwargs)):
                        raise
                self._take_overflow()
                if out.value_in(args, kwargs) is not None:
                    self.reports.refuse()
                wider = self._wider(dtype.value_in(args, kwargs))
                args, kwargs = dtype.replaced_in(args, kwargs, wider)
                return original(ufunc, array, *args, **kwargs)

            return reduce

        return wrap

    def _product(self, original: Any) -> Callable[..., Any]:
        numpy, overflowed = self._numpy, self._overflowed

        def widened(value: Any) -> Any:
            is_operand = isinstance(value, (list, tuple, range)) or hasattr(value, "__array__")
            return numpy.asanyarray(value, numpy.int64) if is_operand else value

        def product(*args: Any, **kwargs: Any) -> Any:
            overflowed.value = 0
            try:
                result = original(*args, **kwargs)
                if not overflowed.value:
                    return result
            except OverflowError as error:
                # `cross` writes to arrays of its own.
                if not self.reports.is_refusal(error):
                    raise
            self._take_overflow()
            if any(isinstance(out, numpy.ndarray) for out in (*args[2:], kwargs.get("out"))):
                self.reports.refuse()
            self.reports.note_widening()
            operands = (numpy.asanyarray(value, numpy.int64) for value in args[:2])
            named = {name: widened(value) for name, value in kwargs.items()}
            return original(*operands, *args[2:], **named)

        return product

    def _einsum(self, original: Any) -> Callable[..., Any]:
        """Its loops cannot be replaced, so a result of default integers is computed twice."""

        def einsum(*args: Any, **kwargs: Any) -> Any:
            result = original(*args, **kwargs)
            if not self._is_default(getattr(result, "dtype", None)):
                return result
            exact = original(*args, **{**kwargs, "dtype": self._numpy.int64, "out": None})
            if (exact == result).all():
                return result
            if kwargs.get("out") is not None:
                self.reports.refuse()
            self.reports.note_widening()
            return exact

        return einsum

    def _astype(self, original: Any) -> Callable[..., Any]:
        def astype(array: Any, /, dtype: Any, *args: Any, **kwargs: Any) -> Any:
            dtype = explicit_dtype(self._numpy, dtype)
            try:
                result = original(array, dtype, *args, **kwargs)
            except OverflowError:
                if not self._is_default(dtype):
                    raise
                return original(array, self._wider(dtype), *args, **kwargs)
            # With `copy=False`, NumPy sees no difference between int32 and the default.
            if result is array and array.dtype.char in "il":
                return self._numpy.asanyarray(array, dtype)
            return result

        return astype

    def _view(self, original: Any) -> Callable[..., Any]:
        def view(array: Any, /, *args: Any, **kwargs: Any) -> Any:
            if len(args) != 1:
                return original(array, *args, **kwargs)
            if args[0] is int and array.itemsize == 8:
                return original(array, "q", **kwargs)
            return original(array, explicit_dtype(self._numpy, args[0]), **kwargs)

        return view


def computes_in_default(numpy: Any, operands: tuple[Any, ...], dtype: Any = None) -> bool:
    if dtype is None:
        dtype = numpy.result_type(*(0 if type(x) is int else numpy.asarray(x) for x in operands))
    return bool(numpy.dtype(dtype).char == "l")
