"""Installs faster versions of NumPy's commonest loops, which give the same bits."""

from __future__ import annotations

import contextlib
from typing import Any, Callable

from lull_worker.numerics.native import METHOD_GET_LOOP, METHOD_LOOPS, Native

# In NumPy's C API, `PyArray_ArrFuncs` and `bitgen_t`.
_API_FROM_ANY, _API_NEW_FROM_DESCR = 69, 94
_QUICKSORT_FUNCTION = 33
_NEXT_UINT64, _NEXT_DOUBLE = 1, 3
_FEW_INDEXES = 32
_SORTED_TYPES = {"i": "Int32", "l": "Int32", "q": "Int64", "f": "Float32", "d": "Float64"}


def speed_up_loops(native: Native) -> None:
    """Call it after `watch_overflows`, whose loops still sum the default integers."""
    for ufunc, types, name in native.generated_loops:
        if ufunc == "cast":
            method, loop = native.cast_method(types[0], types[-1]), native.function(name)
            for field in METHOD_LOOPS:
                method[field] = loop
        else:
            native.replace_loop(getattr(native.numpy, ufunc), types, name)
    _speed_up_copies(native)
    _speed_up_indexing(native)
    _speed_up_sorting(native)
    _speed_up_random_numbers(native)


def _speed_up_copies(native: Native) -> None:
    ctypes = native.ctypes
    choose = ctypes.PYFUNCTYPE(*[ctypes.c_uint32] * 8)

    def copy_loop(code: str, source_step: int) -> int:
        dtype, chosen = native.numpy.dtype(code), native.c_array([0, 0, 0])
        context = native.c_array([0, 0, native.c_array([id(dtype)] * 2)])
        steps = native.c_array([source_step, dtype.itemsize])
        get_loop = choose(native.cast_method(code, code)[METHOD_GET_LOOP])
        get_loop(context, 1, 0, steps, chosen, chosen + 4, chosen + 8)
        return int(native.words(chosen)[0])

    # All types of the same size share these.
    native.redirect(copy_loop("d", 8), "copyItems")
    native.redirect(copy_loop("f", 0), "repeat32")
    native.redirect(copy_loop("d", 0), "repeat64")


def _speed_up_indexing(native: Native) -> None:
    native.slot("IndexedType").value = id(native.numpy.ndarray)
    native.slot("FromAny").value = native.c_api[_API_FROM_ANY]
    native.slot("NewArray").value = native.c_api[_API_NEW_FROM_DESCR]
    ndarray = native.numpy.ndarray

    def by_indexing(original: Any) -> Callable[..., Any]:
        """NumPy's `take`, which `choice` uses, leaves WebAssembly to copy each element."""

        def take(
            array: Any, /, indices: Any, axis: Any = None, out: Any = None, mode: Any = "raise"
        ) -> Any:
            if (
                type(array) is type(indices) is ndarray
                and indices.size > _FEW_INDEXES
                and (array.ndim, out is None, mode) == (1, True, "raise")
                and (axis is None or (type(axis) is int and axis == 0))
                and indices.dtype.char in "ilq"
                and indices.flags.c_contiguous
            ):
                with contextlib.suppress(IndexError):
                    return array[indices]
            return original(array, indices, axis, out, mode)

        return take

    native.wrap_method(ndarray, "take", by_indexing)


def _speed_up_sorting(native: Native) -> None:
    originals = [0] * 16
    for code, name in _SORTED_TYPES.items():
        functions = native.array_functions(code)
        originals[native.numpy.dtype(code).num] = functions[_QUICKSORT_FUNCTION]
        functions[_QUICKSORT_FUNCTION] = native.function(f"sort{name}")
    native.slot("Sorts").value = native.c_array(originals)


def _speed_up_random_numbers(native: Native) -> None:
    random = native.numpy.random
    # `RandomState(0)` would first draw entropy, and so shift the numbers that a seeded job gets.
    legacy, generator = random.RandomState(random.MT19937(0)), random.default_rng(0)
    for name, source in (("Twister", legacy._bit_generator), ("Pcg", generator.bit_generator)):
        functions = native.words(native.open_capsule(source.capsule))
        native.slot(f"{name}Double").value = functions[_NEXT_DOUBLE]
        for field, kind in enumerate(("Uint64", "Uint32", "Double"), _NEXT_UINT64):
            native.redirect(functions[field], f"next{name}{kind}")

    native.slot("FillUniform").value = native.function("fillUniform")
    native.slot("PythonFloat").value = id(float)
    native.slot("PythonNone").value = id(None)
    for drawer, name in (("double_fill", "Doubles"), ("cont", "Continuous")):
        pointer = native.open_capsule(random._common.__pyx_capi__[drawer])
        native.slot(f"Draw{name}").value = native.redirect(pointer, f"draw{name}")
    # The wheel does not export its samplers, so each is recognized by drawing from it once.
    for kind, source in (("Legacy", legacy), ("Generator", generator)):
        for method in ("random", "uniform"):
            getattr(source, method)()
            native.slot(kind + method.title()).value = native.slot("LatestSampler").value
