"""Detects changes that a script makes to libraries, such as monkey patches and calls to setters."""

from __future__ import annotations

import ast
import functools
import inspect
import re
import sys
import types
from collections.abc import Iterator
from typing import Any

from lull._base.modules import is_own_module
from lull._shipping.analysis import callee_of
from lull._shipping.definition import parse_if_valid

LIBRARY_MUTATORS = ("append", "extend", "insert", "update")
_DERIVED_STATE = re.compile(r"cache|memo|count|init", re.IGNORECASE)


def patched_names(libraries: set[str]) -> Iterator[str]:
    """Yields the dotted names in libraries that were patched with a mock or a user's function."""
    mock = getattr(sys.modules.get("unittest.mock"), "NonCallableMock", ())
    is_own = functools.cache(lambda module: module in sys.modules and is_own_module(module))
    owners: list[tuple[str, object]] = [
        (name, module)
        for name, module in list(sys.modules.items())
        # Deeper modules are many, and their public classes are exported here.
        if name.partition(".")[0] in libraries and name.count(".") < 2 and "._" not in name
        if type(module) is types.ModuleType
    ]
    for path, owner in owners:
        for name, value in list(vars(owner).items()):
            if type(value) is types.FunctionType:
                if is_own(value.__globals__.get("__name__")):
                    yield f"{path}.{name}"
            elif issubclass(type(value), mock):
                yield f"{path}.{name}"
            elif issubclass(type(value), type) and type(owner) is types.ModuleType:
                owners.append((f"{path}.{name}", value))


def changes_its_library(name: str) -> bool:
    """Whether the library function with this dotted name changes the library's state.

    This inspects the function's source, so it also finds setters whose names do not reveal them.
    """
    library, *attributes = name.split(".")
    owner = value = sys.modules.get(library)
    for attribute in attributes:
        # Ordinary access may import or warn.
        owner, value = value, inspect.getattr_static(value, attribute, None)
    is_bound = not issubclass(type(owner), (type, types.ModuleType))
    function: Any = value
    if type(function) in (classmethod, types.MethodType):
        function, is_bound = function.__func__, True
    return type(function) is types.FunctionType and _writes_state(function, is_bound)


@functools.lru_cache(1024)
def _writes_state(function: types.FunctionType, is_bound: bool) -> bool:
    """Whether a function's source writes to a global of its module or, if `is_bound`, to `self`."""
    try:
        source = inspect.getsource(code := function.__code__)
    except OSError:
        return False
    nodes = list(ast.walk(parse_if_valid(f"if 1:\n{source}" if source[0].isspace() else source)))
    # A function that returns a value and writes only under a condition is usually filling a cache.
    if any(isinstance(node, ast.Return) and node.value for node in nodes):
        body = next((node.body for node in nodes if isinstance(node, ast.FunctionDef)), [])
        nodes = [node for line in body if not hasattr(line, "body") for node in ast.walk(line)]
    variables = function.__globals__.items()
    shared = {name for name, value in variables if type(value) is not types.ModuleType}
    shared &= set(code.co_names) - {*code.co_varnames, *code.co_cellvars}
    shared.update(code.co_varnames[:is_bound])
    written = (
        ast.unparse(node.func if isinstance(node, ast.Call) else node)
        for node in nodes
        if isinstance(getattr(node, "ctx", None), (ast.Store, ast.Del))
        or (isinstance(node, ast.Call) and callee_of(node) in (*LIBRARY_MUTATORS, "add", "set"))
    )
    return any(re.split(r"\W", t)[0] in shared and not _DERIVED_STATE.search(t) for t in written)
