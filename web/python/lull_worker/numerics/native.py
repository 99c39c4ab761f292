"""Access to NumPy's C structures, and to the library of worker/engines/python/numpy.

Every field that is used here has four bytes, so positions are in words. They are those of NumPy
2.4 and CPython 3.14 in WebAssembly.
"""

from __future__ import annotations

import functools
import gc
import importlib
import os
import sys
from typing import Any, Callable

# As in `Slot` of memory.ts.
_SLOTS = (
    "Overflowed",
    "OverflowError",
    "RecoverUfunc",
    "RecoverScalars",
    "RefuseAssignment",
    "RefuseCast",
    "CheckIndexes",
    "AssignItems",
    "UfuncVectorcall",
    "UniformResolver",
    "PythonInt",
    "NumpyInteger",
    "DefaultType",
    "DefaultMethods",
    "Int32Methods",
    "ArrayType",
    "Int64Type",
    "Int64Dtype",
    "CompareDtypes",
    "CompareInPython",
    "CallType",
    "CallInPython",
    "IndexedType",
    "NewArray",
    "FromAny",
    "GetItems",
    "PythonFloat",
    "PythonNone",
    "TwisterDouble",
    "PcgDouble",
    "DrawDoubles",
    "DrawContinuous",
    "FillUniform",
    "LatestSampler",
    "LegacyRandom",
    "GeneratorRandom",
    "LegacyUniform",
    "GeneratorUniform",
    "Sorts",
)
_LIBRARY_PATH = "/tmp/lull_numpy.so"
# In NumPy's C API, `PyUFuncObject`, `PyArray_ArrFuncs` and its array function dispatcher.
_GET_ARRAY_FUNCTIONS = 365
_UFUNC_LOOPS, _UFUNC_DATA = 6, 7
_DOT_FUNCTION = 27
_DISPATCHER_IMPLEMENTATION = 5
# In NumPy's `PyBoundArrayMethodObject` and `PyArrayMethodObject`.
_BOUND_METHOD = 3
METHOD_GET_LOOP, METHOD_LOOPS = 10, range(12, 16)
# In CPython's `PyCapsule`, `PyTypeObject` and `PyMappingMethods`.
_CAPSULE_POINTER = 2
_TYPE_MAPPING_METHODS = 14
MAPPING_SUBSCRIPT, MAPPING_ASSIGN = 1, 2

Wrap = Callable[[Any], Callable[..., Any]]


class Native:
    def __init__(self) -> None:
        # Imported late, to keep them out of the interpreter's snapshot.
        self.ctypes: Any = importlib.import_module("ctypes")
        self.numpy: Any = importlib.import_module("numpy")
        self.core = self.numpy._core._multiarray_umath
        self._kept: list[Any] = []
        # Declared by web/dev/build/python-assets.ts.
        built = sys.modules["lull_numpy_library"]
        self.generated_loops: list[list[str]] = built.LOOPS
        with open(_LIBRARY_PATH, "wb") as file:
            file.write(built.CODE)
        self._library = self.ctypes.PyDLL(_LIBRARY_PATH)
        os.unlink(_LIBRARY_PATH)
        self.c_api = self.words(self.open_capsule(self.core._ARRAY_API))

    def words(self, address: int) -> Any:
        """The memory from `address` on, as a mutable sequence."""
        return self.ctypes.cast(address, self.ctypes.POINTER(self.ctypes.c_uint32))

    def object_at(self, address: int) -> Any:
        return self.ctypes.cast(address, self.ctypes.py_object).value

    def keep(self, value: Any) -> int:
        """The address of an object that is never freed."""
        self._kept.append(value)
        return id(value)

    def address_of(self, buffer: Any) -> int:
        """The same for the content of a ctypes object."""
        self.keep(buffer)
        return int(self.ctypes.addressof(buffer))

    def c_array(self, words: list[int]) -> int:
        return self.address_of((self.ctypes.c_uint32 * len(words))(*words))

    def function(self, name: str) -> int:
        return int(self.ctypes.cast(self._library[name], self.ctypes.c_void_p).value)

    def slot(self, name: str) -> Any:
        """Its `value` is shared with the library."""
        return self.ctypes.c_uint32.from_address(self._library.slotAddress(_SLOTS.index(name)))

    def slot_for_method(self, position: int, name: str) -> int:
        """The C function of a type's slot that looks up the method `name`, as in a Python class."""
        model = type("Model", (), {name: lambda: None})
        return int(self.words(id(model))[position])

    def open_capsule(self, capsule: Any) -> int:
        return int(self.words(id(capsule))[_CAPSULE_POINTER])

    def redirect(self, pointer: int, name: str) -> int:
        """Makes calls by `pointer` reach the function `name`, and returns one to the original.

        A rewind would not undo this, but it never goes back to before the library was linked.
        """
        original = self.function(name)
        self._library.swapFunctions(pointer, original)
        return original

    def replace_loop(self, ufunc: Any, types: str, name: str) -> None:
        """`types` is as in `ufunc.types`, or one code for all. The data becomes the former loop."""
        types = types if "->" in types else f"{types * ufunc.nin}->{types}"
        fields, position = self.words(id(ufunc)), ufunc.types.index(types)
        loops, data = self.words(fields[_UFUNC_LOOPS]), self.words(fields[_UFUNC_DATA])
        data[position], loops[position] = loops[position], self.function(name)

    def array_functions(self, code: str) -> Any:
        """The `PyArray_ArrFuncs` of a type."""
        prototype = self.ctypes.PYFUNCTYPE(self.ctypes.c_void_p, self.ctypes.py_object)
        return self.words(prototype(self.c_api[_GET_ARRAY_FUNCTIONS])(self.numpy.dtype(code)))

    def replace_dot(self, code: str, name: str) -> None:
        """Replaces the loop of `dot`, `inner`, `vdot`, `convolve` and `correlate`."""
        self.array_functions(code)[_DOT_FUNCTION] = self.function(name)

    def cast_method(self, source: str, target: str) -> Any:
        """The `PyArrayMethodObject` that converts between the types with these codes."""
        dtypes = (type(self.numpy.dtype(code)) for code in (source, target))
        bound = self.core._get_castingimpl(*dtypes)
        return self.words(self.words(id(bound))[_BOUND_METHOD])

    def mapping_methods(self) -> Any:
        """The `PyMappingMethods` of arrays."""
        return self.words(self.words(id(self.numpy.ndarray))[_TYPE_MAPPING_METHODS])

    def wrap_function(self, function: Any, wrap: Wrap) -> None:
        """Wraps what a function such as `np.dot` does, wherever it has been imported."""
        fields = self.words(id(function))
        original = self.object_at(fields[_DISPATCHER_IMPLEMENTATION])
        fields[_DISPATCHER_IMPLEMENTATION] = self.keep(functools.wraps(original)(wrap(original)))

    def wrap_method(self, cls: type, name: str, wrap: Wrap) -> None:
        original = getattr(cls, name)
        self.set_attribute(cls, name, functools.wraps(original)(wrap(original)))

    def set_attribute(self, cls: type, name: str, value: Any) -> None:
        """Compiled classes refuse `setattr`."""
        gc.get_referents(vars(cls))[0][name] = value
        self.ctypes.pythonapi.PyType_Modified(self.ctypes.py_object(cls))

    def wrap_random(self, name: str, wrap: Wrap) -> None:
        """Wraps a method of `RandomState`, and the function of `np.random` that is bound to it."""
        module = self.numpy.random
        self.wrap_method(module.RandomState, name, wrap)
        for holder in (module, module.mtrand):
            vars(holder)[name] = getattr(module.mtrand._rand, name)
