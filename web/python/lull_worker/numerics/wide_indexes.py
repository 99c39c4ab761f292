"""Lets NumPy take int64 arrays, such as the caller's, where it insists on its type of indexes."""

from __future__ import annotations

from typing import Any, Callable

from lull._base.import_hooks import when_imported
from lull_worker.numerics.arguments import Parameter
from lull_worker.numerics.native import Native, Wrap

# Positions count `self`.
_ARRAY_METHODS = {
    "choose": Parameter(0, "self"),
    "put": Parameter(1, "indices"),
    "repeat": Parameter(1, "repeats"),
    "searchsorted": Parameter(3, "sorter"),
}
_PEAK_INDEXES = (("_arg_peaks_as_expected", 0), ("_peak_widths", 4), ("_peak_widths", 5))
# The types that other machines convert to an index without asking.
_WIDE_INDEX_TYPES = ("q", "I", "L")


def accept_wide_indexes(native: Native) -> None:
    numpy = native.numpy

    def narrowing(parameter: Parameter) -> Wrap:
        def wrap(original: Any) -> Callable[..., Any]:
            def call(*args: Any, **kwargs: Any) -> Any:
                value = parameter.value_in(args, kwargs)
                if getattr(getattr(value, "dtype", None), "char", None) in _WIDE_INDEX_TYPES:
                    # This raises for a value that does not fit.
                    narrowed = numpy.asanyarray(value, numpy.intp)
                    args, kwargs = parameter.replaced_in(args, kwargs, narrowed)
                return original(*args, **kwargs)

            return call

        return wrap

    for name, parameter in _ARRAY_METHODS.items():
        native.wrap_method(numpy.ndarray, name, narrowing(parameter))
    native.wrap_method(numpy.ufunc, "reduceat", narrowing(Parameter(2, "indices")))
    native.wrap_random("binomial", narrowing(Parameter(1, "n")))

    def accept_wide_peaks(signal: Any) -> None:
        module = vars(signal._peak_finding)
        for name, position in _PEAK_INDEXES:
            if name in module:
                module[name] = narrowing(Parameter(position, ""))(module[name])

    when_imported("scipy.signal", accept_wide_peaks)
