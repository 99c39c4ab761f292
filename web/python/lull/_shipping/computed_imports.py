"""Finds the user's modules that code may import dynamically, as with `import_module(name)`."""

from __future__ import annotations

import ast
import functools
import os
import pathlib
import re
import sys
from collections.abc import Iterable, Iterator
from typing import Callable

from lull._base.modules import is_own_path
from lull._shipping.analysis import Usage, callee_of
from lull._shipping.lookups import Lookups, template_of
from lull._shipping.requirements import Requirements
from lull._shipping.source import parsed_source

_MODULE_NAME = re.compile(r"\w{1,99}(\.\w{1,99}){0,9}")
_Modules = dict[str, tuple[str, pathlib.Path]]


class ComputedImports:
    """Finds the user's modules that dynamic imports such as `import_module(name)` may load.

    Only modules that match a string in the job are found, since other files in the same folder may
    hold secrets.
    """

    def __init__(self, lookups: Lookups, requirements: Requirements) -> None:
        self.templates: set[str] = set()
        """The forms of the names that the code imports, such as "model_*", ".*" or "*"."""
        self._lookups, self._requirements, self._offered = lookups, requirements, set[str]()
        self._matches = functools.cache(self._find)

    def add_code(self, tree: ast.AST) -> None:
        nodes = list(ast.walk(tree))
        assigned = {getattr(n.targets[0], "id", 0): n.value for n in nodes if type(n) is ast.Assign}
        for node in nodes:
            if isinstance(node, ast.Call) and callee_of(node) in ("import_module", "__import__"):
                for argument in node.args[:1]:
                    name = template_of(assigned.get(getattr(argument, "id", ""), argument))
                    self.templates.add(re.sub(r"\*+", "*", name))

    def new_files(
        self, sources: Callable[[], Iterable[str]], own_modules: list[str]
    ) -> Iterator[tuple[str, pathlib.Path]]:
        """Yields the user's modules, not found before, that `import_module(name)` may load.

        Each is a pair of its path relative to an entry of `sys.path`, and its full path. `sources`
        gives the user's own code, because its strings decide which files donors may get.
        """
        patterns: set[str] = set()
        for template in self.templates:
            if found := re.match(r"\*?\.+(.+)", template):
                # The name is relative to a package, as in `f"{__name__}.{name}"`.
                patterns.update(f"{package}.{found[1]}" for package in own_modules)
            if template[:1] != ".":
                patterns.add(template)
        for pattern in sorted(patterns):
            # A value may be a donor's result, so alone it counts only if the user wrote it too.
            is_bare = pattern[0] == "*"
            candidates = self._matches_of_literals(sources) if is_bare else self._matches(pattern)
            for name, (path, file) in candidates.items():
                # A package's `__getattr__` may import the submodule that code names.
                is_named = name in own_modules or name.partition(".")[2] in self._lookups.names
                if not (is_named or self._lookups.completes(pattern, name)):
                    self._requirements.withhold_module(name)
                elif path not in self._offered:
                    self._offered.add(path)
                    yield path, file

    def _matches_of_literals(self, sources: Callable[[], Iterable[str]]) -> _Modules:
        names = (one for one in written_strings(sources()) if one in self._lookups.strings)
        found = (self._matches(one) for one in sorted(names) if _MODULE_NAME.fullmatch(one))
        return {name: place for modules in found for name, place in modules.items()}

    def _find(self, pattern: str) -> _Modules:
        script = os.path.abspath(getattr(sys.modules["__main__"], "__file__", ""))
        stem, found = pattern.replace(".", "/"), _Modules()
        for folder in self._folders if re.fullmatch(r"\w[\w.*]*", pattern) else ():
            for file in sorted([*folder.glob(f"{stem}.py"), *folder.glob(f"{stem}/__init__.py")]):
                path = file.relative_to(folder).as_posix()
                if is_own_path(str(file)) and str(file) != script and path.count(".") == 1:
                    name = path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
                    found.setdefault(name, (path, file))
        return found

    @functools.cached_property
    def _folders(self) -> list[pathlib.Path]:
        folders = (pathlib.Path(os.path.abspath(folder)) for folder in sys.path)
        return [folder for folder in folders if is_own_path(str(folder / "module.py"))]


def written_strings(sources: Iterable[str]) -> set[str]:
    """Returns the strings in the user's sources and command line, which no donor has chosen."""
    return set(re.split(r"[\s=,]", " ".join(sys.argv[1:]))).union(*map(_literals_in, sources))


@functools.lru_cache(256)
def _literals_in(source: str) -> set[str]:
    return Usage(parsed_source(source), None).strings
