"""Describes a class so that a donor can rebuild it without importing it.

Methods that the standard library generated are not sent, because the donor generates them again.
"""

from __future__ import annotations

import abc
import collections.abc
import dataclasses
import enum
import inspect
import numbers
import sys
import types
import typing
from typing import Any, Callable

from lull._base.modules import is_standard_module
from lull._shipping.steps import Step
from lull._values.instances import has_type
from lull._values.registry import UnsupportedValue

_METACLASSES = (object, type, abc.ABCMeta, enum.EnumMeta, type(typing.Protocol))
METHOD_TYPES = (types.FunctionType, classmethod, staticmethod, property)
_COMPILED_METHODS = (types.MethodDescriptorType, types.WrapperDescriptorType)
_SKELETON_NAMES = ("__module__", "__doc__", "__slots__", "__orig_bases__")
_DERIVED_NAMES = {
    *_SKELETON_NAMES,
    *("__dict__", "__weakref__", "__parameters__", "__slotnames__", "_abc_impl"),
    *("__annotations__", "__annotate_func__", "__annotations_cache__", "__protocol_attrs__"),
    *("__dataclass_fields__", "__dataclass_params__"),
}
_ENUM_HOOKS = ("_missing_", "_generate_next_value_")
_GENERATORS = ("dataclasses", "collections", "enum", "typing")
_STANDARD_ABCS = [
    getattr(one, name) for one in (collections.abc, numbers) for name in vars(one)["__all__"]
]


def check_class(cls: type, is_own: Callable[[str], bool]) -> None:
    """Raises `UnsupportedValue` unless donors can rebuild the class from its attributes."""
    if any(
        type(one) in _COMPILED_METHODS and one.__objclass__ is cls for one in vars(cls).values()
    ):
        raise UnsupportedValue(f"is a compiled class ({cls.__name__}) that cannot be imported")
    if "__class__" in vars(cls):
        raise UnsupportedValue(f"is a proxy ({cls.__name__}) that poses as another class")
    for meta in inspect.getmro(type(cls)):
        if not (meta in _METACLASSES or is_own(meta.__module__) or _is_typed_dict(cls)):
            raise UnsupportedValue(
                f"needs a class ({cls.__name__}) with a metaclass of {meta.__module__}. "
                "Define it in a module of its own, and add that file to shared="
            )


def class_skeleton(cls: Any, number: int) -> Step:
    """Returns the instruction for a donor to create an empty version of one of the user's classes.

    The attributes are set afterwards, because they may refer back to the class.
    """
    own = vars(cls)
    header = {name: own[name] for name in _SKELETON_NAMES if name in own}
    header["__qualname__"] = cls.__qualname__
    if _is_typed_dict(cls):
        return Step("typed_dict", number, cls.__name__)
    if _is_namedtuple(cls):
        header.pop("__orig_bases__", None)
        defaults = cls.__new__.__defaults__
        return Step("namedtuple", number, cls.__name__, cls._fields, defaults, header)
    if issubclass(cls, enum.Enum):
        members: dict[str, Any] = {
            name: (member._value_, getattr(member, "__getnewargs__", tuple)())
            for name, member in cls.__members__.items()
        }
        return Step("enum", number, type(cls), cls.__name__, cls.__bases__, header, members)
    return Step("plain_class", number, type(cls), cls.__name__, cls.__bases__, header)


def _is_typed_dict(cls: type) -> bool:
    return type(cls).__name__ == "_TypedDictMeta"


def _is_namedtuple(cls: type) -> bool:
    return tuple in cls.__bases__ and "_field_defaults" in vars(cls)


def class_attributes(cls: type) -> dict[str, Any]:
    return {
        name: value
        for name, value in vars(cls).items()
        if name not in _DERIVED_NAMES and not _is_generated(cls, name, value)
    }


