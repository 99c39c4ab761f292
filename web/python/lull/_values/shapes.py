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
"""The validation pattern that accepts any value from a donor, even one of the user's functions.

Code that rebuilds a result may store, hash and compare such a value, but not otherwise use it.
"""
STR_SUBCLASS = (str, "numpy.scalar", "instance")
"""The validation pattern for a string that may be of a subclass, such as a StrEnum's member.

Code that rebuilds a result must pass such a string through `exact_str`.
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
    """Whether a serialized value from a donor matches a pattern, such as "a tuple of ints".

    `kinds` gives, by `id`, the type of each nested value whose first element does not name it.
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
