"""Tells donors which libraries they may import before a job loads, and keep for the next job."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator

# Code that matches this pattern may change what a later import does.
_IMPORT_SETTINGS = re.compile(
    r"environ|putenv|sys\.(meta_path|modules|path)|(filterwarnings|simplefilter)\((?!.ignore)"
)
# python-rewind.full.test.ts checks the imports of these modules. `sklearn.ensemble` would keep a
# generator.
_PRELOADED = re.compile(
    r"(pandas|sklearn|scipy\.(fft|integrate|interpolate|linalg|ndimage|optimize|signal|sparse"
    r"|spatial|special|stats))\b"
)


def leading_imports(function: ast.AST) -> Iterator[str]:
    """Yields the modules that a function imports before it does anything else.

    `from a import b` counts as `a.b`.
    """
    for statement in function.body if isinstance(function, ast.FunctionDef) else ():
        if isinstance(statement, ast.Import):
            yield from (alias.name for alias in statement.names)
        elif isinstance(statement, ast.ImportFrom):
            module = "." * statement.level + (statement.module or "")
            yield from (f"{module}.{alias.name}" for alias in statement.names)
        elif not (isinstance(statement, ast.Expr) and isinstance(statement.value, ast.Constant)):
            return


def preload_declaration(modules: Iterable[str], sources: Iterable[str]) -> str:
    """Returns a line for a job's code that tells donors which libraries to import early, or "".

    `modules` are those that the job is certain to import, and `sources` is its source code. On a
    donor, preloads.ts reads the line.
    """
    names = sorted({found[0] for module in modules if (found := _PRELOADED.match(module))})
    if not names or any(_IMPORT_SETTINGS.search(source) for source in sources):
        return ""
    return f'_preload = "{" ".join(names)}"\n'
