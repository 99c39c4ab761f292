"""Finds the outside names and modules that a piece of code uses, from its syntax and bytecode."""

from __future__ import annotations

import ast
import dis
import importlib.util
import re
import sys
import types
from collections.abc import Iterable, Iterator
from typing import Any

from lull._shipping.definition import parse_if_valid
from lull._shipping.lookups import builds_text, template_of
from lull._shipping.source import nested_code

_GLOBAL_READS = {"LOAD_GLOBAL", "LOAD_NAME", "DELETE_GLOBAL", "LOAD_FROM_DICT_OR_GLOBALS"}
_BINARY_FORMATS = {"Struct", "calcsize", "iter_unpack", "pack", "unpack", "unpack_from"}
_BRANCHES = (ast.BoolOp, ast.If, ast.IfExp, ast.Try)
_LISTING = re.compile(r"(?:\w+\.)?(?:vars|dir|getmembers)\(([\w.]+)|([\w.]+)\.__dict__")
_PREFIX_TEST = re.compile(r"(?!.* or )(.* and )?\w+\.startswith\('\w*[^\W_]_'\)")
_ITERATING = {"For", "comprehension", "filter", "list", "set", "sorted", "tuple"}
_FILE_TIMES = {"st_mtime", "st_mtime_ns", "st_ctime", "getmtime", "getctime"}


def global_names(code: types.CodeType) -> list[str]:
    instructions = (one for inner in nested_code(code) for one in dis.get_instructions(inner))
    names = dict.fromkeys(one.argval for one in instructions if one.opname in _GLOBAL_READS)
    # pytest adds names such as @pytest_ar, which the source lacks.
    return [name for name in names if name.isidentifier()]


def words_in(text: str) -> set[str]:
    return set(re.findall(r"\w+", text))


def called_in_formulas(usage: Usage, values: Iterable[Any]) -> list[str]:
    """Returns the names that model formulas call, such as `f` and `np` in "y ~ f(x) + np.log(z)".

    The other names in a patsy or formulaic formula are usually columns, not globals.
    """
    if sys.modules.keys().isdisjoint(("patsy", "formulaic")):
        return []
    texts = sorted({*usage.strings, *(value for value in values if type(value) is str)})
    has_one_side = not usage.called.isdisjoint(("dmatrix", "model_matrix"))
    formulas = [text for text in texts if has_one_side or "~" in text]
    return re.findall(r"(?<![\w.])(\w+)[\w.]*\(", " ".join(formulas))


def imported_modules(source: str | bytes) -> set[str]:
    """Returns the top-level names of the modules that the source imports by absolute name.

    The result is empty if this version of Python cannot parse the source.
    """
    return {module.partition(".")[0] for module in Usage(parse_if_valid(source), None).imports}


def _may_list(node: Any) -> bool:
    """Whether an expression gives a whole namespace, unlike `vars(config)[name].items()`."""
    if isinstance(node, ast.Attribute):
        return (
            _may_list(node.value) if node.attr in ("items", "values") else node.attr == "__dict__"
        )
    if (name := isinstance(node, ast.Call) and callee_of(node)) in ("copy", "keys"):
        return _may_list(getattr(node.func, "value", None))
    return name in ("vars", "dir", "getmembers", "globals")


def _keeps_prefix(node: Any) -> bool:
    """Whether a condition keeps only names with a start such as "rate_", which donors all get."""
    is_kept = isinstance(node, ast.If) and not isinstance(node.body[0], ast.Continue)
    tests = [node.test] if is_kept else getattr(node, "ifs", ())
    return any(_PREFIX_TEST.match(ast.unparse(test)) for test in tests)


def callee_of(call: ast.Call) -> str:
    return getattr(call.func, "attr", getattr(call.func, "id", ""))


