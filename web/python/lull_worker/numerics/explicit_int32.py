"""Tells an explicit int32, which wraps on every machine, from the default integer.

In a 32-bit NumPy both are C's `long`. This makes int32 C's `int`, as on 64-bit Linux. The two
dtypes still compare equal, so libraries accept either, and `long` now means "64 bits elsewhere".
"""

from __future__ import annotations

import sys
import types
from typing import Any

from lull_worker.numerics.arguments import Parameter
from lull_worker.numerics.native import Native

# NumPy's parser turns these into `long`, without looking them up.
_INT32_CODES = ("i4", "<i4", "=i4")
# Their C code may insist on the very type that was int32 when it was compiled, as L-BFGS-B does.
_SOLVERS = tuple(
    f"scipy.{name}"
    for name in ("integrate", "interpolate", "linalg", "optimize", "signal", "sparse.linalg")
)
# With the position of their dtype.
_CONSTRUCTORS = {
    "array": 1,
    "asarray": 1,
    "ascontiguousarray": 1,
    "arange": 3,
    "empty": 1,
    "zeros": 1,
    "frombuffer": 1,
    "fromfile": 1,
    "fromiter": 1,
}
# In CPython's `PyTypeObject` and `PyCFunctionObject`.
_OBJECT_TYPE, _TYPE_NAME = 1, 3
_FUNCTION_DEFINITION, _FUNCTION_SELF, _FUNCTION_VECTORCALL = 2, 3, 6
_FASTCALL_WITH_KEYWORDS = 0x82


class _Diversion(types.ModuleType):
    """The `self` of a constructor, which dtype-arguments.ts reads. Pickle expects a module."""

    # Python stores them in alphabetical order.
    __slots__ = ("original", "wrapper")
    original: Any
    wrapper: Any


def separate_int32(native: Native) -> None:
    numpy = native.numpy
    default = numpy.long

    class Int32Type(type):
        """Code that tests for `(np.int32, np.int64)` must still recognise default integers."""

        # Otherwise this class's module would also be that of `intc`.
        __module__ = vars(type)["__module__"]

        def __instancecheck__(cls, value: Any) -> bool:
            return cls.__subclasscheck__(type(value))

        def __subclasscheck__(cls, other: type) -> bool:
            is_default = cls is numpy.intc and issubclass(other, default)
            return is_default or super().__subclasscheck__(other)

    native.words(id(numpy.intc))[_OBJECT_TYPE] = native.keep(Int32Type)
    # Pickle finds a class by its name.
    for cls, name in ((numpy.intc, "int32"), (default, "long")):
        text = native.ctypes.create_string_buffer(f"numpy.{name}".encode())
        native.words(id(cls))[_TYPE_NAME] = native.address_of(text)
    numpy.sctypeDict["int32"] = numpy.intc
    _choose_int32_by_caller(numpy)
    # `uint` has 64 bits elsewhere too. Unlike `int_`, it is not the type of indexes.
    vars(numpy)["uint"] = numpy.sctypeDict["uint"] = numpy.uint64
    for name, position in _CONSTRUCTORS.items():
        divert_dtypes(native, getattr(numpy, name), Parameter(position, "dtype"))


def _choose_int32_by_caller(numpy: Any) -> None:
    variables = vars(numpy)
    other_attribute, other_names = variables["__getattr__"], variables["__dir__"]

    def attribute(name: str) -> Any:
        if name != "int32":
            return other_attribute(name)
        caller = str(sys._getframe(1).f_globals.get("__name__"))
        return numpy.long if caller.startswith(_SOLVERS) else numpy.intc

    # These look it up for each number that they draw. `randint` only compares its dtype with it.
    choices = {"mtrand": numpy.long, "_generator": numpy.intc, "_bounded_integers": numpy.intc}
    for name, int32 in choices.items():
        plain = types.SimpleNamespace(**{**variables, "int32": int32})
        vars(sys.modules[f"numpy.random.{name}"])["np"] = plain
    del variables["int32"]
    variables.update(__getattr__=attribute, __dir__=lambda: [*other_names(), "int32"])


def explicit_dtype(numpy: Any, dtype: Any) -> Any:
    """NumPy's functions parse a dtype without calling `np.dtype`, which int32_data.py adapts."""
    if type(dtype) in (list, dict) or (type(dtype) is str and ("," in dtype or dtype == ">i4")):
        return numpy.dtype(dtype)
    return "i" if type(dtype) is str and dtype in _INT32_CODES else dtype


def divert_dtypes(native: Native, function: Any, dtype: Parameter) -> None:
    """Changes a built-in function in place, because NumPy's modules have already imported it."""
    ctypes, fields = native.ctypes, native.words(id(function))
    pointer = ctypes.c_void_p
    new_function = ctypes.PYFUNCTYPE(ctypes.py_object, pointer, pointer, pointer)(
        ("PyCFunction_NewEx", ctypes.pythonapi)
    )
    original = new_function(fields[_FUNCTION_DEFINITION], fields[_FUNCTION_SELF], None)
    numpy, array_type = native.numpy, native.slot("ArrayType")

    def wrapper(*args: Any, **kwargs: Any) -> Any:
        if (given := explicit_dtype(numpy, dtype.value_in(args, kwargs))) is None:
            return original(*args, **kwargs)
        args, kwargs = dtype.replaced_in(args, kwargs, given)
        result = original(*args, **kwargs)
        # NumPy sees no difference between int32 and the default, so a copy keeps the wrong one.
        # "int32" may be the default's own name, as in `np.array(x, x.dtype.name)`.
        is_named = type(given) is str and given == "int32"
        is_new = array_type.value and args and result is not args[0] and not is_named
        if is_new and type(result) is numpy.ndarray and result.dtype.char in "il":
            result.dtype = numpy.dtype(given).base
        return result

    diversion = _Diversion("numpy")
    diversion.original, diversion.wrapper = original, wrapper
    name, _, _, doc = native.words(fields[_FUNCTION_DEFINITION])[:4]
    entry = native.function("divertDtypes")
    definition = native.c_array([name, entry, _FASTCALL_WITH_KEYWORDS, doc])
    model = native.words(native.keep(new_function(definition, native.keep(diversion), None)))
    for field in (_FUNCTION_DEFINITION, _FUNCTION_SELF, _FUNCTION_VECTORCALL):
        fields[field] = model[field]
