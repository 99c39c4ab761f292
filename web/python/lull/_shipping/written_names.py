"""Finds the variables, attributes and entries that code may write to, as when it fills a cache.

The analysis ignores the order of statements, and follows aliases such as `a = b` by name.
"""

from __future__ import annotations

import ast
import functools
import re
import types
from collections.abc import Iterator

from lull._shipping.analysis import callee_of
from lull._shipping.definition import parse_if_valid

_WRITING_METHOD = re.compile(
    r"(append|extend)(left)?|add|insert|update|setdefault|fill|put|__set.*"
)
_WRITING_FUNCTION = re.compile(r"setattr|setitem|heappush|insort\w*|copyto")
_ACCESSORS = ("get", "setdefault", "values", "items", "getattr", "vars", "enumerate", "zip")
_WRITE = ""


@functools.lru_cache(64)
def written_names(*functions: tuple[types.CodeType, str, bool]) -> frozenset[str]:
    """Returns the names of the variables, attributes and entries that `functions` may write to.

    Each argument is a tuple (code object, source, counts). If `counts` is false, that function's
    writes are ignored, but it still shows what the others write to. For example, if it calls
    `fill(cache)`, and `fill` counts and writes to its parameter, the result has "cache".
    """
    flows = [
        (alias, names)
        for code, source, counts in functions
        for alias, names in _AliasFinder(code).flows(source)
        if counts or alias != _WRITE
    ]
    found = {_WRITE}
    while added := {name for alias, names in flows if alias in found for name in names} - found:
        found |= added
    return frozenset(found - {_WRITE})


class _AliasFinder:
    """Finds the writes in one function, and the names that may refer to the same object."""

    def __init__(self, code: types.CodeType) -> None:
        # Within a function `f`, a local variable `x` is called "f:x", the first argument "f:0", and
        # the result "f:return".
        self._code, self._scope = code, f"{code.co_name}:"

    def flows(self, source: str) -> Iterator[tuple[str, list[str]]]:
        """Yields the aliases in a function's source, each as a name and the names it may refer to.

        For example, `a = b` means that a write to `a` may change `b` too. An actual write is
        yielded as the marker `_WRITE` and the names written to.
        """
        tree = parse_if_valid(f"if 1:\n{source}" if source[:1].isspace() else source)
        declared = (one for one in ast.walk(tree) if isinstance(one, (ast.Global, ast.Nonlocal)))
        outer = {name for one in declared for name in one.names}
        for node in ast.walk(tree):
            if isinstance(getattr(node, "ctx", None), ast.Store):
                if isinstance(node, ast.Tuple) or (
                    isinstance(node, ast.Name) and node.id not in outer
                ):
                    continue
                # A constructor fills a new object.
                if (path := self._path(node))[:1] != ["__init__:self"]:
                    yield _WRITE, path
            elif isinstance(node, (ast.Assign, ast.AnnAssign, ast.NamedExpr)):
                for target in node.targets if isinstance(node, ast.Assign) else [node.target]:
                    yield from self._bind(target, node.value)
            elif isinstance(node, (ast.For, ast.comprehension)):
                yield from self._bind(node.target, node.iter)
            elif isinstance(node, ast.Return):
                yield f"{self._scope}return", self._path(node.value)
            elif isinstance(node, ast.arguments):
                yield from self._parameters(node)
            elif isinstance(node, ast.Call):
                yield from self._arguments(node)

    def _bind(self, target: ast.AST, value: ast.AST | None) -> Iterator[tuple[str, list[str]]]:
        for one in getattr(target, "elts", [target]):
            if isinstance(one, ast.Name):
                yield self._path(one)[0], self._path(value)

    def _parameters(self, node: ast.arguments) -> Iterator[tuple[str, list[str]]]:
        names = [one.arg for one in node.posonlyargs + node.args if one.arg not in ("self", "cls")]
        for at, name in enumerate(names):
            has_default = at >= len(names) - len(node.defaults)
            yield self._scope + name, [f"{self._scope}{at}", *["__defaults__"] * has_default]
        yield from ((self._scope + one.arg, ["__kwdefaults__"]) for one in node.kwonlyargs)

    def _arguments(self, call: ast.Call) -> Iterator[tuple[str, list[str]]]:
        callee = callee_of(call)
        owner = self._path(getattr(call.func, "value", None))
        yield _WRITE if _WRITING_METHOD.fullmatch(callee) else f"{callee}:self", owner
        for key, value in (*enumerate(call.args), *((one.arg, one.value) for one in call.keywords)):
            is_written = key == "out" or (key == 0 and _WRITING_FUNCTION.fullmatch(callee))
            yield _WRITE if is_written else f"{callee}:{key}", self._path(value)

    def _path(self, node: ast.AST | None) -> list[str]:
        """Returns the variable, attribute and key names through which an expression gets its value.

        For example, `cache.rows["a"]` gives "cache", "rows" and "a", if `cache` is a global.
        """
        if isinstance(node, ast.Name):
            is_local = node.id in self._code.co_varnames + self._code.co_cellvars
            return [self._scope * is_local + node.id]
        if isinstance(node, ast.Attribute):
            return [*self._path(node.value), node.attr]
        if isinstance(node, ast.Subscript):
            key = getattr(node.slice, "value", None)
            return self._path(node.value) + ([key] if isinstance(key, str) else [])
        if isinstance(node, ast.Call) and callee_of(node) not in _ACCESSORS:
            return [f"{callee_of(node)}:return"]
        if isinstance(node, (ast.Call, ast.Tuple, ast.IfExp, ast.BoolOp)):
            return [name for part in ast.iter_child_nodes(node) for name in self._path(part)]
        return []
