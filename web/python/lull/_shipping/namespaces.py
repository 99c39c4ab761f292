"""Decides which global variables are sent: those that the code can reach, with current values.

The user's modules are rebuilt from these variables rather than imported again, so assignments made
since the import count, and unrelated variables such as credentials stay on this machine.
"""

from __future__ import annotations

import copyreg
import importlib
import importlib.util
import os
import pathlib
import random
import re
import sys
import types
from collections.abc import Iterable, Mapping
from typing import Any, Callable

from lull._base.errors import is_lull_module, notify
from lull._base.generators import default_generators
from lull._base.modules import SCRIPT_MODULES, is_own_module, is_own_path
from lull._shipping.analysis import Usage, imported_modules
from lull._shipping.definition import parse_if_valid
from lull._shipping.ordering import LoadOrder
from lull._shipping.requirements import Requirements
from lull._shipping.steps import Lazy, Step
from lull._values.instances import has_type

_IMPORT_SYSTEM_NAMES = {
    *("__annotate__", "__annotations__", "__builtins__", "__cached__", "__loader__"),
    *("__name__", "__package__", "__path__", "__spec__", "__warningregistry__"),
}
_ZONE_KEY = re.compile(r"UTC|[A-Z][a-z]+(/[A-Z][\w+-]{1,30}){1,2}|US/[A-Z][a-z]+")


