"""Lists the types that a donor's result may contain, and how to rebuild each from its contents."""

from __future__ import annotations

from typing import Any, Callable, NamedTuple

from lull._values.shapes import Shape

# A tag followed by its parts, which are values again.
Reduced = tuple[Any, ...]
Builder = Callable[..., Any]


class Signature(NamedTuple):
    shapes: tuple[Shape, ...]
    # It defaults to the name of the serialized type. A type that may contain such a value lists
    # this in its `shapes`.
    kind: Any
    """The type, or a name for it, of the value that is rebuilt from a donor's data."""


# The first signature that matches applies.
SIGNATURES: dict[str, list[Signature]] = {}
"""Maps a serialized type's name, such as "datetime", to the allowed types of its fields.

Each `Signature` is one alternative, with a pattern for each field. A donor's value that matches
none is refused.
"""
# Only builders that can cost more than their encoded size have such a function. It takes the
# `Budget` and the parts.
CHARGES: dict[str, Callable[..., Any]] = {}
"""Maps a serialized type's name to a function that raises if rebuilding a value costs too much."""
_BUILDERS: dict[str, Builder] = {}


class UnsupportedValue(TypeError):
    """Raised for a value that cannot be sent to or from a donor."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason
        # This leads to the offending part of the value, innermost key or attribute first.
        self.path: list[str] = []

    def describe(self, root: str) -> str:
        return f"{root}{''.join(reversed(self.path[-10:]))} {self.reason}"


def register(
    tag: str,
    builder: Builder,
    *shapes: Shape,
    kind: Any = None,
    charge: Callable[..., Any] | None = None,
    optional: Shape = None,
) -> None:
    """Registers a type whose parts have `shapes`. One part of the shape `optional` may follow."""
    _BUILDERS[tag] = builder
    if charge is not None:
        CHARGES[tag] = charge
    add_signature(tag, *shapes, kind=kind)
    if optional is not None:
        add_signature(tag, *shapes, optional, kind=kind)


def add_signature(tag: str, *shapes: Shape, kind: Any = None) -> None:
    SIGNATURES.setdefault(tag, []).append(Signature(shapes, kind or tag))


def build(tag: str, *parts: Any) -> Any:
    """Rebuilds a value from its serialized type's name, such as "datetime", and its contents.

    Contents from a donor must have passed `validate_tree` first.
    """
    if tag not in _BUILDERS:
        raise ValueError(f"unknown type {tag!r:.40}")
    return _BUILDERS[tag](*parts)


def require_type(value: Any, *expected: type) -> Any:
    """Returns `value` if its type is exactly one of `expected`, or else raises ValueError.

    Subclasses are refused, because a donor could choose their methods and attributes.
    """
    if type(value) not in expected:
        raise ValueError(f"unexpected {type(value).__name__}")
    return value


def require_subclass(value: Any, *bases: type) -> Any:
    """Returns `value` if its type derives from one of `bases`, or else raises ValueError.

    Unlike `isinstance`, it never reads `value.__class__`, which could run the value's code.
    """
    if not issubclass(type(value), bases):
        raise ValueError(f"unexpected {type(value).__name__}")
    return value


def with_article(name: str) -> str:
    return f"{'an' if name[:1].lower() in 'aeiou' else 'a'} {name}"
