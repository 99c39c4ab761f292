"""Defines shapes: patterns that the encoded parts of a value must match before it is built.

A shape is one of these:
- a scalar type, which matches exactly;
- the kind of value that a node builds, which is its tag unless its signature names another kind;
- a regular expression, which a string must match;
- a tuple of alternatives;
- `Elements`, `Entries` or `OPAQUE`.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any, NamedTuple

Shape = Any
NoneType = type(None)

# The commonest containers get one-byte tags.
LIST, TUPLE, DICT = 0, 1, 2

OPAQUE = object()
"""The shape that matches any value, even one of the job's functions.

A builder may store, hash and compare such a value, but must not otherwise use it.
"""
STR_SUBCLASS = (str, "numpy.scalar", "instance")
"""The shape of a string that may be of a subclass, such as a member of a StrEnum.

The builder must pass the value through `exact_str`.
"""


class Elements(NamedTuple):
    tag: int
    element: Shape


class Entries(NamedTuple):
    key: Shape
    value: Shape


OPAQUE_LIST = Elements(LIST, OPAQUE)
OPAQUE_DICT = Entries(OPAQUE, OPAQUE)
INTEGER_TUPLE = Elements(TUPLE, int)


def exact_str(text: str) -> str:
    return str.__str__(text)


def has_shape(node: Any, shape: Shape, kinds: Mapping[int, Any]) -> bool:
    """Whether an encoded node matches `shape`.

    `kinds` maps the `id` of a node to the kind of value that it builds, where that is not its tag.
    """
    if shape is type(node) or shape is OPAQUE:
        return True
    form = type(shape)
    if form is tuple:
        return type(node) in shape or any(has_shape(node, option, kinds) for option in shape)
    if type(node) is not list:
        return form is re.Pattern and type(node) is str and bool(shape.fullmatch(node))
    # The containers among a value's parts are always new objects, so none is an alias, and checking
    # takes linear time.
    if form is Elements:
        if node[0] == "floats":
            return shape.tag == LIST and has_shape(0.0, shape.element, kinds)
        return node[0] == shape.tag and _all_have_shape(node[1:], shape.element, kinds)
    if form is Entries:
        return (
            node[0] == DICT
            and _all_have_shape(node[1::2], shape.key, kinds)
            and _all_have_shape(node[2::2], shape.value, kinds)
        )
    return bool(kinds.get(id(node), node[0]) == shape)


def _all_have_shape(nodes: list[Any], shape: Shape, kinds: Mapping[int, Any]) -> bool:
    return shape is OPAQUE or all(has_shape(node, shape, kinds) for node in nodes)
