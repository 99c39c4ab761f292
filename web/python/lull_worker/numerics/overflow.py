"""Makes NumPy's compiled code notice when its default integer overflows.

The loops of worker/engines/python/numpy replace NumPy's own. widening.py decides what follows.
"""

from __future__ import annotations

import operator
from typing import Any

from lull_worker.numerics.native import (
    MAPPING_ASSIGN,
    MAPPING_SUBSCRIPT,
    METHOD_GET_LOOP,
    METHOD_LOOPS,
    Native,
)
from lull_worker.numerics.widening import Widening

_CHECKED_UFUNCS = (
    *("add", "subtract", "multiply", "power", "left_shift", "lcm", "square", "negative"),
    *("absolute", "gcd", "matmul", "matvec", "vecmat", "vecdot"),
)
_INDEXED_UFUNCS = ("add", "subtract", "multiply")
# The types that hold values beyond the default integer, other than text and objects.
_WIDER_TYPES = "ILqQfdMm"
# By their position in CPython's `PyNumberMethods`.
_SCALAR_OPERATORS = {
    0: ("Add", operator.add),
    1: ("Subtract", operator.sub),
    2: ("Multiply", operator.mul),
    3: ("Remainder", operator.mod),
    4: ("Divmod", divmod),
    5: ("Power", operator.pow),
    6: ("Negative", lambda a, _: -a),
    8: ("Absolute", lambda a, _: abs(a)),
    11: ("LeftShift", operator.lshift),
    13: ("And", operator.and_),
    14: ("Xor", operator.xor),
    15: ("Or", operator.or_),
    29: ("FloorDivide", operator.floordiv),
}
_NUMBER_METHODS_COUNT = 36
# In CPython's `PyTypeObject` and `PyWrapperDescrObject`.
_TYPE_NUMBER_METHODS = 12
_WRAPPED_FUNCTION = 6
# In NumPy's `PyUFuncObject` and `PyArrayMethodObject`.
_UFUNC_RESOLVER, _UFUNC_VECTORCALL, _UFUNC_UNUSED, _UFUNC_METHODS = 22, 24, 25, 32
_METHOD_STATIC_DATA, _METHOD_INDEXED_LOOP = 7, 16


def watch_overflows(native: Native, widening: Widening) -> None:
    for name in _CHECKED_UFUNCS:
        native.replace_loop(getattr(native.numpy, name), "l", name)
    native.replace_loop(native.numpy.floor_divide, "l", "quotient")
    native.replace_loop(native.numpy.divmod, "ll->ll", "quotient")
    native.replace_dot("l", "dot")
    _watch_indexed_loops(native)
    _watch_ufunc_calls(native, widening)
    _watch_scalars(native, widening)
    _watch_casts(native, widening)
    _watch_indexing(native, widening)


def _watch_indexed_loops(native: Native) -> None:
    signature = (native.numpy.dtypes.LongDType,) * 3
    loops = {name: native.function(f"{name}At") for name in _INDEXED_UFUNCS}
    # Without an indexed loop, `at` uses the ordinary one.
    for name, loop in {**loops, "floor_divide": 0}.items():
        methods = native.object_at(native.words(id(getattr(native.numpy, name)))[_UFUNC_METHODS])
        method = dict(methods)[signature]
        native.words(id(method))[_METHOD_INDEXED_LOOP] = loop


def _watch_ufunc_calls(native: Native, widening: Widening) -> None:
    numpy = native.numpy
    model = native.words(id(numpy.maximum))
    native.slot("UniformResolver").value = model[_UFUNC_RESOLVER]
    native.slot("UfuncVectorcall").value = model[_UFUNC_VECTORCALL]
    native.slot("OverflowError").value = id(OverflowError)
    native.slot("RecoverUfunc").value = native.keep(widening.recover_ufunc)
    call, resolve = native.function("callUfunc"), native.function("resolveTypes")
    for ufunc in {value for value in vars(numpy).values() if type(value) is numpy.ufunc}:
        if any(types.endswith("l") and types.startswith("l") for types in ufunc.types):
            fields = native.words(id(ufunc))
            fields[_UFUNC_VECTORCALL] = call
            fields[_UFUNC_UNUSED], fields[_UFUNC_RESOLVER] = fields[_UFUNC_RESOLVER], resolve


def _watch_scalars(native: Native, widening: Widening) -> None:
    numpy = native.numpy
    native.slot("PythonInt").value = id(int)
    native.slot("NumpyInteger").value = id(numpy.integer)
    native.slot("DefaultType").value = id(numpy.long)
    recoveries = [0] * _NUMBER_METHODS_COUNT
    for position, (_, operate) in _SCALAR_OPERATORS.items():
        recoveries[position] = native.keep(widening.on_scalars(operate))
    native.slot("RecoverScalars").value = native.c_array(recoveries)
    for cls, slot in ((numpy.long, "DefaultMethods"), (numpy.intc, "Int32Methods")):
        methods = native.words(native.words(id(cls))[_TYPE_NUMBER_METHODS])
        native.slot(slot).value = native.c_array(methods[:_NUMBER_METHODS_COUNT])
        for position, (name, _) in _SCALAR_OPERATORS.items():
            methods[position] = native.function(f"scalar{name}")


def _watch_casts(native: Native, widening: Widening) -> None:
    def cast_from(code: str) -> Any:
        return native.cast_method(code, "l")

    native.slot("RefuseCast").value = native.keep(widening.reports.refuse)
    # Dates are int64 values, but their own loops cannot fail.
    for code in "Mm":
        for field in (METHOD_GET_LOOP, *METHOD_LOOPS):
            cast_from(code)[field] = cast_from("q")[field]
    for method in map(cast_from, _WIDER_TYPES):
        method[_METHOD_STATIC_DATA] = method[METHOD_LOOPS[0]]
        for field in METHOD_LOOPS:
            method[field] = native.function("checkedCast")


def _watch_indexing(native: Native, widening: Widening) -> None:
    native.slot("RefuseAssignment").value = native.keep(widening.refuse_assignment)
    native.slot("CheckIndexes").value = native.keep(widening.check_indexes)
    mapping = native.mapping_methods()
    for position, method, slot, function in (
        (MAPPING_SUBSCRIPT, "__getitem__", "GetItems", "getItems"),
        (MAPPING_ASSIGN, "__setitem__", "AssignItems", "assignItems"),
    ):
        native.slot(slot).value = mapping[position]
        # Subclasses take the function from the descriptor.
        descriptor = native.words(id(vars(native.numpy.ndarray)[method]))
        mapping[position] = descriptor[_WRAPPED_FUNCTION] = native.function(function)
