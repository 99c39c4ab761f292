"""Lists the attributes and elements inside a value, by paths that are the same on donors."""

from __future__ import annotations

import collections
import types
from collections.abc import Iterator
from typing import Any

from lull._values.instances import attributes_of, content_of

_BUILTIN_MEMBERS = (
    *("__closure__", "cell_contents", "__defaults__", "__kwdefaults__", "__self__", "__func__"),
    *("fget", "func", "args", "keywords", "default_factory"),
)


def parts_of(value: Any) -> Iterator[tuple[str, object]]:
    """Yields each attribute or element of a value, with its accessor, such as ".lock" or "[0]"."""
    kind = type(value)
    if issubclass(kind, (str, bytes, int, float, types.ModuleType)):
        return
    if issubclass(kind, dict):
        for at, (key, part) in enumerate(list(dict.items(value))):
            yield f"[{key!r}]" if type(key) in (str, int) else f".values()[{at}]", part
    elif issubclass(kind, (list, tuple, set, frozenset, collections.deque)):
        yield from ((f"[{at}]", part) for at, part in enumerate(content_of(value)))
    yield from ((f".{name}", part) for name, part in attributes_of(value).items())
    is_empty_cell = kind is types.CellType and value == types.CellType()
    if kind.__module__ in ("builtins", "collections", "functools") and not is_empty_cell:
        yield from ((f".{k}", getattr(value, k)) for k in _BUILTIN_MEMBERS if k in vars(kind))


def walk_parts(root: object) -> Iterator[tuple[tuple[str, ...], object]]:
    """Yields `root` and each object nested in it, with the shortest path to that object.

    A path is a tuple of accessors, such as `(".jobs", "[0]")`.
    """
    queue: list[tuple[tuple[str, ...], object]] = [((), root)]
    seen = {id(root)}
    for path, value in queue:
        yield path, value
        for accessor, part in parts_of(value):
            if type(part) not in (int, float) and id(part) not in seen:
                seen.add(id(part))
                queue.append(((*path, accessor), part))
