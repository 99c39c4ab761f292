"""Finds the settings that a script has changed in libraries, which donors import afresh.

It searches the script's source for assignments and for calls of setters. Donors repeat the changes
that are safe to repeat, and the others keep the job off donors.
"""

from __future__ import annotations

import ast
import contextlib
import csv
import functools
import os
import re
import sys
import types
from collections.abc import Iterator
from typing import Any, NamedTuple

from lull._base.errors import is_lull_module
from lull._base.modules import is_own_module, is_standard_module
from lull._shipping.analysis import Usage, callee_of, words_in
from lull._shipping.library_options import options_step
from lull._shipping.library_state import LIBRARY_MUTATORS, changes_its_library, patched_names
from lull._shipping.local_packages import depends_on
from lull._shipping.pickler import JobPickler
from lull._shipping.source import parsed_source, script_sources
from lull._shipping.steps import Step

_SETTER = re.compile(r"(set|register|enable|disable|config|install)\w*|add_type|pickle")
# These setters return the previous setting, so scripts often call them in an assignment.
_EXCHANGER = re.compile(r"seterr\w*|setlocale")
_SETTING_CONTEXT = re.compile(r"(\w+_)?context|\w*options|evaluate|assuming")
# These Matplotlib settings concern this machine's screen, programs and folders.
_LOCAL_PLOT_SETTINGS = re.compile(r"(animation|backend|interactive|webagg)|savefig\.directory")
_ALWAYS_USED = {"builtins", "codecs", "copyreg", "gettext", "locale"}
_LOCALE_USE = re.compile(r"locale|str[fp]time|calendar|n}")
# These settings are sent in another way, or concern only the script's own process.
_IGNORED_SETTINGS = re.compile(
    r"(asyncio|atexit|dask$|faulthandler|gc|joblib|multiprocessing|signal|sys|threading"
    r"|logging|resource|socket|ssl|tqdm"
    r"|networkx\.set_\w+_attributes|os\.set\w+"
    r"|random\.(seed|gauss)|csv\.register_dialect|(numbers|collections\.abc)\.\w+\.register"
    r"|warnings|decimal\.[gs]etcontext|os\.environ|numpy\.info|uuid\.uuid\d|.*\.set_?state"
    r"|seaborn\.(set\w*|\w+_context)|matplotlib\.(.*\.)?(use|setp|rc(Params|defaults|_file)?|interactive|switch_backend|xkcd))\b"
)


class _Change(NamedTuple):
    target: str
    """The dotted name of what is changed, starting with the name of the library."""
    kind: str
    """How the script changes the target, or may change it.

    It is "assignment" for an assignment to an attribute, and "change" for any other change.
    "mention" means that the script only names the target, which may be a setter.
    """
    line: str


