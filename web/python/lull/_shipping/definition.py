"""Compiles the source of one function apart from its file, both in the client and on donors."""

from __future__ import annotations
import __future__

import ast
import contextlib
import threading
import types
import warnings
from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple


class Definition(NamedTuple):
    text: str
    """The function's source: a `def` without its decorators, or a lambda in parentheses."""
    file: str
    line: int
    name: str
    qualname: str
    free_variables: tuple[str, ...]
    enclosing_class: str | None
    """The name of the enclosing class, which determines how `__private` names are mangled."""
    postponed_annotations: bool


def parse_definition(definition: Definition) -> Any:
    """Returns a function's syntax tree, without the parts that are evaluated at definition time.

    These parts are the defaults, annotations and type parameters.
    """
    # Dedenting would change strings that span several lines.
    is_indented = definition.text[0].isspace()
    node: Any = parse_quietly("if 1:\n" * is_indented + definition.text).body[0]
    ast.increment_lineno(node, definition.line - 1 - is_indented)
    node = node.body[0] if is_indented else node
    if isinstance(node, ast.Expr):
        node = node.value
    else:
        node.returns, node.type_params = None, []
    node.args.defaults, node.args.kw_defaults = [], [None] * len(node.args.kwonlyargs)
    for argument in ast.iter_child_nodes(node.args):
        if isinstance(argument, ast.arg):
            argument.annotation = None
    return node


_filters_lock = threading.RLock()


@contextlib.contextmanager
def _without_syntax_warnings() -> Iterator[None]:
    """Suppresses the compiler's warnings, which Python showed when it first read the source.

    It holds a lock, because all threads share the warning filters.
    """
    with _filters_lock, warnings.catch_warnings():
        warnings.simplefilter("ignore", SyntaxWarning)
        warnings.simplefilter("ignore", DeprecationWarning)
        yield


def parse_quietly(source: str | bytes) -> ast.Module:
    with _without_syntax_warnings():
        return ast.parse(source)


def parse_if_valid(source: str | bytes) -> ast.Module:
    """Returns the syntax tree of the source, or an empty module if this Python cannot parse it."""
    try:
        return parse_quietly(source)
    except (SyntaxError, ValueError):
        return ast.Module([], [])


def compile_definition(definition: Definition, imported: Iterable[str] = ()) -> types.CodeType:
    """Compiles a function's definition, and returns the function's code object.

    `imported` lists the names that the function's file imports, because method calls on imported
    names compile to different instructions.
    """
    node = parse_definition(definition)
    scope: Any = ast.parse(f"def scope({', '.join(definition.free_variables)}): pass").body[0]
    if isinstance(node, ast.Lambda):
        scope.body = [ast.Expr(node)]
    else:
        # As a global, the name neither shadows a variable nor gets the prefix of the scope.
        node.name = definition.qualname
        scope.body = [ast.Global([node.name]), node]
    if definition.enclosing_class is not None:
        body, scope = [scope], ast.parse(f"class {definition.enclosing_class}: pass").body[0]
        scope.body = body
    module = ast.parse("\n".join(f"import {name}" for name in imported))
    module.body.append(scope)
    flags = __future__.annotations.compiler_flag if definition.postponed_annotations else 0
    code: types.CodeType
    with _without_syntax_warnings():
        code = compile(ast.fix_missing_locations(module), definition.file, "exec", flags, True)
    for _ in range(2 if definition.enclosing_class is None else 3):
        code = next(inner for inner in code.co_consts if isinstance(inner, types.CodeType))
    return code.replace(co_name=definition.name)
