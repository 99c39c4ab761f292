"""Instances of classes, as attributes plus the content of a built-in base.

Rebuilding one never imports a module, and never calls `__init__`, `__setstate__` or `__reduce__`.
"""

from __future__ import annotations

import abc
import collections
import contextlib
import dataclasses
import enum
import functools
import sys
import types
import typing
from typing import Any, Callable

from lull._errors import warn
from lull._modules import is_own_module
from lull._values.registry import require_type

# Each base with a way to copy its content that ignores overrides. Subclasses come first.
_CONTENT: dict[Any, Callable[[Any], Any]] = {
    collections.defaultdict: lambda v: collections.defaultdict(v.default_factory, dict.items(v)),
    collections.OrderedDict: lambda v: collections.OrderedDict(collections.OrderedDict.items(v)),
    collections.deque: lambda v: collections.deque(collections.deque.__iter__(v), v.maxlen),
    dict: lambda v: dict(dict.items(v)),
    list: list.copy,
    set: lambda v: set(set.__iter__(v)),
    frozenset: lambda v: frozenset(frozenset.__iter__(v)),
    tuple: lambda v: tuple(tuple.__iter__(v)),
    int: int.__int__,
    float: float.__float__,
    str: str.__str__,
    bytes: lambda v: bytes(memoryview(v)),
    BaseException: lambda v: v.args,
    types.SimpleNamespace: lambda v: None,
    object: lambda v: None,
}
_STATELESS_BASES = (object, abc.ABC, typing.Generic, typing.Protocol, types.SimpleNamespace)
# Library classes that are nothing but dictionaries with attribute access.
_RECORD_CLASSES = {("scipy", "OptimizeResult"), ("scipy", "OdeResult"), ("sklearn", "Bunch")}


def _base_of(cls: type) -> Any:
    return next(base for base in _CONTENT if issubclass(cls, base))


@functools.lru_cache(256)
def class_kind(cls: type) -> str | None:
    """None if instances may have state that attributes do not show."""
    if issubclass(cls, enum.Enum):
        return "enum"
    if issubclass(cls, tuple) and hasattr(cls, "_fields"):
        return "namedtuple"
    if issubclass(cls, BaseException):
        return "exception"
    if dataclasses.is_dataclass(cls):
        return "dataclass"
    if _base_of(cls) not in (object, types.SimpleNamespace):
        return "container"
    bases = [base for base in cls.__mro__ if base not in _STATELESS_BASES]
    modules = {base.__module__ for base in bases} - {"collections", "collections.abc", "numbers"}
    return "plain" if modules and all(is_own_module(name) for name in modules) else None


def field_names(cls: type) -> tuple[str, ...]:
    if dataclasses.is_dataclass(cls):
        return tuple(field.name for field in dataclasses.fields(cls))
    return tuple(getattr(cls, "_fields", ())) if issubclass(cls, tuple) else ()


@functools.lru_cache(256)
def _slots(cls: type) -> dict[str, Any]:
    return {
        name: member
        for base in reversed(cls.__mro__)
        if "__slots__" in vars(base)
        for name, member in vars(base).items()
        if isinstance(member, types.MemberDescriptorType)
    }


def content_of(value: Any) -> Any:
    if isinstance(value, enum.Enum):
        return value.value
    if isinstance(value, OSError):
        # Unlike `args`, this includes the file name.
        return OSError.__reduce__(value)[1]
    return _CONTENT[_base_of(type(value))](value)


def _instance_dict(value: Any) -> Any:
    try:
        return object.__getattribute__(value, "__dict__")
    except AttributeError:
        return None


def attributes_of(value: Any) -> dict[str, Any]:
    attributes = dict(_instance_dict(value) or {})
    attributes.pop("__orig_class__", None)
    cls: type = type(value)
    for name, member in _slots(cls).items():
        with contextlib.suppress(AttributeError):
            attributes[name] = member.__get__(value)
    return attributes


def aliased_dict(value: Any) -> Any:
    """Its `__dict__`, if that is also the object itself, or an attribute of it or of its class."""
    own = _instance_dict(value)
    if own is None or own is value:
        return own
    holders = (own, vars(type(value)))
    return own if any(one is own for holder in holders for one in holder.values()) else None


def set_attribute(instance: Any, name: str, value: Any) -> None:
    cls: type = type(instance)
    if member := _slots(cls).get(name):
        member.__set__(instance, value)
    else:
        _instance_dict(instance)[require_type(name, str)] = value


def new_instance(cls: Any, content: Any) -> Any:
    if class_kind(cls) is None or hasattr(cls, "__del__"):
        raise ValueError(f"instances of {cls.__name__} cannot be received")
    if issubclass(cls, enum.Enum):
        return cls(content)
    base = _base_of(cls)
    if base is BaseException:
        base = next(parent for parent in cls.__mro__ if parent.__module__ == "builtins")
        error = base.__new__(cls, *require_type(content, tuple))
        base.__init__(error, *content)
        return error
    if base in (object, types.SimpleNamespace):
        return base.__new__(cls)
    require_type(content, base)
    if base in (frozenset, tuple, int, float, str, bytes):
        return base.__new__(cls, content)
    instance = base.__new__(cls)
    if base is collections.OrderedDict:
        for key, value in content.items():
            base.__setitem__(instance, key, value)
    elif base is collections.defaultdict:
        base.__init__(instance, content.default_factory, content)
    elif base is collections.deque:
        base.__init__(instance, content, content.maxlen)
    else:
        base.__init__(instance, content)
    return instance


def find_class(module: str, qualname: str) -> type | None:
    """Looks only among modules that are imported already."""
    found: Any = sys.modules.get(module)
    for name in qualname.split("."):
        found = vars(found).get(name) if isinstance(found, (type, types.ModuleType)) else None
    return found if isinstance(found, type) and found.__module__ == module else None


def is_record_class(cls: type) -> bool:
    """Whether a stranger may name this class although it was not sent with the job."""
    kind, module = class_kind(cls), cls.__module__
    return (
        kind in ("enum", "namedtuple")
        or (kind == "dataclass" and is_own_module(module))
        or (kind == "exception" and module == "builtins")
        or (module.partition(".")[0], cls.__name__) in _RECORD_CLASSES
    )


@functools.lru_cache(256)
def substitute_class(name: str, kind: str, fields: tuple[str, ...], base: type) -> type:
    """A class without methods that holds the data of one that does not exist here."""
    if not all(word.isidentifier() and not word.startswith("__") for word in (name, *fields)):
        raise ValueError("malformed class")
    if kind == "namedtuple":
        return type(name, (collections.namedtuple(name, fields, rename=True),), {})
    warn(f"The class {name} is not available here, so its instances arrive without its methods.")
    if kind == "dataclass":
        return dataclasses.make_dataclass(name, fields, unsafe_hash=True)
    if kind == "exception":
        return type(name, (Exception,), {})
    if base in _CONTENT:
        return type(name, (base,), {})
    members = {"__module__": "__main__", "__hash__": object.__hash__}
    return type(name, (types.SimpleNamespace,), members)