class LibrarySettings:
    """Tracks the settings that the script has changed in the libraries that a job uses."""

    def __init__(self, job: JobPickler) -> None:
        self._job, self._cells = job, 0
        self._used: set[str] = set()
        self._assigned: set[str] = set()
        self.sent: dict[str, str] = {}
        self.sent_steps: dict[str, Step] = {}
        self.lost: list[str] = []
        """Descriptions of the changes that donors lack, and that may affect a result."""
        self._lost_targets: set[str] = set()

    def steps(self) -> list[Step]:
        """Returns instructions for donors to apply the library settings that the script made."""
        changed = self.changed() if self._used else []
        # A setting that has changed since it was sent is omitted, because its new value would also
        # affect the job's earlier calls.
        steps = {target: step for target, step in self._search().items() if target not in changed}
        self.sent.update((target, repr(step.call)) for target, step in steps.items())
        self.sent_steps.update(steps)
        return list(steps.values())

    def changed(self) -> list[str]:
        """Returns the names of the library settings that changed after being sent to donors."""
        # This runs for every call, so it reads only the settings that are already known, unless
        # another notebook cell has run.
        if self._cells != _notebook_cells():
            self._search()
        steps = {one: options_step(one) or _assignment_step(one) for one in self._assigned}
        # If reading the settings fails, `_search` has already recorded that.
        with contextlib.suppress(Exception):
            steps.update(_known_settings(self._used))
        now = {target: repr(step.call) for target, step in steps.items() if step}
        return sorted({target for target, _ in now.items() ^ self.sent.items()})

    def obstacles(self) -> Iterator[str]:
        for loss in self.lost:
            yield (
                f"Donors import libraries afresh, without {loss}. Make that setting in the "
                "function or in a pool's initializer."
            )

    def unsent(self) -> list[Any]:
        """Describes the script's changes to libraries that donors cannot repeat.

        The list ends with the current values of the settings concerned.
        """
        found: list[Any] = sorted(self.lost)
        for target in sorted(self._lost_targets):
            with contextlib.suppress(Exception):
                found.append(_loaded_value(target))
        return found

    def _search(self) -> dict[str, Step]:
        """Maps each library setting that the script changed to an instruction for donors to set it.

        It records the changes that donors cannot repeat.
        """
        self._cells = _notebook_cells()
        steps: dict[str, Step] = {}
        try:
            for target, setting in self._settings():
                if isinstance(setting, Step):
                    steps[target] = setting
                elif setting not in self.lost:
                    self._lost_targets.add(target)
                    # The effect of `numpy.seterr` is read from NumPy below, not from the source.
                    self.lost += [setting] if target != "numpy.seterr" else []
        except Exception as error:
            self.lost.append(f"any changes that Lull failed to find ({error!r:.200})")
        if "numpy" in self._used and _acts_on_float_errors():
            self.lost.append("the effect of numpy.seterr")
        return steps

    def _settings(self) -> Iterator[tuple[str, Step | str]]:
        """Yields the name of each library setting that the script changed, and how donors set it.

        If they cannot, the name comes with a description instead.
        """
        job = self._job
        sources = list(script_sources(job.file_aliases, job.namespaces.is_own))
        for source in sources:
            job.requirements.variables |= words_in(source).intersection(os.environ)
        used = self._used = _used_libraries(job, sources)
        reachable = functools.cache(lambda: _reachable_from(used))
        inspected, reported = used - {"builtins"}, set()
        for target, kind, line in (change for source in sources for change in _changes_in(source)):
            is_used = (library := target.partition(".")[0]) in used | _ALWAYS_USED
            if kind == "mention" and not (is_used and changes_its_library(target)):
                continue
            if library == "locale" and not any(map(_LOCALE_USE.search, job.sources)):
                continue
            if any(line in sent for sent in job.sources):
                reported.add(target)
            elif is_used and (step := _repeating_step(target, kind)):
                self._assigned.add(target)
                yield target, step
            elif is_used or (is_standard_module(library) and library in reachable()):
                if is_used or _SETTER.fullmatch(target.rpartition(".")[2]):
                    reported.add(target)
                    yield target, f"the effect of `{line:.80}{'...' * (len(line) > 80)}`"
                else:
                    inspected.add(library)
        yield from _known_settings(used)
        for target in patched_names(inspected):
            if target not in reported and not _IGNORED_SETTINGS.match(target):
                yield target, f"the change to {target}"


def _repeating_step(target: str, kind: str) -> Step | None:
    return options_step(target) or (_assignment_step(target) if kind == "assignment" else None)


def _acts_on_float_errors() -> bool:
    """Whether NumPy is set to do more than warn of floating-point errors, such as raise.

    WebAssembly has no floating-point flags, so donors cannot repeat this setting.
    """
    return not {"ignore", "warn"}.issuperset(sys.modules["numpy"].geterr().values())


def _notebook_cells() -> int:
    return len(vars(sys.modules["__main__"]).get("_ih", ()))


def _known_settings(used: set[str]) -> Iterator[tuple[str, Step]]:
    """Yields the mpmath, csv and Matplotlib settings, as names and instructions for donors.

    These settings are read from the libraries, so it does not matter how the script made them.
    """
    if "mpmath" in used and (precision := _assignment_step("mpmath.mp.prec")):
        yield "mpmath", precision
    if "csv" in used:
        yield "csv", Step("csv_field_limit", csv.field_size_limit())
    if used & {"csv", "pandas"}:
        for name in sorted(set(csv.list_dialects()) - {"excel", "excel-tab", "unix"}):
            dialect = csv.get_dialect(name)
            options = {key: getattr(dialect, key) for key in dir(dialect) if key[0] != "_"}
            yield f"csv {name}", Step("csv_dialect", name, options)
    if "matplotlib" in used and (style := _plot_style()):
        yield "matplotlib", Step("plot_style", style)


def _plot_style() -> dict[str, Any]:
    """Returns the Matplotlib settings that differ from the defaults."""
    current, defaults = (
        # The methods of `RcParams` would select a backend, so use those of `dict`.
        dict(dict.items(getattr(sys.modules.get("matplotlib"), name, {})))
        for name in ("rcParams", "rcParamsDefault")
    )
    return {
        name: value
        for name, value in current.items()
        if value is not defaults.get(name)
        if not _LOCAL_PLOT_SETTINGS.match(name) and repr(value) != repr(defaults.get(name))
    }


def _used_libraries(job: JobPickler, sources: list[str]) -> set[str]:
    """Returns the libraries that a job uses.

    A library that the script imports also counts if the job uses it indirectly, as pandas uses
    NumPy.
    """
    named = job.requirements.modules
    imported = {path.partition(".")[0] for text in sources for path in _imports_in(text).values()}
    libraries = {
        name
        for name in named | imported
        if not job.namespaces.is_own(name) and not is_lull_module(name)
    }
    direct = libraries & named
    return direct | {one for one in libraries - direct if any(depends_on(d, one) for d in direct)}


