"""Pickles an instance of the user's class as a fork copies it, without running its methods."""

from __future__ import annotations

import collections
import copyreg
import enum
import operator
import sys
import types
from typing import Any, Callable

from lull._base.modules import is_own_module
from lull._shipping.steps import Step
from lull._values.instances import aliased_dict, attributes_of, content_of
from lull._values.registry import UnsupportedValue, with_article

PICKLING_HOOKS = ("__reduce__", "__reduce_ex__", "__getstate__", "__setstate__")
_STATE_HOOKS = frozenset(
    (
        *(*PICKLING_HOOKS, "__getnewargs__"),
        *("__getnewargs_ex__", "__getattr__", "__getattribute__", "__class__", "__fspath__"),
    )
)
_CONTAINER_HOOKS = frozenset(("__iter__", "__len__", "__getitem__", "items", "keys", "copy"))
_FILLED_BASES = (dict, list, set)
_IMMUTABLE_BASES = (bytes, float, frozenset, int, str, tuple)
_COPIED_BASES = (object, types.SimpleNamespace, *_FILLED_BASES, *_IMMUTABLE_BASES)


def has_pickling_hooks(cls: type, is_own: Callable[[str], bool]) -> bool:
    """Whether pickling an instance in the usual way may run the user's code."""
    own = [base for base in cls.__mro__ if is_own(str(base.__module__))]
    if not own or issubclass(cls, (type, enum.Enum, types.ModuleType)):
        return False
    is_container = issubclass(cls, (*_FILLED_BASES, frozenset, collections.deque))
    hooks = _STATE_HOOKS | _CONTAINER_HOOKS if is_container else _STATE_HOOKS
    return cls in copyreg.dispatch_table or any(not hooks.isdisjoint(vars(one)) for one in own)


def has_own_new(cls: type) -> bool:
    # The constructor of a named tuple claims a module that does not exist.
    new = cls.__new__
    return (
        type(new) is types.FunctionType
        and new.__module__ in sys.modules
        and is_own_module(new.__module__)
    )


def is_singleton(value: object) -> bool:
    """Whether the user's class keeps this instance, and may return it again from `__new__`."""
    cls = type(value)
    return has_own_new(cls) and any(one is value for one in vars(cls).values())


def skips_new(value: object) -> bool:
    """Whether an instance in a variable is to be copied without calling the user's `__new__`.

    A fork does not call it either, and it may read a class attribute that has yet to be loaded.
    """
    cls = type(value)
    if not has_own_new(cls) or _native_base(cls) not in _COPIED_BASES:
        return False
    hooks = (getattr(cls, name, None) for name in PICKLING_HOOKS)
    return is_singleton(value) or types.FunctionType not in map(type, hooks)


def reduce_passively(value: object) -> tuple[object, ...]:
    """Returns a `__reduce__` tuple for an instance, without running its class's own methods.

    Hooks such as `__getstate__` are ignored. The copy gets the instance's attributes and, for a
    subclass of a built-in type such as `list` or `str`, its elements or value.
    """
    cls: type = type(value)
    attributes, steps = attributes_of(value), []
    if (aliased := aliased_dict(value)) is not None:
        attributes = {name: part for name, part in attributes.items() if name not in aliased}
        steps.append(Step("set_attributes", value, {"__dict__": aliased}))
    steps += (Step("set_slot", value, *entry) for entry in attributes.items())
    base = _native_base(cls)
    if base in _FILLED_BASES:
        content = Step("second", steps, content_of(value), None)
        return base.__new__, (cls,), content, None, None, base.__init__
    if base not in _COPIED_BASES:
        raise UnsupportedValue(f"is {with_article(cls.__name__)} that only its own code can copy")
    arguments = (cls, content_of(value)) if base in _IMMUTABLE_BASES else (cls,)
    return base.__new__, arguments, steps, None, None, operator.is_


def _native_base(cls: type) -> Any:
    compiled = types.BuiltinFunctionType, types.WrapperDescriptorType
    names = "__new__", "__init__"
    return next(b for b in cls.__mro__ if any(type(vars(b).get(k)) in compiled for k in names))
