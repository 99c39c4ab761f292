"""Checks that a donor's serialized result is well formed, before any object is built from it.

At that point it is plain data, in which the user's functions and classes are only numbers.
"""

from __future__ import annotations

from typing import Any

from lull._values.registry import SIGNATURES
from lull._values.shapes import DICT, LIST, TUPLE, has_shape

CONTAINER_TAGS = frozenset((LIST, TUPLE, DICT, "set", "frozenset"))

# Python frees these by recursion in C, so a chain of them, made with aliases, could crash it.
_CHAINED_TAGS = frozenset(("slice", "method", "deque", "defaultdict", "numpy.array"))
_CHAIN_LENGTH_MAX = 2000
# Libraries call the attributes of these objects, which therefore hold none of the job's code.
_DATA_ONLY_TAGS = frozenset(("scipy.record", "sklearn.estimator"))
_CODE_TAGS = frozenset(("class", "method", "pickle", "reference"))


def validate_tree(tree: list[Any]) -> None:
    _Validator().visit(tree)


class _Validator:
    def __init__(self) -> None:
        self._kinds: dict[int, Any] = {}
        # By number: the kind, the length of the chain, and whether it may hold code.
        self._shared: dict[int, tuple[Any, int, bool]] = {}
        self._code_count = 0

    def visit(self, node: list[Any]) -> int:
        """Validates a serialized value, and returns its depth in types such as `deque` and `slice`.

        Python frees those by recursion in C, so a deep chain of them could crash it.
        """
        tag = node[0]
        if tag == "shared" or tag == "alias":
            if tag == "shared":
                self._define(*node[1:])
            self._kinds[id(node)], length, has_code = self._shared[node[1]]
            self._code_count += has_code
            return length
        if tag == "instance":
            return self._visit_instance(node)
        length, code_before = 0, self._code_count
        for part in node:
            if type(part) is list and (below := self.visit(part)) > length:
                length = below
        if tag in CONTAINER_TAGS:
            return length
        if (kind := self._match(tag, node[1:])) != tag:
            self._kinds[id(node)] = kind
        self._code_count += tag in _CODE_TAGS
        if tag in _DATA_ONLY_TAGS and self._code_count > code_before:
            raise ValueError(f"{node[1]:.40} can be returned only if it holds nothing but data")
        if length >= _CHAIN_LENGTH_MAX:
            raise ValueError("it is nested too deeply")
        return length + (tag in _CHAINED_TAGS)

    def _visit_instance(self, node: list[Any]) -> int:
        lengths = [self.visit(part) if type(part) is list else 0 for part in node]
        if not has_shape(node[1], "class", self._kinds):
            raise ValueError("malformed instance")
        # Attributes end a chain, but the member of a missing enum arrives as its content.
        return lengths[2]

    def _define(self, number: int, node: list[Any]) -> None:
        if type(number) is not int or number in self._shared or type(node) is not list:
            raise ValueError("malformed alias")
        # Within a cycle, the node has no kind yet, so only an OPAQUE part can refer to it.
        self._shared[number] = None, 0, True
        code_before = self._code_count
        length = self.visit(node)
        kind = self._kinds.get(id(node), node[0])
        if kind in (int, str):
            raise ValueError("malformed alias")
        has_code = self._code_count > code_before
        self._shared[number] = kind, 0 if kind in CONTAINER_TAGS else length, has_code

    def _match(self, tag: Any, parts: list[Any]) -> Any:
        if tag not in SIGNATURES:
            raise ValueError(f"unknown type {tag!r:.40}")
        for shapes, kind in SIGNATURES[tag]:
            for part, shape in zip(parts, shapes):
                if type(part) is not shape and not has_shape(part, shape, self._kinds):
                    break
            else:
                if len(parts) == len(shapes):
                    return kind
        raise ValueError(f"malformed {tag}")
