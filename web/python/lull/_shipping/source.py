"""Finds the source of a code object, and verifies that it compiles to the same code."""

from __future__ import annotations
import __future__

import ast
import collections
import contextlib
import functools
import inspect
import io
import linecache
import sys
import tokenize
import types
from collections.abc import Iterable, Iterator
from typing import Any, Callable

from lull._base.errors import LullError
from lull._base.modules import is_own_path
from lull._shipping.definition import Definition, compile_definition, parse_if_valid
from lull._values.registry import UnsupportedValue

# Since version 3.1.3, cloudpickle gives this file name to all the code objects that it copies.
_ANONYMOUS_FILE = "<dynamic-code>"
_FUNCTION_NODES = (ast.FunctionDef, ast.AsyncFunctionDef, ast.Lambda)


class _SourceFile:
    def __init__(self, text: str) -> None:
        self.lines = text.split("\n")
        self.imported: set[str] = set()
        # This maps a name to each such function's first line, node, qualified name and class.
        self.functions: dict[str, list[tuple[Any, ...]]] = collections.defaultdict(list)
        pending: list[tuple[Any, str, str | None]] = [(parse_if_valid(text), "", None)]
        while pending:
            node, prefix, enclosing = pending.pop()
            if isinstance(node, ast.alias) and not prefix and node.name != "*":
                self.imported.add(node.asname or node.name.partition(".")[0])
            elif isinstance(node, ast.ClassDef):
                prefix, enclosing = f"{prefix}{node.name}.", node.name
            elif isinstance(node, _FUNCTION_NODES):
                qualname = prefix + (name := getattr(node, "name", "<lambda>"))
                first = min(part.lineno for part in [node, *getattr(node, "decorator_list", ())])
                self.functions[name].append((first, node, qualname, enclosing))
                prefix = f"{qualname}.<locals>."
            pending += [(child, prefix, enclosing) for child in ast.iter_child_nodes(node)]

    def candidates(self, code: types.CodeType, path: str) -> Iterator[Definition]:
        """Yields the file's definitions with the code object's name, nearest to its line first.

        Edits elsewhere in the file may have moved the function from that line.
        """
        postponed = bool(code.co_flags & __future__.annotations.compiler_flag)
        line, namesakes = code.co_firstlineno, self.functions[code.co_name]
        for first, node, qualname, enclosing in sorted(namesakes, key=lambda f: abs(f[0] - line)):
            if first == line or not _is_rewritten(code):
                place = path, node.lineno + line - first, code.co_name, qualname
                yield Definition(self._text(node), *place, code.co_freevars, enclosing, postponed)

    def _text(self, node: Any) -> str:
        lines = self.lines[node.lineno - 1 : node.end_lineno]
        if not isinstance(node, ast.Lambda):
            return "\n".join(lines)
        lines[-1] = lines[-1].encode()[: node.end_col_offset].decode()
        lines[0] = lines[0].encode()[node.col_offset :].decode()
        return "(" + "\n".join(lines) + ")"


_source_file = functools.lru_cache(32)(_SourceFile)
parsed_source = functools.lru_cache(256)(parse_if_valid)


@functools.cache
def without_comments(source: str) -> str:
    """Returns the source as donors get it. Comments do nothing, and may hold anything."""
    lines = source.split("\n")
    for token in tokenize.generate_tokens(io.StringIO(source).readline):
        if token.type == tokenize.COMMENT:
            row = token.start[0] - 1
            lines[row] = lines[row].removesuffix(token.string).rstrip()
    return "\n".join(lines)


def script_sources(job_files: Iterable[str], is_own: Callable[[str], bool]) -> Iterator[str]:
    """Yields the source of the script, the user's modules that it imports, and notebook cells.

    The user's files among `job_files`, which define the job's functions, are included too.
    """
    main = vars(sys.modules["__main__"])
    files = [main.get("__file__"), *filter(is_own_path, job_files)]
    for value in list(main.values()):
        if type(value) in (types.FunctionType, type):
            value = sys.modules.get(value.__module__)
        if type(value) is types.ModuleType and is_own(value.__name__):
            files.append(vars(value).get("__file__"))
    for file in dict.fromkeys(filter(None, files)):
        yield "".join(linecache.getlines(file))
    # IPython's cells are joined into one source, because they use each other's imports.
    yield "\n".join(cell for cell in main.get("_ih", ()) if parsed_source(cell).body)


def find_definition(function: types.FunctionType) -> Definition:
    code = function.__code__
    has_source = False
    for path, lines in _source_versions(function):
        has_source = has_source or bool(lines)
        file = _source_file("".join(lines))
        for definition in file.candidates(code, path):
            # Notebooks compile each statement alone, without the imports of its cell.
            if _compiles_to(definition, file.imported, code) or _compiles_to(definition, (), code):
                return definition
    if not has_source:
        raise UnsupportedValue(
            f"is a function ({code.co_name}) whose source is not available. "
            "Define it in a file, or in a notebook cell outside magics such as %time"
        )
    raise LullError(
        f"The source of {code.co_name} in {code.co_filename} has changed since Python loaded it. "
        "Reload the module, or restart Python."
    )


def _source_versions(function: types.FunctionType) -> Iterator[tuple[str, list[str]]]:
    """Yields the path and lines of each text that may contain a function's source.

    The cached text is right if the file was edited after its import, and the current text is right
    if the module was then reloaded.
    """
    path, variables = function.__code__.co_filename, function.__globals__
    if path == _ANONYMOUS_FILE:
        # A notebook's cells are only in the cache.
        paths = [variables["__file__"]] if variables.get("__file__") else list(linecache.cache)
        yield from ((one, linecache.getlines(one)) for one in paths)
        return
    yield path, linecache.getlines(path, variables)
    with contextlib.suppress(OSError, IndexError):
        yield path, inspect.findsource(function.__code__)[0]


def _is_rewritten(code: types.CodeType) -> bool:
    """Whether pytest has rewritten the code's assertions, so that it cannot match its source."""
    return any("@pytest_ar" in inner.co_names for inner in nested_code(code))


def _compiles_to(definition: Definition, imported: Any, code: types.CodeType) -> bool:
    if _is_rewritten(code):
        return True
    try:
        return bool(_fingerprint(compile_definition(definition, imported)) == _fingerprint(code))
    except SyntaxError:
        return False


def nested_code(code: types.CodeType) -> Iterator[types.CodeType]:
    yield code
    for constant in code.co_consts:
        if isinstance(constant, types.CodeType):
            yield from nested_code(constant)


def _fingerprint(value: Any) -> Any:
    if isinstance(value, types.CodeType):
        names = value.co_names, value.co_varnames, value.co_freevars
        counts = value.co_argcount, value.co_kwonlyargcount
        return value.co_code, names, counts, _fingerprint(value.co_consts)
    if isinstance(value, (tuple, frozenset)):
        return type(value)(_fingerprint(element) for element in value)
    if isinstance(value, str):
        # The qualified names of inner functions and classes depend on the scope.
        return value.rpartition("<locals>.")[2]
    return type(value), value if isinstance(value, int) else repr(value)