class Namespaces:
    """Writes the instructions by which donors rebuild the modules and globals that a job uses.

    The callback `named(name, module, value)` wraps a value so that errors can say where it was
    found.
    """

    def __init__(
        self,
        requirements: Requirements,
        order: LoadOrder,
        wheels: Iterable[str],
        named: Callable[[str, str | None, Any], Any],
    ) -> None:
        self.default_generators: set[str] = set()
        """The modules, "random" or "numpy.random", whose global generator the code draws from."""
        self.dynamic: dict[int, dict[str, Any]] = {}
        """The namespaces in which code looks up names at run time, as `eval` does, by id."""
        self.is_passive = False
        """Whether Lull must not import more of the user's modules while collecting code to send."""
        self.mirrors_folders = False
        """Whether donors have the user's files at the same absolute paths."""
        self.reached: dict[object, dict[tuple[int, str], dict[str, Any]]] = {}
        """Maps each function to the globals that it names.

        The key None holds the globals that any code may reach, as through `eval`.
        """
        self.whole_modules: dict[object, set[str]] = {}
        """Maps each function to the names of the modules in which it may read any variable."""
        self.own_modules: list[str] = []
        """The names of the user's modules that the code uses."""
        self.reader: object = None
        self._requirements = requirements
        self._wheels = {name.partition("-")[0].lower() for name in wheels}
        self._order = order
        self._named = named
        self._namespaces: dict[int, Step] = {}
        self._modules: dict[int, Step] = {}
        self._bound: set[tuple[int, str]] = set()

    def is_own(self, module: str | None) -> bool:
        """Whether a module is the user's own code rather than a library.

        A package that is developed locally but given as a wheel counts as a library.
        """
        name = module or "__main__"
        return is_own_module(name) and name.partition(".")[0].lower() not in self._wheels

    def module(self, module: types.ModuleType) -> Step:
        """Returns an instruction for donors to import a library, or to create a user's module.

        The user's module starts empty, and its variables are sent separately.
        """
        name = module.__name__
        if id(module) not in self._modules:
            if is_lull_module(name):
                step = Step("client_module", name)
            elif self.is_own(name):
                self.own_modules.append(name)
                step = Step("module", name, hasattr(module, "__path__"))
            else:
                self._requirements.add_library(name, is_certain=False)
                step = Step("library", name)
            self._modules[id(module)] = step
        return self._modules[id(module)]

    def namespace(self, variables: dict[str, Any]) -> Step:
        if id(variables) not in self._namespaces:
            name, package = variables.get("__name__"), variables.get("__package__")
            module = sys.modules.get(name or "")
            is_module = module is not None and vars(module) is variables and self.is_own(name)
            owner = self.module(module) if module and is_module else None
            self._namespaces[id(variables)] = Step("namespace", owner, name, package)
        return self._namespaces[id(variables)]

    def variable(self, name: str, value: Any, module: str | None = None) -> Any:
        if has_type(value, types.ModuleType):
            return self.module(value)
        return self._named(name, module, value)

    def bind(self, variables: dict[str, Any], names: Iterable[str]) -> list[Any]:
        module = variables.get("__name__")

        def once(name: str) -> Lazy:
            def steps() -> list[Any]:
                if self.is_bound(variables, name):
                    return []
                self._bound.add((id(variables), name))
                value = self.variable(name, variables[name], module)
                return [Step("set_global", self.namespace(variables), name, value)]

            return self._order.defer(variables[name], Lazy(steps))

        # Unless folders are mirrored, a module has another path on a donor, so the loader sets its
        # `__file__`. Only the script always keeps its path.
        keeps_path = module in SCRIPT_MODULES or self.mirrors_folders
        skipped = _IMPORT_SYSTEM_NAMES | (set() if keeps_path else {"__file__"})
        named = [name for name in names if name not in skipped]
        reached = self.reached.setdefault(self.reader, {})
        reached.update(((id(variables), name), variables) for name in named)
        return [once(name) for name in named if name in variables]

    def note_new_variables(self) -> None:
        """Adds to `reached` the globals created since a module was pickled, so calls can send them.

        This applies only to modules in which code may read any global, as with `getattr(module,
        name)`.
        """
        for reader, names in self.whole_modules.items():
            self.reader = reader
            for scope in (vars(sys.modules[name]) for name in sorted(names & sys.modules.keys())):
                self.bind(scope, list(scope))
        self.reader = None

    def is_bound(self, variables: dict[str, Any], name: str) -> bool:
        return (id(variables), name) in self._bound

    def whole(self, module: types.ModuleType) -> list[Any]:
        if not self.is_own(module.__name__):
            return []
        self.whole_modules.setdefault(self.reader, set()).add(module.__name__)
        inner = [
            value
            for value in vars(module).values()
            if has_type(value, types.ModuleType)
            and value.__name__.startswith(f"{module.__name__}.")
        ]
        return [*self.bind(vars(module), list(vars(module))), *inner]

    def follow(self, usage: Usage, roots: Mapping[str, Any], is_entry: bool = False) -> list[Any]:
        """Returns instructions that give donors the modules and their variables that code uses."""
        steps: list[Any] = []
        for name, optional in usage.imports.items():
            module = self._import_own(name)
            if module is not None:
                steps.append(self.module(module))
            elif not self._requirements.is_withheld(name):
                # Other functions, such as a class's plot(), may never be called.
                self._requirements.add_library(
                    name, optional or not is_entry, not usage.has_branches, is_lazy=True
                )
                if optional or not is_entry:
                    self._requirements.add_attempted_import(name)
        paths = [(roots[root], rest, steps) for root, *rest in usage.chains if root in roots]
        for alias, (name, *imported) in usage.aliases:
            module = sys.modules.get(name)
            is_own = module is not None and self.is_own(name)
            if module is not None and is_own and imported:
                if hasattr(module, "__path__") and imported[0] not in vars(module):
                    self._import_own(f"{name}.{imported[0]}")
                steps += self.whole(module) if alias == "*" else self.bind(vars(module), imported)
            # The code imports a library itself, and may be prepared for that to fail.
            into = steps if is_own else []
            paths += [(module, imported + rest, into) for at, *rest in usage.chains if at == alias]
        for start, path, into in paths:
            if is_entry and not usage.has_branches and type(start) is types.ModuleType:
                self._requirements.certain.add(start.__name__.partition(".")[0])
            value = self._resolve(start, path, into)
            self._note_generator(value)
            if has_type(value, types.ModuleType) and not self.is_own(value.__name__):
                into += _named_submodules(value.__name__, usage)
            if value is importlib.import_module:
                steps += self._add_package_files()
            if has_type(value, type) and type(value) in copyreg.dispatch_table:
                # The class was made at run time, so importing its library does not create it.
                into.append(value)
        for text in usage.strings:
            if _ZONE_KEY.fullmatch(text):
                self._requirements.add_zone(text)
        return steps

    def offer(self, path: str, file: pathlib.Path) -> list[Any]:
        """Returns instructions that let donors load one of the user's modules with `import_module`.

        A module that is not imported yet is sent as a file, because it must not run on this
        machine.
        """
        name = path.removesuffix(".py").removesuffix("/__init__").replace("/", ".")
        if path in self._requirements.files or not self.is_own(name):
            return []
        notify(f"sending {path}, which the function may import by name.")
        if name in sys.modules:
            return [self.module(sys.modules[name]), *self.whole(sys.modules[name])]
        source = self._requirements.files[path] = file.read_bytes()
        usage = Usage(parse_if_valid(source), path.rpartition("/")[0].replace("/", "."))
        parent = self._import_own(name.rpartition(".")[0]) if "." in name else None
        return [parent, *self.follow(usage, {})]

    def _resolve(self, value: Any, path: list[str], steps: list[Any]) -> Any:
        """Looks up a dotted name such as `utils.config.SIZE`, for as long as its parts are modules.

        It appends to `steps` the instructions that make the same lookup work on donors.
        """
        for name in path:
            if not has_type(value, types.ModuleType) or name == "__dict__":
                break
            if self.is_own(value.__name__):
                steps += self.bind(vars(value), [name if name in vars(value) else "__getattr__"])
            elif f"{value.__name__}.{name}" in sys.modules and not is_lull_module(value.__name__):
                steps.append(Step("library", f"{value.__name__}.{name}"))
            value = vars(value).get(name)
        if has_type(value, types.ModuleType):
            # The module itself is passed around, as in getattr(models, name).
            steps += self.whole(value)
        return value

    def _note_generator(self, value: Any) -> None:
        is_method = has_type(value, (types.MethodType, types.BuiltinMethodType))
        owner = value.__self__ if is_method else None
        for name, generator in default_generators().items():
            if owner is generator or (name == "random" and value is random):
                self.default_generators.add(name)

    def _import_own(self, name: str) -> types.ModuleType | None:
        """Imports one of the user's modules, as running the code here would."""
        if is_lull_module(name):
            return sys.modules.get(name)
        try:
            top = name.partition(".")[0]
            if top not in sys.modules:
                spec = importlib.util.find_spec(top)
                places = (
                    list(spec.submodule_search_locations or [spec.origin or ""]) if spec else []
                )
                if not any(os.path.exists(p) and is_own_path(p) for p in places):
                    return None
            if not self.is_own(top):
                return None
            if self.is_passive and name not in sys.modules:
                self._requirements.withhold_module(name)
                return None
            return importlib.import_module(name)
        except (Exception, SystemExit):
            return None

    def _add_package_files(self) -> list[Any]:
        """Adds every source file of the user's packages in the job, and returns the packages.

        Code that imports by a computed name may need any of their modules.
        """
        tops = {step.call[1].partition(".")[0] for step in self._modules.values()}
        packages = [top for top in tops if self.is_own(top) and top in sys.modules]
        for top in packages:
            for folder in getattr(sys.modules[top], "__path__", ()):
                for file in pathlib.Path(folder).rglob("*.py"):
                    name = f"{top}/{file.relative_to(folder).as_posix()}"
                    if "/." in name:
                        # No import can name a hidden file.
                        continue
                    self._requirements.files[name] = file.read_bytes()
                    for module in imported_modules(self._requirements.files[name]):
                        if module not in packages:
                            self._requirements.add_library(module, optional=True)
        return [sys.modules[top] for top in packages if hasattr(sys.modules[top], "__path__")]


def _named_submodules(package: str, usage: Usage) -> list[Step]:
    """Returns instructions for donors to import the loaded submodules that the code mentions.

    The code may reach them indirectly, as in `getattr(xml, "dom").minidom`.
    """
    steps = []
    for word in sorted(usage.strings | usage.attributes):
        if (name := f"{package}.{word}") in sys.modules and not is_lull_module(name):
            steps += [Step("library", name), *_named_submodules(name, usage)]
    return steps
