"""Decides which global variables are sent: those that the code can reach, with current values.

The user's modules are rebuilt from these variables rather than imported again, so assignments made
since the import count, and unrelated variables such as credentials stay on this machine. If code
passes a module around, donors get placeholders for the variables that nothing in the job names.
"""

from __future__ import annotations

import copyreg
import functools
import importlib
import importlib.util
import inspect
import operator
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
from lull._shipping.analysis import Usage, words_in
from lull._shipping.definition import parse_if_valid
from lull._shipping.lookups import Lookups
from lull._shipping.ordering import LoadOrder
from lull._shipping.requirements import Requirements
from lull._shipping.steps import Lazy, Step
from lull._values.instances import attributes_of, has_type

_IMPORT_SYSTEM_NAMES = {
    *("__annotate__", "__annotations__", "__builtins__", "__cached__", "__loader__"),
    *("__name__", "__package__", "__path__", "__spec__", "__warningregistry__"),
}
_FLAG_TYPES = (type(None), bool)
_TEMPLATE_FIELD = re.compile(r"\.(\w+)(?=[}:!.[]|[(| ][^{}\n]*[}%]})")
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
        self.passed: dict[tuple[object, str], list[str]] = {}
        """The variables seen so far in each module that a function passes around, by both."""
        self.lookups, self.is_for_donors, self.released = Lookups(), False, 0
        self.withheld: dict[str, list[Callable[[], list[Any]]]] = {}
        """For each name that the job does not use so far, what would send its variables."""
        self.obstacles: list[str] = []
        """Sentences about code that would silently give other results on donors."""
        self.own_modules: list[str] = []
        """The names of the user's modules that the code uses."""
        self.reader: object = None
        self._requirements = requirements
        self._wheels = {name.partition("-")[0].lower() for name in wheels}
        self._order = order
        self._named = named
        self._namespaces: dict[int, Step] = {}
        self._modules: dict[int, Step] = {}
        self._bound, self._marked = set[tuple[int, str]](), set[tuple[int, str]]()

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

    def is_bound(self, variables: dict[str, Any], name: str) -> bool:
        return (id(variables), name) in self._bound

    def pass_around(self, module: types.ModuleType) -> list[Any]:
        """Returns the instructions for a module in which code may look up any variable."""
        scope, reader = vars(module), self.reader
        known = self.passed.get(key := (reader, module.__name__), [])
        if not self.is_own(module.__name__) or known == list(scope):
            return []
        self.passed[key], steps = list(scope), list[Any]()

        def send(name: str) -> list[Any]:
            outer, self.reader = self.reader, reader
            steps = self.bind(scope, [name])
            is_inner = self.is_for_donors or f"{module.__name__}.{name}" in sys.modules
            if is_inner and has_type(scope.get(name), types.ModuleType):
                steps += self.pass_around(scope[name])
            self.reader = outer
            return steps

        for name in [name for name in scope if name not in known]:
            # A placeholder would give the wrong answer to `is None`.
            is_needed = name in ("__all__", "__getattr__") or type(scope[name]) in _FLAG_TYPES
            if is_needed or not self.withholds(name, functools.partial(send, name)):
                steps += send(name)
            else:
                steps += self.mark_unsent(scope, name)
        return steps

    def mark_unsent(self, scope: dict[str, Any], name: str) -> list[Any]:
        """Returns instructions for a placeholder, so that the variable does not seem absent."""
        if name.endswith("__") or self.is_bound(scope, name) or (id(scope), name) in self._marked:
            return []
        self._marked.add((id(scope), name))
        message = unnamed_message(str(scope.get("__name__")), name)
        return [Step("withhold_global", self.namespace(scope), name, message)]

    def withholds(self, name: str, send: Callable[[], list[Any]]) -> bool:
        """Whether a variable stays on this machine for now. Once it is named, `send` is called."""
        if is_withheld := self.is_for_donors and name not in self.lookups.names:
            self.withheld.setdefault(name, []).append(send)
        return is_withheld

    def release(self, names: Iterable[str]) -> list[Any]:
        """Returns instructions that send the withheld variables which have one of `names`."""
        sends = [send for name in sorted(names) for send in self.withheld.pop(name, ())]
        self.released += len(sends)
        return [step for send in sends for step in send()]

    def follow(self, usage: Usage, roots: Mapping[str, Any], is_entry: bool = False) -> list[Any]:
        """Returns instructions that give donors the modules and their variables that code uses."""
        steps: list[Any] = []
        lookups, strings = self.lookups, " ".join(usage.strings)
        lookups.words.update(*usage.chains, usage.listed)
        lookups.templates |= usage.templates
        lookups.unscanned.append(usage.strings)
        names = {*filter(str.isidentifier, usage.strings), *_TEMPLATE_FIELD.findall(strings)}
        for root, *rest in usage.chains:
            # The attributes of a module that the code names say nothing about other objects.
            names.update(rest[has_type(roots.get(root), types.ModuleType) :])
        lookups.names |= names
        for root, *rest in (text.split(".") for text in sorted(usage.listed)):
            owner = functools.reduce(_attribute_of, rest, roots.get(root))
            steps += self._note_listing(owner)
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
                if alias and hasattr(module, "__path__") and imported[0] not in vars(module):
                    self._import_own(f"{name}.{imported[0]}")
                wanted = [root for root, *_ in usage.chains] if alias == "*" else imported
                steps += self.bind(vars(module), wanted) if alias else self.pass_around(module)
            # The code imports a library itself, and may be prepared for that to fail.
            into = steps if is_own else []
            paths += [(module, imported + rest, into) for at, *rest in usage.chains if at == alias]
        for start, path, into in paths:
            if is_entry and not usage.has_branches and type(start) is types.ModuleType:
                self._requirements.certain.add(start.__name__.partition(".")[0])
            value = self._resolve(start, path, into)
            self._note_generator(value)
            self.note_library_code(value)
            if has_type(value, types.ModuleType) and not self.is_own(value.__name__):
                into += _named_submodules(value.__name__, usage)
            if has_type(value, type) and type(value) in copyreg.dispatch_table:
                # The class was made at run time, so importing its library does not create it.
                into.append(value)
        for text in usage.strings:
            if _ZONE_KEY.fullmatch(text):
                self._requirements.add_zone(text)
        return steps + self.release(names & self.withheld.keys())

    def _note_listing(self, owner: Any) -> list[Any]:
        if has_type(owner, types.ModuleType) and self.is_own(owner.__name__):
            self.obstacles.append(
                f"The code goes through all variables of {owner.__name__}, but donors get only "
                "those that it names. Pass the values that it needs, as in a dict."
            )
        names = vars(owner) if has_type(owner, type) else ()
        self.lookups.names.update(names)
        return self.release(names)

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
            return [sys.modules[name]]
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
                self.lookups.names |= {name} - vars(value).keys()
            elif f"{value.__name__}.{name}" in sys.modules and not is_lull_module(value.__name__):
                steps.append(Step("library", f"{value.__name__}.{name}"))
            value = vars(value).get(name)
        if has_type(value, types.ModuleType):
            # The module itself is passed around, as in getattr(models, name).
            steps += self.pass_around(value)
        return value

    def note_library_code(self, value: Any) -> None:
        """Records a value through which a library may use the members of the user's classes."""
        if type(value) in (operator.attrgetter, operator.methodcaller):
            create, arguments = value.__reduce__()
            # A method's arguments may be a donor's results.
            count = 1 if type(value) is operator.methodcaller else None
            self.lookups.names |= words_in(" ".join(getattr(create, "args", arguments)[:count]))
        is_code = has_type(value, (type, types.FunctionType)) or type(value).__name__ == "ufunc"
        for code in [value if is_code else type(value), attributes_of(value).get("__wrapped__")]:
            if code is not None and not self.is_own(getattr(code, "__module__", "numpy")):
                self.lookups.library_code[id(code)] = code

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


def _attribute_of(owner: Any, name: str) -> object:
    return inspect.getattr_static(owner, name, None)


def unnamed_message(owner: str, name: str) -> str:
    return (
        f"{owner}.{name} was not sent to donors: neither the code nor its input names it. "
        f'Write {owner}.{name} or "{name}" in the function, or pass its value.'
    )


def _named_submodules(package: str, usage: Usage) -> list[Step]:
    """Returns instructions for donors to import the loaded submodules that the code mentions.

    The code may reach them indirectly, as in `getattr(xml, "dom").minidom`.
    """
    steps = []
    for word in sorted(usage.strings | usage.attributes):
        if (name := f"{package}.{word}") in sys.modules and not is_lull_module(name):
            steps += [Step("library", name), *_named_submodules(name, usage)]
    return steps
