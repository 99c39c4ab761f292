"""Encodes a value as a tree of scalars and tagged lists, such as ["tuple", 1, 2.0]."""

from __future__ import annotations

import array
import enum
import re
import types
from collections.abc import Iterable, Iterator, Mapping, MappingView
from typing import Any

from lull._base.modules import is_own_module
from lull._values.instances import (
    aliased_dict,
    attributes_of,
    class_kind,
    content_of,
    field_names,
    has_type,
    is_mutable,
)
from lull._values.msgpack import FloatBuffer, pack
from lull._values.nans import nan_key
from lull._values.numpy_values import reduce_numpy
from lull._values.pandas_values import reduce_pandas
from lull._values.registry import Reduced, UnsupportedValue, with_article
from lull._values.shapes import DICT, LIST, TUPLE, NoneType
from lull._values.standard import reduce_standard

DEPTH_MAX = 200
SAFE_INTEGER_MAX = 2**53 - 1

_SCALARS = frozenset((NoneType, bool, float, bytes, FloatBuffer))
_SURROGATE = re.compile("[\ud800-\udfff]")


def reduce_library_value(value: Any) -> Reduced | None:
    return reduce_numpy(value) or reduce_pandas(value) or reduce_standard(value)


class Encoder:
    """Encodes Python values as bytes that `Decoder` can read.

    `references` maps the `id` of each object that was sent with the job to its number. An object
    that occurs twice is encoded once, unless it is a flat immutable value: whether two of those are
    one object depends on caches, so donors would differ.
    """

    def __init__(self, references: Mapping[int, int]) -> None:
        self._references = references
        self._nodes: dict[int, tuple[Any, list[Any]]] = {}
        self._shared: dict[int, int] = {}
        # Objects that the decoder can create only after their parts.
        self._incomplete: set[int] = set()

    def encode(self, value: Any) -> bytes:
        try:
            tree = self.tree(value)
            for key, number in self._shared.items():
                node = self._nodes[key][1]
                node[:] = ["shared", number, list(node)]
            return pack(tree)
        except RecursionError:
            raise UnsupportedValue("is nested too deeply") from None
        finally:
            self._nodes, self._shared, self._incomplete = {}, {}, set()

    def tree(self, value: Any) -> Any:
        return self._node(value, 0)

    def reference(self, value: Any) -> int | None:
        return self._references.get(id(value))

    def attributes(self, value: Any) -> dict[str, Any]:
        return attributes_of(value)

    def reduce(self, value: Any) -> Reduced | None:
        """Describes `value` as a type name followed by its contents, much as `__reduce__` does.

        Returns None for an instance that is to be serialized attribute by attribute.
        """
        if reduced := reduce_library_value(value):
            return reduced
        if isinstance(value, type) and (kind := class_kind(value)):
            names = value.__module__, value.__qualname__
            return "class", self.reference(value), *names, kind, field_names(value)
        cls: type = type(value)
        if class_kind(cls) and not hasattr(cls, "__del__"):
            return None
        if (number := self.reference(value)) is not None:
            return "reference", number, page_label(value)
        name = cls.__name__
        is_lazy = isinstance(value, (Iterator, MappingView))
        raise UnsupportedValue(f"is {with_article(name)}{' (make it a list)' if is_lazy else ''}")

    def _node(self, value: Any, depth: int) -> Any:
        kind = type(value)
        if kind is float and value != value:
            identity = nan_key(value, self._references)
            return value if identity is None else ["nan", identity]
        if (
            kind in _SCALARS
            or (kind is int and -SAFE_INTEGER_MAX <= value <= SAFE_INTEGER_MAX)
            or (kind is str and (value.isascii() or not _SURROGATE.search(value)))
        ):
            return value
        if depth >= DEPTH_MAX:
            raise UnsupportedValue(f"is nested more than {DEPTH_MAX} levels deep")
        key = id(value)
        if key in self._incomplete:
            raise UnsupportedValue(f"is {with_article(kind.__name__)} that contains itself")
        if key in self._nodes:
            return ["alias", self._shared.setdefault(key, len(self._shared))]
        node: list[Any] = []
        if kind is tuple or kind is frozenset:
            node.append(TUPLE if kind is tuple else "frozenset")
            self._add_elements(node, value, depth)
            # In a cycle, the innermost occurrence is the one that is shared.
            if list in map(type, node):
                self._nodes.setdefault(key, (value, node))
            return node
        self._nodes[key] = (value, node)
        if kind is list and len(value) > 8 and all(type(x) is float and x == x for x in value):
            node += "floats", FloatBuffer(array.array("d", value).tobytes(), 8)
        elif kind is list or kind is set:
            node.append(LIST if kind is list else "set")
            self._add_elements(node, value, depth)
        elif kind is dict:
            node.append(DICT)
            self._add_entries(node, value, "[{!r:.40}]", depth)
        else:
            self._add_object(node, value, depth)
        return node

    def _add_object(self, node: list[Any], value: Any, depth: int) -> None:
        cls: Any = type(value)
        self._incomplete.add(id(value))
        reduced = self.reduce(value)
        for part in reduced or ("instance", cls, content_of(value)):
            node.append(self._node(part, depth + 1))
        self._incomplete.remove(id(value))
        if reduced is None and not isinstance(value, enum.Enum):
            self._add_attributes(node, value, depth)
        elif reduced is not None and reduced[0] != "pickle" and not is_mutable(cls):
            del self._nodes[id(value)]

    def _add_attributes(self, node: list[Any], value: Any, depth: int) -> None:
        attributes, aliased = self.attributes(value), aliased_dict(value)
        if aliased is not None:
            attributes = {k: v for k, v in attributes.items() if isinstance(k, str)}
        if not is_own_module(type(value).__module__):
            # SciPy's results, for example, keep a module in a private attribute.
            # They find their `_xp` again if it is None.
            kept = {k: v for k, v in attributes.items() if not _is_helper(k, v)}
            attributes = {**kept, "_xp": None} if "_xp" in attributes else kept
        self._add_entries(node, attributes, ".{}", depth)
        if aliased is not None:
            # Older decoders ignore this unpaired part.
            node.append(self._node(aliased, depth + 1))

    def _add_elements(self, node: list[Any], values: Iterable[Any], depth: int) -> list[Any]:
        try:
            for value in values:
                node.append(self._node(value, depth + 1))
        except UnsupportedValue as error:
            error.path.append(f"[{len(node) - 1}]")
            raise
        return node

    def _add_entries(self, node: list[Any], entries: dict[Any, Any], step: str, depth: int) -> None:
        for key, value in entries.items():
            try:
                node += self._node(key, depth + 1), self._node(value, depth + 1)
            except UnsupportedValue as error:
                error.path.append(step.format(key))
                raise


def _is_helper(name: str, value: Any) -> bool:
    return name.startswith("_") and (callable(value) or isinstance(value, types.ModuleType))


def page_label(value: Any) -> str:
    """Returns the label, such as `<function f>`, that web pages show for a Python-only object."""
    has_name = has_type(value, (type, types.FunctionType, types.BuiltinFunctionType))
    return f"<{type(value).__name__}{f' {value.__name__}' if has_name else ''}>"
