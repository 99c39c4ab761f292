"""Rebuilds the user's classes from a job's pickle, without importing their modules."""

from __future__ import annotations

import abc
import collections
import contextlib
import dataclasses
import typing
from collections.abc import Iterator
from typing import Any


class ClassLoader:
    """Rebuilds the classes that were pickled by value.

    Pickle may ask twice for a class that its own bases refer to, so classes are cached by number.
    """

    def __init__(self) -> None:
        self.objects: dict[int, Any] = {}
        self.numbers: dict[int, int] = {}

    def define(self, number: int, value: Any) -> Any:
        value = self.objects.setdefault(number, value)
        self.numbers[id(value)] = number
        return value

    def plain_class(
        self, number: int, meta: Any, name: str, bases: tuple[type, ...], header: dict[str, Any]
    ) -> Any:
        if number not in self.objects:
            # The user's metaclass has run on the client, and its effects are in the attributes.
            standard: Any = abc.ABCMeta if issubclass(meta, abc.ABCMeta) else type
            with self._without_subclass_hooks(bases):
                self.define(number, standard.__new__(meta, name, bases, header))
            if meta is type(typing.Protocol):
                type(self.objects[number]).__init__(self.objects[number], name, bases, header)
        return self.objects[number]

    @contextlib.contextmanager
    def _without_subclass_hooks(self, bases: tuple[type, ...]) -> Iterator[None]:
        hooks = {
            cls: vars(cls)["__init_subclass__"]
            for base in bases
            for cls in base.__mro__
            if id(cls) in self.numbers and type(vars(cls).get("__init_subclass__")) is classmethod
        }
        for cls in hooks:
            type.__delattr__(cls, "__init_subclass__")
        yield
        for cls, hook in hooks.items():
            type.__setattr__(cls, "__init_subclass__", hook)

    def virtual_subclass(self, base: abc.ABCMeta, subclass: type) -> None:
        abc.ABCMeta.register(base, subclass)

    def typed_dict(self, number: int, name: str) -> Any:
        make: Any = typing.TypedDict
        return self.define(number, make(name, {}))

    def namedtuple(
        self, number: int, name: str, fields: tuple[str, ...], defaults: Any, header: dict[str, Any]
    ) -> Any:
        make: Any = collections.namedtuple
        cls = make(name, fields, rename=True, defaults=defaults)
        for key, value in header.items():
            setattr(cls, key, value)
        return self.define(number, cls)

    def enum(
        self,
        number: int,
        meta: Any,
        name: str,
        bases: tuple[type, ...],
        header: dict[str, Any],
        members: dict[str, Any],
    ) -> Any:
        arguments = iter(members.values())

        # Members are restored as they are, whatever the user's __new__ and __init__ would do.
        def new_member(cls: Any, *_: Any) -> Any:
            value, data = next(arguments)
            member = cls._member_type_.__new__(cls, *data)
            member._value_ = value
            return member

        body = meta.__prepare__(name, bases)
        values = {key: value for key, (value, _) in members.items()}
        hooks = {"__new__": new_member, "__init__": lambda *_: None}
        for key, value in {**header, **hooks, **values}.items():
            body[key] = value
        with self._without_subclass_hooks(bases):
            return self.define(number, meta(name, bases, body))

    def enum_text(self, cls: Any, texts: dict[str, tuple[str, str]]) -> None:
        fallback = cls.__str__
        if any(as_str != formatted for as_str, formatted in texts.values()):
            cls.__format__ = lambda member, spec: format(member.value, spec)
        cls.__str__ = lambda one: texts[one.name][0] if one.name in texts else fallback(one)

    def dataclass(
        self, cls: Any, options: dict[str, bool], fields: list[Any], has_post_init: bool
    ) -> None:
        """Turns a rebuilt class into a dataclass with the given options and fields.

        This runs before the class's own attributes are set, so they replace the generated ones.
        """
        placeholders = {name: dataclasses.field(**given) for name, _, _, given in fields}
        if has_post_init:
            placeholders["__post_init__"] = None
        slots = {name: vars(cls)[name] for name in placeholders if name in vars(cls)}
        cls.__annotations__ = {
            name: dataclasses.InitVar if is_init_only else annotation
            for name, annotation, is_init_only, _ in fields
        }
        for name, placeholder in placeholders.items():
            setattr(cls, name, placeholder)
        # The dataclasses module expects to find the class's module.
        module, cls.__module__ = cls.__module__, "builtins"
        dataclasses.dataclass(cls, **options)
        cls.__module__ = module
        if options["frozen"] and slots and "_dataclass_getstate" in vars(dataclasses):
            # `slots=True` would add these two methods, but would also create another class.
            for hook in ("getstate", "setstate"):
                setattr(cls, f"__{hook}__", vars(dataclasses)[f"_dataclass_{hook}"])
        for name in placeholders:
            if name in slots:
                setattr(cls, name, slots[name])
            elif name in vars(cls):
                delattr(cls, name)