def _is_generated(cls: Any, name: str, value: Any) -> bool:
    if has_type(value, (types.MemberDescriptorType, types.GetSetDescriptorType)):
        return True
    if _is_typed_dict(cls):
        return name == "__annotate__"
    if _is_namedtuple(cls) and name in (*cls._fields, "__new__"):
        return True
    if issubclass(cls, enum.Enum):
        is_reserved = name[:1] == name[-1:] == "_" and name[1:2] != "_" and name not in _ENUM_HOOKS
        if is_reserved or name in cls.__members__ or name in ("__new__", "__new_member__"):
            return True
    function = value.__func__ if has_type(value, (classmethod, staticmethod)) else value
    if not has_type(function, types.FunctionType):
        return False
    function = inspect.unwrap(function)
    if not isinstance(function, types.FunctionType):
        return False
    if function.__globals__.get("__name__") in _GENERATORS:
        return True
    return "__dataclass_params__" in vars(cls) and function.__code__.co_filename == "<string>"


def registration_steps(cls: type) -> list[Step]:
    """Returns instructions for donors to repeat the `ABC.register` calls that involve a class.

    Both `cls.register(Other)` and calls such as `Sequence.register(cls)` are repeated.
    """
    pairs = [(cls, subclass) for subclass in _virtual_subclasses(cls)]
    pairs += [(base, cls) for base in _STANDARD_ABCS if cls in _virtual_subclasses(base)]
    return [Step("virtual_subclass", *pair) for pair in pairs]


def _virtual_subclasses(cls: type) -> list[type]:
    if not isinstance(cls, abc.ABCMeta):
        return []
    # The registry has no public interface. It holds weak references.
    registered = (reference() for reference in vars(abc)["_get_dump"](cls)[0])
    return sorted((one for one in registered if one is not None), key=lambda one: one.__qualname__)


def dataclass_step(cls: Any, is_own: Callable[[str], bool]) -> Step | None:
    if "__dataclass_params__" not in vars(cls):
        return None
    options = {
        name: getattr(cls.__dataclass_params__, name)
        for name in ("init", "repr", "eq", "order", "unsafe_hash", "frozen")
    }
    names = ("default", "default_factory", "init", "repr", "hash", "compare", "metadata", "kw_only")
    fields = []
    for field in cls.__dataclass_fields__.values():
        field_options = {name: getattr(field, name, dataclasses.MISSING) for name in names}
        # In a class that cloudpickle has rebuilt, `MISSING` is a copy, so compare types.
        missing = type(dataclasses.MISSING)
        field_options = {k: one for k, one in field_options.items() if type(one) is not missing}
        role = field._field_type.name
        if role != "_FIELD_CLASSVAR":
            annotation = _portable(field.type, is_own)
            fields.append((field.name, annotation, role == "_FIELD_INITVAR", field_options))
    return Step("dataclass", cls, options, fields, hasattr(cls, "__post_init__"))


def enum_text_step(cls: type) -> Step | None:
    """Returns an instruction that makes an enum's members print on donors as they do here.

    Python 3.11 changed str() and format() for enums of ints and strings. Returns None from that
    version on, and for other classes.
    """
    if sys.version_info >= (3, 11) or not issubclass(cls, enum.Enum):
        return None
    texts = {member.name: (str(member), format(member)) for member in cls}
    return Step("enum_text", cls, texts)


def member_attributes(member: enum.Enum) -> dict[str, Any]:
    return {k: v for k, v in vars(member).items() if not (k[:1] == k[-1:] == "_")}


def annotations_of(owner: Any, is_own: Callable[[str], bool]) -> dict[str, Any]:
    try:
        annotations = owner.__annotations__
    except (AttributeError, NameError):
        return {}
    return {name: _portable(value, is_own) for name, value in annotations.items()}


def _portable(annotation: Any, is_own: Callable[[str], bool]) -> Any:
    """Returns the annotation, or its text if donors might need a library just to rebuild it."""

    def is_available(part: Any) -> bool:
        if origin := typing.get_origin(part):
            return all(is_available(inner) for inner in (origin, *typing.get_args(part)))
        if isinstance(part, type):
            return is_standard_module(part.__module__) or is_own(part.__module__)
        simple = (None, Ellipsis, typing.Union, typing.Any, typing.Literal)
        return isinstance(part, (str, int)) or any(part is one for one in simple)

    return annotation if is_available(annotation) else inspect.formatannotation(annotation)
