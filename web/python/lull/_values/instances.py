"""Encodes and rebuilds class instances as their attributes plus the content of a built-in base.

Rebuilding an instance never imports a module, and never calls its class's own `__init__`,
`__setstate__` or `__reduce__`.
"""

from __future__ import annotations

import abc
import builtins
import collections
import contextlib
import dataclasses
import enum
import functools
import sys
import types
import typing
from collections.abc import Iterable
from typing import Any, Callable

from lull._base.errors import warn
from lull._base.modules import is_own_module
from lull._values.registry import require_subclass, require_type
from lull._values.shapes import NoneType

# Maps each built-in base to a function that copies its content, ignoring overridden methods.
# Subclasses come before their bases.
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
# By library: dictionaries with attribute access, and dataclasses that hold only numbers.
_RECORD_CLASSES = {
    "scipy": [
        "BVPResult",
        "OdeResult",
        "OptimizeResult",
        "RootResults",
        "BarnardExactResult",
        "BootstrapResult",
        "BoschlooExactResult",
        "MonteCarloTestResult",
        "PageTrendTestResult",
        "PermutationTestResult",
        "PowerResult",
        "RelativeRiskResult",
        "SomersDResult",
    ],
    "sklearn": ["Bunch"],
}
# NumPy looks these up on an instance when comparing it with a scalar. `__array_interface__` holds a
# raw pointer.
_INSTANCE_HOOKS = frozenset(
    ("__array__", "__array_interface__", "__array_prepare__", "__array_wrap__")
)
_ENUM_SCALARS = (NoneType, bool, int, float, str, bytes)
# The constructors of these exceptions iterate over their second argument.
_ITERATING_ERRORS = (SyntaxError, getattr(builtins, "BaseExceptionGroup", SyntaxError))


def has_type(value: Any, kinds: Any) -> bool:
    """Works like `isinstance`, but never reads `value.__class__`, which could run its code."""
    return issubclass(type(value), kinds)


def is_mutable(cls: Any) -> bool:
    """Whether instances can change, judging by the rule that such objects have no hash by value."""
    return cls.__hash__ in (None, object.__hash__)


@functools.lru_cache(256)
def _base_of(cls: type) -> Any:
    return next(base for base in _CONTENT if issubclass(cls, base))


@functools.lru_cache(256)
def class_kind(cls: type) -> str | None:
    """Returns the category, such as "enum" or "dataclass", by which instances are encoded.

    It returns None if they may have state that their attributes do not show.
    """
    builtin_base = _base_of(cls)
    if issubclass(cls, enum.Enum):
        return "enum"
    if issubclass(cls, tuple) and hasattr(cls, "_fields"):
        return "namedtuple"
    if issubclass(cls, BaseException):
        return "exception"
    if dataclasses.is_dataclass(cls):
        return "dataclass"
    if builtin_base not in (object, types.SimpleNamespace):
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
        if type(member) is types.MemberDescriptorType
    }


def content_of(value: Any) -> Any:
    if has_type(value, enum.Enum):
        return value.value
    if has_type(value, OSError):
        # Unlike `args`, this includes the file name.
        return OSError.__reduce__(value)[1]
    cls: type = type(value)
    return _CONTENT[_base_of(cls)](value)


def sequence_of(value: Any) -> Any:
    """Returns a plain copy of a list or tuple, ignoring any methods that its class overrides."""
    return _CONTENT[list if issubclass(type(value), list) else tuple](value)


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


def defines_hook(cls: type, names: Iterable[str]) -> bool:
    """Whether `cls` itself defines any of the methods `names`.

    The pickling methods generated for a frozen dataclass do not count, as they only copy its
    fields.
    """
    hooks = (vars(cls)[name] for name in names if name in vars(cls))
    return any(getattr(hook, "__module__", None) != "dataclasses" for hook in hooks)


def aliased_dict(value: Any) -> Any:
    """Returns `value.__dict__` if it has a second reference, as after `self.__dict__ = self`.

    It looks at the object, its attributes and those of its class, and otherwise returns None.
    """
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
        _instance_dict(instance)[name] = value


def receive_attribute(instance: Any, name: Any, value: Any) -> None:
    if require_subclass(name, str) in _INSTANCE_HOOKS:
        without_hooks({name: value})
    set_attribute(instance, name, value)


def without_hooks(attributes: dict[Any, Any]) -> dict[Any, Any]:
    for name in _INSTANCE_HOOKS:
        value = dict.get(attributes, name)
        if callable(value) or issubclass(type(value), dict):
            raise ValueError(f"an instance cannot have its own {name}")
    return attributes


