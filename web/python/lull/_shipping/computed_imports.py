"""Finds the user's modules that code may import dynamically, as with `import_module(name)`."""

from __future__ import annotations

import ast
import functools
import os
import pathlib
import re
import sys
from collections.abc import Iterable, Iterator

from lull._base.modules import is_own_path
from lull._shipping.analysis import Usage, callee_of
from lull._shipping.parts import walk_parts
from lull._shipping.source import parsed_source

_MODULE_NAME = re.compile(r"\w{1,99}(\.\w{1,99}){0,9}")


class ComputedImports:
    """Finds the user's modules that dynamic imports such as `import_module(name)` may load.

    Only modules that match a string in the job are found, since other files in the same folder may
    hold secrets.
    """

    def __init__(self) -> None:
        self.patterns: set[str] = set()
        """Glob patterns for the module names that the code imports dynamically, such as "model_*".

        The pattern "*" stands for a name that does not begin with a string literal.
        """
        self._searched = {"*"}

    def add_code(self, tree: ast.AST) -> None:
        nodes = list(ast.walk(tree))
        assigned = {getattr(n.targets[0], "id", 0): n.value for n in nodes if type(n) is ast.Assign}
        for node in nodes:
            if isinstance(node, ast.Call) and callee_of(node) in ("import_module", "__import__"):
                for argument in node.args[:1]:
                    name = assigned.get(getattr(argument, "id", ""), argument)
                    start = re.match(r"""f?['"](\w[\w.]*)""", ast.unparse(name))
                    rest = "" if isinstance(name, ast.Constant) else "*"
                    self.patterns.add(start[1] + rest if start else "*")

    def new_files(
        self, values: object, sources: Iterable[str]
    ) -> Iterator[tuple[str, pathlib.Path]]:
        """Yields the user's modules, not found before, that `import_module(name)` may load.

        Each is a pair of its path relative to an entry of `sys.path`, and its full path. `sources`
        must be the user's own code, because its strings decide which files donors may get.
        """
        parts = walk_parts(values) if "*" in self.patterns else ()
        names = {part for _, part in parts if type(part) is str and _MODULE_NAME.fullmatch(part)}
        if names:
            # A value may be a donor's result, so it counts only if the user wrote it too.
            arguments = re.split(r"[\s=,]", " ".join(sys.argv[1:]))
            names &= set(arguments).union(*(_literals_in(source) for source in sources))
        script = os.path.abspath(getattr(sys.modules["__main__"], "__file__", ""))
        for pattern in sorted((names | self.patterns) - self._searched):
            self._searched.add(pattern)
            stem = pattern.replace(".", "/")
            for folder in self._folders:
                for file in sorted(
                    [*folder.glob(f"{stem}.py"), *folder.glob(f"{stem}/__init__.py")]
                ):
                    path = file.relative_to(folder).as_posix()
                    if is_own_path(str(file)) and str(file) != script and path.count(".") == 1:
                        yield path, file

    @functools.cached_property
    def _folders(self) -> list[pathlib.Path]:
        folders = (pathlib.Path(os.path.abspath(folder)) for folder in sys.path)
        return [folder for folder in folders if is_own_path(str(folder / "module.py"))]


@functools.lru_cache(256)
def _literals_in(source: str) -> set[str]:
    return Usage(parsed_source(source), None).strings
