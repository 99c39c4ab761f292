"""Determines from a package's source whether its compiled modules are only optional speed-ups."""

from __future__ import annotations

import ast
import pathlib
import re
from collections.abc import Iterable, Iterator

from lull._shipping.published_wheels import COMPILED_FILE

_EXTENSION_MODULE = re.compile(r"((?:\w+/)*(?!lib)\w+)(\.[\w-]+)?\.(so|pyd)")
# Wheels keep the libraries that their extension modules link to in such folders.
_LINKED_LIBRARY = re.compile(r"\.(libs|dylibs)/")
_TEST_FILE = re.compile(r"(^|/)(tests?/|conftest\.py$)")
_LIBRARY_LOADER = re.compile(rb"\b(CDLL|LoadLibrary|dlopen|load_library)\(")
_CATCHES_IMPORTS = {"ImportError", "ModuleNotFoundError", "Exception", "BaseException"}


def accelerated_names(root: pathlib.Path, files: list[str]) -> set[str] | None:
    """Returns the names of the modules and classes that a package loses without its compiled code.

    Returns None if the package cannot work without that code. It can work if each compiled module
    has a pure Python equivalent, or if the package handles the failure to import the module.
    """
    binaries = [f for f in files if COMPILED_FILE.search(f) and not _LINKED_LIBRARY.search(f)]
    stems = [found[1] for name in binaries if (found := _EXTENSION_MODULE.fullmatch(name))]
    if len(stems) < len(binaries):
        # ctypes may load the binaries that are not extension modules.
        return None
    compiled = {stem.replace("/", ".") for stem in stems if f"{stem}.py" not in files}
    sources = [name for name in files if name.endswith(".py") and not _TEST_FILE.search(name)]
    # A package's top-level files show soonest that it needs its compiled modules.
    sources.sort(key=lambda name: name.count("/"))
    has_fallback, lost = len(compiled) < len(stems), set(compiled)
    try:
        for module, tree, is_guarded in _importers(root, sources, compiled):
            if is_guarded:
                has_fallback = True
            elif not _is_dispensable(root, sources, module):
                return None
            elif not module.startswith("_"):
                has_fallback = True
                lost |= {module, *(one.name for one in tree.body if isinstance(one, ast.ClassDef))}
    except (OSError, SyntaxError, ValueError):
        return None
    return lost if has_fallback else None


def loads_shared_library(root: pathlib.Path, files: list[str]) -> bool:
    """Whether a package's source opens a shared library with ctypes or cffi."""
    paths = (root / name for name in files if name.endswith(".py") and not _TEST_FILE.search(name))
    return any(path.is_file() and _LIBRARY_LOADER.search(path.read_bytes()) for path in paths)


def _is_dispensable(root: pathlib.Path, sources: list[str], module: str) -> bool:
    """Whether a package works without this module, as PyYAML does without `yaml.cyaml`.

    A public module that the package never imports is meant for its users, and so is needed.
    """
    is_optional = module.startswith("_")
    for _, _, is_optional in _importers(root, sources, {module}):
        if not is_optional:
            break
    return is_optional and ("." in module or module.startswith("_"))


def _importers(
    root: pathlib.Path, sources: Iterable[str], modules: set[str]
) -> Iterator[tuple[str, ast.Module, bool]]:
    """Finds the files of a package that import one of `modules`.

    For each such import, it yields the importing module's name, its syntax tree, and whether a
    `try` statement handles the import's failure.
    """
    words = {module.rpartition(".")[2].encode() for module in modules}
    for name in sources if modules else ():
        source = (root / name).read_bytes()
        if any(word in source for word in words):
            path = name.removesuffix(".py").split("/")
            # An invalid escape sequence would cause a warning.
            tree = ast.parse(re.sub(rb"\\[^\r\n]", b"__", source))
            for imported, is_guarded in _guarded_imports(tree, path, False):
                if imported in modules:
                    yield ".".join(path).removesuffix(".__init__"), tree, is_guarded


def _guarded_imports(
    node: ast.AST, path: list[str], is_guarded: bool
) -> Iterator[tuple[str, bool]]:
    if isinstance(node, ast.Import):
        yield from ((alias.name, is_guarded) for alias in node.names)
    elif isinstance(node, ast.ImportFrom):
        base = ".".join([*path[: -node.level], *filter(None, [node.module])])
        names = [base, *(f"{base}.{alias.name}" for alias in node.names)]
        yield from ((name, is_guarded) for name in names)
    elif not isinstance(node, ast.expr):
        tried = node.body if isinstance(node, ast.Try) and _survives_import_error(node) else []
        for child in ast.iter_child_nodes(node):
            yield from _guarded_imports(child, path, is_guarded or child in tried)


def _survives_import_error(statement: ast.Try) -> bool:
    for handler in statement.handlers:
        caught = re.findall(r"\w+", ast.unparse(handler.type)) if handler.type else ["Exception"]
        if _CATCHES_IMPORTS.intersection(caught):
            return not any(isinstance(node, ast.Raise) for node in ast.walk(handler))
    return False