def _enum_member(cls: Any, value: Any) -> Any:
    """Returns the member of the enum `cls` that has the untrusted `value`.

    Flags and open enums create members in `_missing_`, so only scalars, or tuples of them, may
    reach that method.
    """
    if all(type(part) in _ENUM_SCALARS for part in (value if type(value) is tuple else [value])):
        return enum.Enum.__new__(cls, value)
    for member in cls.__members__.values():
        own = member._value_
        if own is value or (type(own) is type(value) and own == value):
            return member
    raise ValueError(f"no such member of {cls.__name__}")


def _new_exception(cls: Any, arguments: tuple[Any, ...]) -> Any:
    base: Any = next(one for one in cls.__mro__ if _is_builtin(one))
    arguments = _inert_arguments(base, arguments)
    error = base.__new__(cls, *arguments)
    base.__init__(error, *arguments)
    return error


def _inert_arguments(base: type, arguments: tuple[Any, ...]) -> tuple[Any, ...]:
    """Returns arguments with which the built-in exception `base` cannot run the job's code.

    Most exceptions only store their arguments, but a few iterate over or convert them, which could
    call a method of an object that a donor sent. Such an argument is replaced by a plain copy, or
    refused with ValueError.
    """
    if issubclass(base, _ITERATING_ERRORS) and len(arguments) == 2:
        message, details = arguments
        if type(details) not in (list, tuple, str, collections.deque):
            return message, sequence_of(details)
    reads_numbers = issubclass(base, (OSError, UnicodeError))
    if reads_numbers and any(_converts_itself(argument) for argument in arguments[1:]):
        raise ValueError(f"malformed {base.__name__}")
    return arguments


def _is_builtin(cls: type) -> bool:
    """Whether `cls` is one of the classes in `builtins`.

    `__module__` cannot be trusted, since the donor chooses it for a class that is missing here.
    """
    return vars(builtins).get(cls.__name__) is cls


def _converts_itself(value: Any) -> bool:
    hooks = (getattr(type(value), name, None) for name in ("__index__", "__buffer__"))
    return any(type(hook) is types.FunctionType for hook in hooks)


def copied_bytes(cls: Any, content: Any) -> int:
    """Returns the bytes copied to rebuild an instance of, say, a list subclass from `content`.

    A small result could refer to one large list many times, so its own size does not show this.
    """
    if type(content) is tuple and isinstance(cls, type) and issubclass(cls, _ITERATING_ERRORS):
        content = content[-1] if content else None
    kind: type = type(content)
    return int(_base_of(kind).__sizeof__(content))


def new_instance(cls: Any, content: Any) -> Any:
    if class_kind(cls) is None or hasattr(cls, "__del__"):
        raise ValueError(f"instances of {cls.__name__} cannot be received")
    if issubclass(cls, enum.Enum):
        return _enum_member(cls, content)
    base = _base_of(cls)
    if base is BaseException:
        return _new_exception(cls, require_type(content, tuple))
    if base in (object, types.SimpleNamespace):
        return base.__new__(cls)
    require_type(content, base)
    if base in (frozenset, tuple, int, float, str, bytes):
        return base.__new__(cls, content)
    if issubclass(base, dict):
        # Its class may offer the entries as attributes.
        without_hooks(content)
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
    """Returns the named class if its module is already imported, or else None."""
    found: Any = sys.modules.get(module)
    for name in qualname.split("."):
        # `isinstance` would wake a lazy proxy, and `vars` a lazily loaded module.
        if issubclass(type(found), types.ModuleType):
            found = _instance_dict(found).get(name)
        else:
            found = vars(found).get(name) if issubclass(type(found), type) else None
    return found if issubclass(type(found), type) and found.__module__ == module else None


def is_record_class(cls: type) -> bool:
    """Whether an untrusted result may use this class although it was not sent with the job."""
    kind, module = class_kind(cls), cls.__module__
    return (
        kind in ("enum", "namedtuple")
        or (kind == "dataclass" and is_own_module(module))
        or (kind == "exception" and module == "builtins")
        or cls.__name__ in _RECORD_CLASSES.get(module.partition(".")[0], ())
    )


@functools.lru_cache(256)
def substitute_class(name: str, kind: str, fields: tuple[str, ...], base: type) -> type:
    """Creates a stand-in, with the data but not the methods, for a class that is missing here."""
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
