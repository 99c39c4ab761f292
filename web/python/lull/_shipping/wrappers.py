"""Pickles library objects that pickle would refuse, or would tie to one version of Python."""

from __future__ import annotations

import enum
import functools
import itertools
import operator
import struct
import sys
import types
import typing
from collections.abc import Iterator
from typing import Any

from lull._base.modules import is_own_module
from lull._shipping.ordering import CachedFunction
from lull._shipping.steps import Step
from lull._values.instances import aliased_dict, attributes_of
from lull._values.msgpack import FloatBuffer
from lull._values.registry import UnsupportedValue, with_article

_TYPE_NAMES = {
    id(kind): name
    for name, kind in vars(types).items()
    if isinstance(kind, type) and kind.__module__ == "builtins"
}


def reduce_wrapper(value: Any) -> tuple[Any, ...] | None:
    kind = type(value)
    if kind is FloatBuffer:
        return bytes, (value.data,)
    if kind is types.MethodType and isinstance(value.__func__, types.FunctionType):
        # Pickle looks methods up by name, which fails for decorated and overridden ones.
        is_own = is_own_module(value.__func__.__module__ or "__main__")
        return (kind, (value.__func__, value.__self__)) if is_own else None
    if kind in (classmethod, staticmethod):
        return kind, (value.__func__,)
    if kind is property:
        return kind, (value.fget, value.fset, value.fdel, value.__doc__)
    if kind is functools.cached_property:
        return kind, (value.func,), {"attrname": value.attrname}
    if kind is functools.partialmethod:
        create = functools.partial(functools.partialmethod, **value.keywords)
        return create, (value.func, *value.args)
    if kind is functools.singledispatchmethod:
        return kind, (value.func,), {"dispatcher": value.dispatcher}
    if kind is CachedFunction:
        return Step("cached_function", value.__wrapped__, value.cache_parameters()).then()
    if kind is types.FunctionType and _is_single_dispatch(value):
        cases = (Step("dispatch_case", value, *case) for case in value.registry.items())
        return Step("single_dispatch", value.__wrapped__).then(*cases)
    if kind is types.MappingProxyType:
        return kind, (dict(value),)
    if kind is struct.Struct:
        return kind, (value.format,)
    if kind is typing.TypeVar:
        return kind, (value.__name__,)
    if kind is getattr(typing, "NewType", None):
        return kind, (value.__name__, value.__supertype__)
    if id(value) in _TYPE_NAMES and value not in (type(None), type(...), type(NotImplemented)):
        return Step("library_attribute", "types", _TYPE_NAMES[id(value)]).then()
    if isinstance(value, enum.Enum):
        is_named = value._name_ in kind.__members__
        return (operator.getitem, (kind, value._name_)) if is_named else (kind, (value._value_,))
    if kind is getattr(sys.modules.get("numpy"), "vectorize", None):
        options = value.otypes, None, value.excluded, value.cache, value.signature
        return kind, (value.pyfunc, *options)
    if kind in (type({}.keys()), type({}.values()), type({}.items())):
        return _reduce_dict_view(value)
    for name in ("stdout", "stderr"):
        if value is getattr(sys, name):
            return Step("library_attribute", "sys", name).then()
    if getattr(getattr(kind, "__getstate__", None), "__module__", None) == "dataclasses":
        # Frozen dataclasses with slots are pickled by private helpers.
        steps = (Step("set_slot", value, *entry) for entry in attributes_of(value).items())
        return Step("blank_instance", kind).then(*steps)
    if kind is itertools.repeat and operator.length_hint(value, -1) < 0:
        # An endless `repeat` has no position, so items can safely share it.
        return kind, (next(value),)
    if isinstance(value, Iterator) and kind.__module__ in ("builtins", "itertools"):
        raise UnsupportedValue(f"is {with_article(kind.__name__)}, which items cannot share")
    if _is_named_wrapper(value):
        return Step("blank_instance", kind).then(Step("set_attributes", value, dict(vars(value))))
    if is_own_module(str(kind.__module__)) and not hasattr(kind, "__setstate__"):
        return _reduce_aliased_dict(value)
    return None


def _reduce_aliased_dict(value: Any) -> tuple[Any, ...] | None:
    """Returns a reduce tuple that preserves an aliased `__dict__`, or None if there is no alias.

    Pickle would copy the entries into a new `__dict__`, which undoes `self.__dict__ = self`.
    """
    aliased = aliased_dict(value)
    if aliased is None:
        return None
    create, arguments, _, elements, entries = (*value.__reduce_ex__(2), None, None, None)[:5]
    slots = {k: v for k, v in attributes_of(value).items() if k not in aliased}
    state = Step("set_attributes", value, {"__dict__": aliased, **slots})
    return create, arguments, state, elements, entries, operator.is_


def _is_named_wrapper(value: Any) -> bool:
    """Whether the value wraps one of the user's functions, and pickles as that function's name.

    Donors cannot look that name up, so such an object is sent as its attributes.
    """
    kind: Any = type(value)
    if not (
        kind.__dictoffset__ and kind.__new__ is object.__new__ and "__wrapped__" in vars(value)
    ):
        return False
    return is_own_module(str(value.__module__)) and isinstance(value.__reduce_ex__(2), str)


def _is_single_dispatch(function: types.FunctionType) -> bool:
    return function.__globals__ is vars(functools) and hasattr(function, "registry")


def _reduce_dict_view(view: Any) -> tuple[Any, ...]:
    name = type(view).__name__.removeprefix("dict_")
    if name == "keys":
        return dict.keys, (dict.fromkeys(view),)
    return getattr(dict, name), (dict(enumerate(view) if name == "values" else view),)
