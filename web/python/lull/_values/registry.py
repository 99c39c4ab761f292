"""The closed list of what an encoded value may construct."""

from __future__ import annotations

from typing import Any, Callable, NamedTuple

from lull._values.shapes import Shape

# A tag followed by its parts, which are values again.
Reduced = tuple[Any, ...]
Builder = Callable[..., Any]


class Signature(NamedTuple):
    shapes: tuple[Shape, ...]
    kind: Any
    """What other signatures call the value that is built from such parts."""


SIGNATURES: dict[str, list[Signature]] = {}
"""By tag. The first one that matches applies."""
CHARGES: dict[str, Callable[..., Any]] = {}
"""For builders whose work can exceed their encoding. Each takes a `Budget` and the parts."""
_BUILDERS: dict[str, Builder] = {}


class UnsupportedValue(TypeError):
    """`path` leads to the offending part of the value, innermost step first."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason
        self.path: list[str] = []

    def describe(self, root: str) -> str:
        return f"{root}{''.join(reversed(self.path[-10:]))} {self.reason}"


def register(
    tag: str,
    builder: Builder,
    *shapes: Shape,
    kind: Any = None,
    charge: Callable[..., Any] | None = None,
) -> None:
    _BUILDERS[tag] = builder
    if charge is not None:
        CHARGES[tag] = charge
    add_signature(tag, *shapes, kind=kind)


def add_signature(tag: str, *shapes: Shape, kind: Any = None) -> None:
    SIGNATURES.setdefault(tag, []).append(Signature(shapes, kind or tag))


def build(tag: str, *parts: Any) -> Any:
    """A stranger's parts must have passed `validate_tree`."""
    if tag not in _BUILDERS:
        raise ValueError(f"unknown type {tag!r:.40}")
    return _BUILDERS[tag](*parts)


def require_type(value: Any, *expected: type) -> Any:
    """Refuses subclasses, whose methods and attributes a stranger could choose."""
    if type(value) not in expected:
        raise ValueError(f"unexpected {type(value).__name__}")
    return value


def require_subclass(value: Any, *bases: type) -> Any:
    """Unlike `isinstance`, this does not ask the value."""
    if not issubclass(type(value), bases):
        raise ValueError(f"unexpected {type(value).__name__}")
    return value


def with_article(name: str) -> str:
    return f"{'an' if name[:1].lower() in 'aeiou' else 'a'} {name}"