class Usage:
    def __init__(self, tree: ast.AST, package: str | None) -> None:
        self.chains: dict[tuple[str, ...], None] = {}
        """The dotted names in the code, such as ("os", "path", "join") for `os.path.join`."""
        self.imports: dict[str, bool] = {}
        """Maps each module that the code imports to whether the code can do without it."""
        self.aliases: list[tuple[str, tuple[str, ...]]] = []
        """The names bound by the code's imports, each with the module or attribute it refers to."""
        self.attributes: set[str] = set()
        self.called: set[str] = set()
        self.has_error_number = self.has_native_long = self.computes_import = False
        self.has_branches = any(isinstance(node, _BRANCHES) for node in ast.walk(tree))
        self.strings: set[str] = set()
        self.templates: set[str] = set()
        self.listed: set[str] = set()
        """The expressions whose attributes the code goes through, as in `vars(config).items()`.

        "eval()" stands for passing `globals()` on, as to a format or a library that evaluates text.
        """
        self._tree, self._package = tree, package
        pending = [(tree, False)]
        while pending:
            node, optional = pending.pop()
            test = ast.walk(node.test) if isinstance(node, ast.If) else ()
            guard = [getattr(one, "attr", getattr(one, "id", "")) for one in test]
            optional = optional or isinstance(node, ast.Try) or "TYPE_CHECKING" in guard
            self._add_listings(node)
            pending += [(child, optional) for child in self._visit(node, optional)]

    def obstacles(self, mirrors_folders: bool) -> Iterator[str]:
        """Describes what would give another result on a donor, which cannot notice that itself."""
        if "getcwd" in self.called and not mirrors_folders:
            yield "calls getcwd(), but donors have another working folder. Pass mirror=True"
        for name in sorted(self.attributes & _FILE_TIMES):
            yield f"reads {name}, but files on donors have other times"
        if "globals()" in self.listed and not any(map(_keeps_prefix, ast.walk(self._tree))):
            yield "goes through globals(), but donors get only those that it names. Pass a dict"
        if self.has_native_long:
            yield "uses the format l or L, which has 4 bytes on donors. For 8, use q or Q"
        if self.has_error_number:
            yield "uses error numbers, which differ on donors. Use subclasses of OSError instead"

    def _add_listings(self, node: Any) -> None:
        if not isinstance(node, (ast.Subscript, ast.Compare, ast.Attribute)):
            for text in (ast.unparse(one) for one in ast.iter_child_nodes(node) if _may_list(one)):
                if found := _LISTING.match(text):
                    self.listed.add(found[1] or found[2])
                elif text.startswith("globals()"):
                    user = callee_of(node) if isinstance(node, ast.Call) else type(node).__name__
                    is_loop = user in _ITERATING or text.endswith(("items", "keys()", "values"))
                    self.listed.add("globals()" if is_loop else "eval()")

    def _visit(self, node: ast.AST, optional: bool) -> Iterator[ast.AST]:
        """Records what a syntax node uses, and yields the children that remain to be visited."""
        if isinstance(node, ast.Expr) and isinstance(node.value, ast.Constant):
            # A docstring uses nothing that it mentions.
            return
        if builds_text(node):
            self.templates.update(re.findall(r"^[\w*]*\*[\w*]*$", template_of(node)))
        if isinstance(node, (ast.Name, ast.Attribute)):
            path: list[str] = []
            while isinstance(node, ast.Attribute):
                path.insert(0, node.attr)
                node = node.value
            self.attributes.update(path)
            if isinstance(node, ast.Name):
                self.chains[(node.id, *path)] = None
            else:
                self.chains[("", *path)] = None
                yield node
            return
        if isinstance(node, (ast.Import, ast.ImportFrom)):
            self._add_import(node, optional)
        elif isinstance(node, ast.Call):
            self._add_call(node, optional)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str):
            self.strings.add(node.value)
        elif type(node).__name__ == "MatchClass":
            self.chains[("", *vars(node)["kwd_attrs"])] = None
        elif isinstance(node, ast.Compare) and getattr(node.left, "attr", "") == "errno":
            self.has_error_number |= bool(re.search(r"\b\d", ast.unparse(node.comparators[0])))
        yield from ast.iter_child_nodes(node)

    def _add_call(self, node: ast.Call, optional: bool) -> None:
        name = callee_of(node)
        self.called.add(name)
        arguments = [*node.args, *(keyword.value for keyword in node.keywords)]
        texts = [str(one.value) for one in arguments if isinstance(one, ast.Constant)]
        if name in _BINARY_FORMATS and node.args and isinstance(node.args[0], ast.Constant):
            self.has_native_long |= bool(re.match(r"[^<>=!]*[lL]", texts[0]))
        if name == "import_module" and len(arguments) == 1 and texts and texts[0][:1] != ".":
            self._add_import(ast.ImportFrom(texts[0], [ast.alias("")], 0), optional)
        elif name in ("import_module", "__import__"):
            self.computes_import = True

    def _add_import(self, node: ast.Import | ast.ImportFrom, optional: bool) -> None:
        for alias in node.names:
            if isinstance(node, ast.Import):
                module, top = alias.name, alias.name.partition(".")[0]
                self.aliases.append((alias.asname or top, (module if alias.asname else top,)))
            elif node.level <= (self._package.count(".") + 1 if self._package else 0):
                relative = "." * node.level + (node.module or "")
                module = importlib.util.resolve_name(relative, self._package)
                self.aliases.append((alias.asname or alias.name, (module, alias.name)))
            else:
                continue
            self.imports[module] = optional and self.imports.get(module, True)
