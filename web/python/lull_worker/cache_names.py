"""Tells the variables that code uses as caches from those in which it collects results.

Both only gain entries while the code runs, so their contents cannot tell them apart.
"""

from __future__ import annotations

import ast
import contextlib
import re
from collections.abc import Iterable, Iterator

_COLLECTING_METHODS = ("add", "append", "appendleft", "extend", "insert")
_LOOKUP_METHODS = ("get", "setdefault")


def cache_names(sources: Iterable[str]) -> set[str]:
    """Returns the names of the variables and attributes that the functions use as caches.

    The code asks whether a cache has a value, and uses that value. It never accumulates into one.
    """
    lazy, tested, read, accumulated = (set[str]() for _ in range(4))
    for node in _nodes_of(sources):
        if isinstance(node, ast.If):
            lazy.update(_tested_for_presence(node.test))
        elif isinstance(node, ast.Compare) and isinstance(node.ops[0], (ast.In, ast.NotIn)):
            tested.add(_last_name(node.comparators[0]))
        elif isinstance(node, ast.Try):
            tested.update(_last_name(one) for one in ast.walk(node.body[0]) if _is_lookup(one))
        elif isinstance(node, ast.AugAssign):
            accumulated.add(_last_name(node.target))
        elif isinstance(node, ast.Assign):
            accumulated.update(_last_name(one) for one in node.targets if _feeds(one, node.value))
        elif isinstance(node, ast.Call) and isinstance(method := node.func, ast.Attribute):
            if method.attr in _COLLECTING_METHODS:
                accumulated.add(_last_name(method.value))
            elif method.attr in _LOOKUP_METHODS:
                tested.add(_last_name(method.value))
        if _is_lookup(node):
            read.add(_last_name(node))
    return (lazy | (tested & read)) - accumulated


def _nodes_of(sources: Iterable[str]) -> Iterator[ast.AST]:
    for source in sources:
        with contextlib.suppress(SyntaxError):
            # A method's source is indented.
            yield from ast.walk(ast.parse("if 1:\n" * source[:1].isspace() + source))


def _tested_for_presence(test: ast.expr) -> Iterator[str]:
    """Yields `x` for a test like `x is None`, `not x` or `hasattr(self, "x")`."""
    if isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
        yield from _tested_for_presence(test.operand)
        test = test.operand
    elif isinstance(test, ast.Compare) and re.search(" is (not )?None$", ast.unparse(test)):
        test = test.left
    elif isinstance(test, ast.Call) and _last_name(test.func) == "hasattr":
        yield str(getattr(test.args[-1], "value", ""))
    if isinstance(test, (ast.Name, ast.Attribute)):
        yield _last_name(test)


def _is_lookup(node: ast.AST) -> bool:
    if isinstance(node, ast.Call):
        return isinstance(node.func, ast.Attribute) and node.func.attr in _LOOKUP_METHODS
    return isinstance(node, ast.Subscript) and isinstance(node.ctx, ast.Load)


def _feeds(target: ast.expr, value: ast.expr) -> bool:
    """Whether a new value depends on the old, as in `counts[key] = counts.get(key, 0) + 1`."""
    uses = [ast.unparse(target)]
    if isinstance(target, ast.Subscript):
        owner, key = ast.unparse(target.value), ast.unparse(target.slice)
        uses += f"{owner}.get({key},", f"len({owner})"
    pattern = "|".join(rf"(?<![\w.]){re.escape(use)}(?!\w)" for use in uses)
    return re.search(pattern, ast.unparse(value)) is not None


def _last_name(node: ast.AST) -> str:
    """Returns "table" for `table`, `self.table`, `table[key]` and `table.get(key)`."""
    if isinstance(node, ast.Call) and _is_lookup(node):
        return _last_name(vars(node.func)["value"])
    if isinstance(node, ast.Subscript):
        return _last_name(node.value)
    return str(getattr(node, "attr", getattr(node, "id", "")))
