"""Tells which names a job's code may look up at run time, as in `getattr(config, name)`."""

from __future__ import annotations

import ast
import collections
import functools
import re
from collections.abc import Container, Iterator
from typing import Any, Callable

from lull._shipping.members import names_used_by
from lull._shipping.ordering import DEFINITION_TYPES
from lull._shipping.parts import parts_of
from lull._values.instances import has_type

_CALLING_LOOKUPS = {"getattr", "setattr", "attrgetter", "methodcaller", "eval", "exec", "eval()"}
_LOOKUPS = {*_CALLING_LOOKUPS, "hasattr", "vars", "__dict__", "format"}
_RESPELLINGS = ("strip", "upper", "lower", "title", "capitalize")
_has_affix = re.compile(r"[^\W_]_|_[^\W_]|[^\W_]{3}").search


class Lookups:
    """Finds the names that the job's code spells out, or can build from the job's strings."""

    def __init__(self) -> None:
        self.names: set[str] = set()
        """The names that the code uses as attributes of any object, or has as strings."""
        self.templates: set[str] = set()
        """The forms of the names that the code builds, such as "rate_*" for `f"rate_{kind}"`."""
        self.words: set[str] = set()
        """The functions and attributes that the code mentions, such as "getattr"."""
        self.library_code: dict[int, Any] = {}
        """The libraries' functions and classes that the job uses, which may call its methods."""
        self.unscanned: list[object] = []
        """The job's values whose strings are not known yet. Large ones are slow to scan."""
        self._strings: dict[str, None] = {}
        self.strings: Container[str] = self._strings

    @property
    def evaluates(self) -> bool:
        return not self.words.isdisjoint(("eval", "exec", "eval()"))

    @property
    def computes_names(self) -> bool:
        return not self.words.isdisjoint(_LOOKUPS)

    def scan(self, items: object) -> None:
        """Sets `strings` to the possible parts of names in the job's values and in `items`."""
        self._strings.update(self._parts_in(self.unscanned))
        self.unscanned.clear()
        self.strings = collections.ChainMap(self._parts_in(items), self._strings)

    def may_build(self, name: str) -> bool:
        return name in self.strings or any(self.completes(one, name) for one in self.templates)

    def may_call(self, name: str, written: Callable[[], Container[str]]) -> bool:
        """Whether the code, or a library that it uses, may find a method by a name in a string.

        A string in the job may be a donor's result, so it counts only if it is in `written` too.
        """
        if any(name in names_used_by(one) for one in self.library_code.values()):
            return True
        forms = [*self.templates, *(f"{one}*" for one in self.names if one.endswith("_"))]
        is_built = any(_template_pattern(one).fullmatch(name) for one in filter(_has_affix, forms))
        is_given = name in self.strings or f"{name}()" in self.strings
        is_possible = not self.words.isdisjoint(_CALLING_LOOKUPS)
        return is_possible and (is_built or (is_given and name in written()))

    def completes(self, template: str, name: str) -> bool:
        """Whether `name` results from filling in the template with strings of the job or digits."""
        found = _template_pattern(template).fullmatch(name)
        return bool(found and all(one.isdigit() or one in self.strings for one in found.groups()))

    def _parts_in(self, value: object) -> dict[str, None]:
        texts = set(_strings_in(value))
        parts = [text for text in texts if len(text) < 100]
        if self.evaluates:
            parts += re.findall(r"\w+", " ".join(texts))
        elif self.words & {"attrgetter", "format", "split"}:
            parts += re.findall(r"\b\w+(?=\.\w)|(?<=\.)\w+", " ".join(texts))
        if self.words & {"split", "partition", "re"}:
            # The code may parse commands, whose words name methods but no variables.
            parts += [f"{word}()" for word in set(re.findall(r"\w+", " ".join(texts)))]
        # The code may apply several of them, as in `name.strip().upper()`.
        for method in filter(self.words.__contains__, _RESPELLINGS):
            parts += {getattr(one, method)() for one in parts}.difference(parts)
        return dict.fromkeys(parts)


def builds_text(node: Any) -> bool:
    """Whether the node is a string literal, or an operation with one nearby."""
    near = (
        (node.left, node.right, getattr(node.left, "right", 0)) if type(node) is ast.BinOp else ()
    )
    kinds = (type(getattr(one, "value", one)) for one in (node, *near))
    return any(kind in (str, ast.JoinedStr) for kind in kinds)


def template_of(node: ast.AST) -> str:
    """Returns the text that an expression builds, with "*" for each part that is not a literal."""
    if isinstance(node, ast.Constant) and isinstance(node.value, str):
        return re.sub(r"\{.*?\}|%\d*[a-z]", "*", node.value)
    if isinstance(node, ast.JoinedStr):
        return "".join(map(template_of, node.values))
    if isinstance(node, ast.BinOp) and isinstance(node.op, ast.Add):
        return template_of(node.left) + template_of(node.right)
    if isinstance(node, ast.BinOp):
        return template_of(node.left)
    function: Any = getattr(node, "func", None)
    return template_of(function.value) if getattr(function, "attr", "") == "format" else "*"


@functools.cache
def _template_pattern(template: str) -> re.Pattern[str]:
    return re.compile("(.+)".join(map(re.escape, re.split(r"\*+", template))))


def _strings_in(root: object) -> Iterator[str]:
    pending: list[Any] = [root]
    seen: dict[int, object] = {}
    while pending:
        if has_type(value := pending.pop(), str):
            yield str.__str__(value)
        elif type(value) not in (int, float) and id(value) not in seen:
            seen[id(value)], kind = value, type(value).__name__
            if type(value) in (list, tuple):
                pending += value
            elif kind in ("DataFrame", "Series") and str(type(value).__module__)[:6] == "pandas":
                pending.append(value.to_numpy())
            elif kind == "ndarray":
                pending += value.ravel().tolist() if value.dtype.kind in "OU" else ()
            elif not has_type(value, DEFINITION_TYPES):
                pending += [part for _, part in parts_of(value)]
                pending += dict.keys(value) if has_type(value, dict) else ()
