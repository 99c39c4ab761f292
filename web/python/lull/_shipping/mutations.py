"""Finds code that accumulates into an object that outlives the item, as in `Model.calls += 1`."""

from __future__ import annotations

import ast
import functools
import inspect
import types
from collections.abc import Iterator, Mapping

from lull._values.instances import has_type

_ACCUMULATING_METHODS = {"append", "appendleft", "extend", "insert", "add", "update"}


def _accumulated_objects(tree: ast.AST) -> list[str]:
    """Returns the dotted names of the objects that code accumulates into, as `log.append(x)` does.

    An object that the code also assigns or clears is taken to start afresh, and is omitted.
    """
    updated: set[str] = set()
    reset: set[str] = set()
    for node in ast.walk(tree):
        if isinstance(node, ast.AugAssign) and not isinstance(node.target, ast.Name):
            updated.add(_dotted_name(node.target))
        elif isinstance(node, ast.Assign):
            targets = [one for target in node.targets for one in getattr(target, "elts", [target])]
            reset.update(_dotted_name(one) for one in targets if not isinstance(one, ast.Subscript))
        elif isinstance(node, ast.Expr) and isinstance(node.value, ast.Call):
            method = node.value.func
            if isinstance(method, ast.Attribute) and method.attr in _ACCUMULATING_METHODS:
                updated.add(_dotted_name(method.value))
            elif isinstance(method, ast.Attribute) and method.attr == "clear":
                reset.add(_dotted_name(method.value))
    return sorted(name for name in updated - reset if name.partition(".")[0] not in reset)


def _dotted_name(node: ast.AST) -> str:
    if isinstance(node, ast.Attribute):
        return f"{_dotted_name(node.value)}.{node.attr}"
    if isinstance(node, ast.Subscript):
        return _dotted_name(node.value)
    if isinstance(node, ast.Call) and getattr(node.func, "id", None) == "type":
        return "cls"
    return getattr(node, "id", "")


def lasting_updates(
    function: types.FunctionType, tree: ast.AST, outer: Mapping[str, object], is_entry_method: bool
) -> Iterator[str]:
    """Yields the names of the objects in which a function accumulates data from call to call.

    An example is a global list that it appends to. The script would not see such updates if they
    happened on a donor.
    """
    accumulated = _accumulated_objects(tree)
    if not accumulated or function.__name__ == "__init_subclass__":
        return
    parameters = inspect.signature(function, follow_wrapped=False).parameters
    # Classes, globals and closure variables (`outer`) and mutable defaults outlive a call. So does
    # `self` if the function is the method being mapped.
    lasting = {"cls", *outer, *list(parameters)[:is_entry_method]}
    lasting |= {k for k, one in parameters.items() if has_type(one.default, (list, dict, set))}
    for name in accumulated:
        is_module_function = has_type(outer.get(name), types.ModuleType)
        if (name.partition(".")[0] in lasting or ".__class__." in name) and not is_module_function:
            yield name


def method_behind(function: object) -> object:
    """Returns the function that runs when a bound method or a callable object is called."""
    if isinstance(function, functools.partial):
        return method_behind(function.func)
    return function.__func__ if inspect.ismethod(function) else type(function).__call__