def _reachable_from(libraries: set[str]) -> set[str]:
    """Returns the given libraries and all the top-level modules that they use, even indirectly.

    It follows the globals of loaded modules, because package metadata does not list dependencies on
    the standard library.
    """
    # `strptime` imports `calendar` only when it is called.
    found = libraries | ({"calendar"} if libraries & {"datetime", "time"} else set())
    pending, modules = list(found), list(sys.modules.items())
    while pending:
        library = pending.pop()
        # These modules lead to all others, through hooks and patches.
        if library in ("", "builtins", "sys") or is_own_module(library):
            continue
        for name, module in modules:
            if name.partition(".")[0] == library and type(module) is types.ModuleType:
                added = {_library_of(value) for value in list(vars(module).values())} - found
                found |= added
                pending += added
    return found


def _library_of(value: Any) -> str:
    if type(value) is types.ModuleType:
        return value.__name__.partition(".")[0]
    is_definition = issubclass(type(value), (type, types.FunctionType, types.BuiltinFunctionType))
    return str(getattr(value, "__module__", "")).partition(".")[0] if is_definition else ""


def _assignment_step(target: str) -> Step | None:
    """Returns an instruction for donors to copy a library's attribute, such as `mpmath.mp.prec`.

    Returns None unless the value is None, a number, or a function or class of the same library. A
    string is never sent, because it may be a password.
    """
    with contextlib.suppress(Exception):
        value = _loaded_value(target)
        if value is None or type(value) in (bool, int, float):
            return Step("library_setting", target, value)
        name = f"{value.__module__}.{value.__qualname__}"
        is_sibling = name != target and name.partition(".")[0] == target.partition(".")[0]
        if is_sibling and _loaded_value(name) is value:
            return Step("library_alias", target, name)
    return None


def _loaded_value(name: str) -> Any:
    """Resolves a dotted name without importing anything."""
    path, *attributes = name.split(".")
    value: Any = sys.modules[path]
    for attribute in attributes:
        path = f"{path}.{attribute}"
        if type(value) is types.ModuleType:
            value = sys.modules.get(path) or vars(value)[attribute]
        else:
            value = getattr(value, attribute)
    return value


@functools.lru_cache(256)
def _imports_in(source: str) -> dict[str, str]:
    return {alias: ".".join(path) for alias, path in Usage(parsed_source(source), None).aliases}


@functools.lru_cache(256)
def _changes_in(source: str) -> list[_Change]:
    imports = dict(_imports_in(source))
    for statement in parsed_source(source).body:
        if isinstance(statement, ast.Assign) and isinstance(statement.value, ast.Attribute):
            root, _, rest = ast.unparse(statement.value).partition(".")
            if root in imports and "(" not in rest and type(statement.targets[0]) is ast.Name:
                imports.setdefault(ast.unparse(statement.targets[0]), f"{imports[root]}.{rest}")
    lines, changes = source.split("\n"), []
    for node in ast.walk(parsed_source(source)):
        for changed, kind in _changed_by(node):
            root, dot, rest = ast.unparse(changed).partition(".")
            if root in imports and (kind == "assignment" or "(" not in rest):
                target, line = imports[root] + dot + rest, lines[changed.lineno - 1].strip()
                if not _IGNORED_SETTINGS.match(target) and not _selects_scheduler(node):
                    changes.append(_Change(target, kind, line))
    return changes


def _changed_by(node: ast.AST) -> Iterator[tuple[ast.expr, str]]:
    if isinstance(node, ast.Attribute) and not isinstance(node.ctx, ast.Load):
        yield node, "assignment"
    elif isinstance(node, ast.Subscript) and not isinstance(node.ctx, ast.Load):
        yield node, "change"
    elif isinstance(node, (ast.Attribute, ast.Name)):
        yield node, "mention"
    elif isinstance(node, (ast.FunctionDef, ast.ClassDef)):
        for decorator in (getattr(one, "func", one) for one in node.decorator_list):
            if _SETTER.fullmatch(ast.unparse(decorator).rpartition(".")[2]):
                yield decorator, "change"
    elif isinstance(node, ast.Call) and _EXCHANGER.fullmatch(callee_of(node)):
        yield node.func, "change"
    elif isinstance(node, ast.Expr) and isinstance(call := node.value, ast.Call):
        if _SETTER.fullmatch(name := callee_of(call)) or name in LIBRARY_MUTATORS:
            operands = [*call.args, *(one.value for one in call.keywords if one.arg == "target")]
            yield operands[0] if name == "setattr" and operands else call.func, "change"
    elif isinstance(node, ast.withitem) and isinstance(call := node.context_expr, ast.Call):
        name = callee_of(call)
        if _SETTING_CONTEXT.fullmatch(name):
            yield call.func, "change"


def _selects_scheduler(node: ast.AST) -> bool:
    return re.search(r"config\.set\(.*(scheduler|lull|num_workers)", ast.unparse(node)) is not None
