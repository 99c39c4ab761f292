"""Tells the variables that code uses as caches from those in which it collects results.

Both only gain entries while the code runs, so their contents cannot tell them apart.
"""

from __future__ import annotations

import ast
import contextlib
import re
from collections.abc import Iterable, Iterator
from typing import NamedTuple

_COLLECTING_METHODS = ("add", "append", "appendleft", "extend", "insert")
_LOOKUP_METHODS = ("get", "setdefault")
_EXITS = (ast.Return, ast.Continue, ast.Raise)
_SENTINEL_TEST = re.compile(r" (?:(is None|== -1)|is not None|!= -1|> -1)$")


class _Slot(NamedTuple):
    """A variable or an attribute, or any of its entries."""

    name: str
    is_entry: bool


def cache_names(sources: Iterable[str]) -> set[str]:
    """Returns the names of the variables and attributes that the functions use as caches.

    The code asks whether a cache has a value, and uses that value. It never accumulates into one,
    and never replaces a value that it has found there.
    """
    lazy, tested, read, marked, returned, accumulated = (set[str]() for _ in range(6))
    # These nodes neither use a value nor collect one. A parent is visited before its children.
    ignored: set[ast.AST] = set()
    for node in _nodes_of(sources):
        if node in ignored:
            continue
        if isinstance(node, ast.FunctionDef):
            accumulated.update(_replaced_in(node))
        elif isinstance(node, ast.If):
            for part in getattr(node.test, "values", [node.test]):
                for slot, outcome in _presence_tests(part):
                    if slot.is_entry:
                        marked.add(slot.name)
                        ignored.update(_plain_lookups(part))
                    elif part is node.test and _may_set_up(slot, node, outcome):
                        lazy.update([slot.name], _set_up_with(slot, node))
        elif isinstance(node, ast.Return) and node.value and _is_lookup(node.value):
            returned.add(_last_name(node.value))
        elif isinstance(node, (ast.While, ast.For)):
            for call in _extensions_in(node):
                tested.add(_last_name(vars(call.func)["value"]))
                ignored.add(call)
        elif isinstance(node, ast.Expr) and _is_lookup(node.value):
            ignored.add(node.value)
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
    # None and -1 also mark the gaps in data, but only a cache's entry is a function's result.
    return (lazy | (tested & read) | (marked & returned)) - accumulated


def _nodes_of(sources: Iterable[str]) -> Iterator[ast.AST]:
    for source in sources:
        with contextlib.suppress(SyntaxError):
            # A method's source is indented.
            yield from ast.walk(ast.parse("if 1:\n" * source[:1].isspace() + source))


def _presence_tests(test: ast.expr) -> Iterator[tuple[_Slot, bool]]:
    """Yields what a test like `x is None`, `not x` or `key in x` asks for.

    With it comes the test's outcome if that is absent.
    """
    if isinstance(test, ast.UnaryOp) and isinstance(test.op, ast.Not):
        yield from ((slot, not outcome) for slot, outcome in _presence_tests(test.operand))
    elif isinstance(test, ast.Compare) and isinstance(test.ops[0], (ast.In, ast.NotIn)):
        yield _Slot(_last_name(test.comparators[0]), True), isinstance(test.ops[0], ast.NotIn)
    elif isinstance(test, ast.Compare) and (found := _SENTINEL_TEST.search(ast.unparse(test))):
        if _is_lookup(test.left) or found[0].endswith("None"):
            yield _slot_of(test.left), bool(found[1])
    elif isinstance(test, ast.Call) and _last_name(test.func) == "hasattr":
        yield _Slot(str(getattr(test.args[-1], "value", "")), False), False
    elif isinstance(test, (ast.Name, ast.Attribute)):
        yield _slot_of(test), False


def _replaced_in(function: ast.FunctionDef) -> Iterator[str]:
    """Yields what a function tests for a value, and then assigns although it may have one.

    That is how code keeps a best or a previous value, which depends on the earlier items.
    """
    nodes = list(ast.walk(function))
    shared = {n for one in nodes if isinstance(one, (ast.Global, ast.Nonlocal)) for n in one.names}
    stores = [
        one for one in _targets_in(nodes) if not isinstance(one, ast.Name) or one.id in shared
    ]
    first_tests: dict[_Slot, int] = {}
    fills: set[tuple[_Slot, ast.AST]] = set()
    for branch in (one for one in nodes if isinstance(one, ast.If)):
        parts = getattr(branch.test, "values", [branch.test])
        tests = [one for part in parts for one in _presence_tests(part)]
        is_or = isinstance(getattr(branch.test, "op", None), ast.Or)
        for slot, outcome in tests:
            first_tests[slot] = min(branch.lineno, first_tests.get(slot, branch.lineno))
            # In `key not in best or value > best[key]`, the outcome does not prove an absence.
            if len(tests) == len(parts) or len(parts) == 1 or outcome != is_or:
                absent, present = _branches(branch, outcome)
                fills.update((slot, node) for one in absent for node in ast.walk(one))
                if present and isinstance(present[-1], _EXITS):
                    fills.update((slot, one) for one in stores if one.lineno > present[-1].lineno)
    for store in stores:
        slot = _slot_of(store)
        if store.lineno >= first_tests.get(slot, store.lineno + 1) and (slot, store) not in fills:
            yield slot.name


def _branches(branch: ast.If, outcome: bool) -> tuple[list[ast.stmt], list[ast.stmt]]:
    """Returns the statements that run if the test has this outcome, and then the others."""
    return (branch.body, branch.orelse) if outcome else (branch.orelse, branch.body)


def _may_set_up(slot: _Slot, branch: ast.If, outcome: bool) -> bool:
    """Whether the code does something about an absent value, other than giving up."""
    absent, present = _branches(branch, outcome)
    if absent:
        return not isinstance(absent[0], _EXITS)
    last = present[-1]
    return isinstance(last, ast.Return) and (not last.value or _last_name(last.value) == slot.name)


def _set_up_with(flag: _Slot, branch: ast.If) -> list[str]:
    """Returns what a branch like `if not is_loaded:` assigns, if it also sets that flag."""
    statements = [one for one in branch.body if isinstance(one, ast.Assign)]
    slots = [_slot_of(one) for one in _targets_in(n for s in statements for n in ast.walk(s))]
    return [one.name for one in slots if flag in slots and not one.is_entry]


def _extensions_in(loop: ast.While | ast.For) -> Iterator[ast.Call]:
    """Yields the calls that extend a table in a loop like `while len(table) <= n:`."""
    header = ast.unparse(loop.test if isinstance(loop, ast.While) else loop.iter)
    for call in (one.value for one in loop.body if isinstance(one, ast.Expr)):
        if isinstance(call, ast.Call) and (name := ast.unparse(call.func)).endswith(".append"):
            table = re.escape(name.removesuffix(".append"))
            if re.search(rf"^(range\()?len\({table}\).*[<,]|>=? len\({table}\)$", header):
                yield call


def _plain_lookups(test: ast.expr) -> list[ast.AST]:
    """Returns the lookups in a test, unless it keeps their value with `:=`."""
    nodes = list(ast.walk(test))
    return [] if ":=" in ast.unparse(test) else [one for one in nodes if _is_lookup(one)]


def _targets_in(nodes: Iterable[ast.AST]) -> list[ast.expr]:
    found = (one for one in nodes if isinstance(one, ast.expr))
    return [one for one in found if isinstance(getattr(one, "ctx", None), ast.Store)]


def _slot_of(node: ast.expr) -> _Slot:
    return _Slot(_last_name(node), isinstance(node, (ast.Subscript, ast.Call)))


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
