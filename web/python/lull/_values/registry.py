"""The closed list of what an encoded value may construct."""

from __future__ import annotations

from typing import Any, Callable

# A tag followed by its parts, which are values again.
Reduced = tuple[Any, ...]
Builder = Callable[..., Any]

NoneType = type(None)

_BUILDERS: dict[str, tuple[Builder, tuple[Any, ...]]] = {}


class UnsupportedValue(TypeError):
    """`path` leads to the offending part of the value, innermost step first."""

    def __init__(self, reason: str) -> None:
        super().__init__(reason)
        self.reason = reason
        self.path: list[str] = []

    def describe(self, root: str) -> str:
        return f"{root}{''.join(reversed(self.path[-10:]))} {self.reason}"


def register(tag: str, builder: Builder, *part_types: Any) -> None:
    _BUILDERS[tag] = (builder, part_types)


def build(tag: str, *parts: Any) -> Any:
    """Parts come from strangers, so their types are checked: `bytearray(10**12)` is 9 bytes."""
    if tag not in _BUILDERS:
        raise ValueError(f"unknown type {tag!r:.40}")
    builder, expected = _BUILDERS[tag]
    if len(parts) != len(expected) or not all(isinstance(*pair) for pair in zip(parts, expected)):
        raise ValueError(f"malformed {tag}")
    return builder(*parts)


def require_type(value: Any, expected: Any) -> Any:
    if not isinstance(value, expected):
        raise ValueError(f"unexpected {type(value).__name__}")
    return value


def with_article(name: str) -> str:
    return f"{'an' if name[:1].lower() in 'aeiou' else 'a'} {name}"
