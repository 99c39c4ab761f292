"""Pickles the user's functions, classes and modules by value, and libraries by name."""

from __future__ import annotations

import ast
import enum
import functools
import inspect
import io
import os
import pickle
import re
import sys
import types
from collections.abc import Iterable, Mapping
from typing import Any, NamedTuple

from lull._base.errors import is_lull_module, warn
from lull._base.generators import is_generator
from lull._shipping.analysis import Usage, called_in_formulas, global_names, words_in
from lull._shipping.classes import (
    annotations_of,
    class_attributes,
    class_skeleton,
    dataclass_step,
    enum_text_step,
    member_attributes,
    registration_steps,
)
from lull._shipping.compiled_state import import_name, reduce_compiled
from lull._shipping.definition import parse_definition, parse_quietly
from lull._shipping.mutations import accumulated_objects, lasting_updates
from lull._shipping.namespaces import Namespaces
from lull._shipping.ordering import DEFINITION_TYPES, LoadOrder, Variable
from lull._shipping.requirements import Requirements
from lull._shipping.shared_state import refuse_shared_state
from lull._shipping.sorted_sets import SortedSets
from lull._shipping.source import find_definition
from lull._shipping.steps import Lazy, Step, _lull_step
from lull._shipping.wrappers import reduce_wrapper
from lull._values.encoder import reduce_library_value
from lull._values.nans import is_nan, nan_key
from lull._values.numpy_values import reduce_mapped_array
from lull._values.result_pickles import PICKLE_PROTOCOL, UNSTABLE_PICKLES

_METHOD_TYPES = (types.FunctionType, classmethod, staticmethod, property)
_INTROSPECTION = {"__subclasses__", "__import__", "import_module"}
_FUNCTION_ATTRIBUTES = ("__name__", "__qualname__", "__module__", "__doc__")


class _Code(NamedTuple):
    step: Step
    usage: Usage
    global_names: list[str]
    accumulated: list[str]


class JobPickler(pickle.Pickler):
    """`reimported` are values, by id, that donors get by running the source of their module.

    If it `is_stable`, its output depends neither on the order of sets nor on line numbers.
    """

    def __init__(
        self, wheels: Iterable[str], reimported: Mapping[int, Variable], is_stable: bool = False
    ) -> None:
        self.output = io.BytesIO()
        super().__init__(self.output, PICKLE_PROTOCOL)
        self.requirements = Requirements()
        self.is_stable, self._sets = is_stable, SortedSets()
        self.first_lines: list[int] = []
        if is_stable:
            self.requirements.add_revision(7)
        self.order = LoadOrder()
        self.namespaces = Namespaces(self.requirements, self.order, wheels, self._named)
        self.sources: list[str] = []
        self.file_aliases: dict[str, str] = {}
        self.objects: dict[int, Any] = {}
        """What items and results can refer to, by number."""
        self.numbers: dict[int, int] = {}
        self.visited: set[int] = set()
        self.sent_cells: set[int] = set()
        """By earlier calls of a pool, which must keep the contents that they saw."""
        self.generators: list[Any] = []
        self.entry_method: Any = None
        """Set if the mapped function is a method, whose object all items share."""
        self.introspects = False
        """Whether some code may find classes or modules that it does not name."""
        self._reimported = reimported
        self._code: dict[int, _Code] = {}
        self._filled: set[int] = set()
        self._undefined: list[Any] = []
        self._unscanned: list[Any] = []
        self._words: set[str] = set()
        self._library_names = functools.cache(_names_by_id)

    def number(self, value: Any) -> int:
        if id(value) not in self.numbers:
            self.numbers[id(value)] = len(self.objects)
            self.objects[len(self.objects)] = value
            self._undefined.append(value)
        return self.numbers[id(value)]

    def entry_variable(self, function: Any) -> Any:
        """Pickles as `function`, which is then checked as code that is certain to run."""
        name = getattr(function, "__name__", type(function).__name__)
        module = getattr(function, "__module__", None)
        is_global = getattr(sys.modules.get(module or ""), name, None) is function
        return self.namespaces.variable(name, function, module if is_global else None)

    def finish(self, items: list[Any]) -> None:
        """Adds what the items refer to, and what the code finds only by introspection."""
        while True:
            steps = self._dynamic_globals(items)
            if any("__subclasses__" in code.usage.attributes for code in self._code.values()):
                for cls in [one for one in self.objects.values() if isinstance(one, type)]:
                    if self.namespaces.is_own(cls.__module__):
                        for subclass in type.__subclasses__(cls):
                            self.number(subclass)
            steps += [Step("define", self.number(value), value) for value in self._undefined]
            self._undefined = []
            if not steps:
                return
            self.dump(steps)

    def persistent_id(self, value: Any) -> object:
        """The only hook that pickle calls for floats."""
        if self.is_stable and type(value) in (set, frozenset):
            return self._sets.substitute(value)
        return (nan_key(value, {}) or self.number(value)) if is_nan(value) else None

    def reducer_override(self, value: Any) -> Any:
        if type(value) in (Step, Lazy) or value is _lull_step:
            return NotImplemented
        self.visited.add(id(value))
        if id(value) in self._reimported:
            return self._reduce_reimported(value)
        if isinstance(value, types.ModuleType):
            return self.namespaces.module(value).then(*self.namespaces.whole(value))
        if isinstance(value, DEFINITION_TYPES):
            return self._reduce_definition(value)
        if type(value) is types.CellType:
            return Step("cell").then()
        if type(value) is object:
            self.number(value)
        if reduced := self.reduce_singleton(value):
            return reduced
        if is_generator(value):
            self.generators.append(value)
        return self.reduce_data(value)

    def reduce_data(self, value: Any) -> Any:
        """For everything but functions, classes and modules."""
        module = str(type(value).__module__)
        refuse_shared_state(value)
        if is_lull_module(module) and isinstance(value, list):
            # The results of an earlier job, without its connection.
            return list, (list(value),)
        is_unstable = module.partition(".")[0] in UNSTABLE_PICKLES
        if (is_unstable or is_lull_module(module)) and (
            reduced := reduce_mapped_array(value) or reduce_library_value(value)
        ):
            self.requirements.add_value(reduced)
            return Step("value", *reduced).then()
        # The type of Cython's functions claims a module that no package provides.
        if isinstance(value, types.BuiltinFunctionType) or module.startswith("_cython_"):
            module = getattr(value, "__module__", None) or "builtins"
            if import_name(module) != module and _is_importable(value):
                return self._reduce_definition(value)
        elif type(value).__name__ == "ufunc":
            public = ("numpy", "scipy.special")
            name = value.__name__
            if found := [m for m in public if getattr(sys.modules.get(m), name, None) is value]:
                self.requirements.add_library(found[0])
                return Step("library_attribute", found[0], name).then()
        # A tuple's class decides: those of DataFrame.itertuples() travel without pandas.
        if not self.namespaces.is_own(module) and not isinstance(value, tuple):
            self.requirements.add_library(import_name(module))
        return reduce_wrapper(value) or reduce_compiled(value, self.requirements) or NotImplemented

    def reduce_singleton(self, value: Any) -> tuple[Any, ...] | None:
        """Objects such as `scipy.stats.norm` and the generator behind `random.random`."""
        module = str(type(value).__module__)
        if module == "builtins" or is_lull_module(module) or self.namespaces.is_own(module):
            return None
        if module.startswith("mpmath.ctx"):
            # Its contexts, such as `mp`, are created in the package.
            module = "mpmath"
        name = self._library_names(module).get(id(value))
        if name is None or module.startswith("pandas"):
            return None
        self.requirements.add_library(module)
        return Step("library_attribute", module, name).then()

    def _reduce_definition(self, value: Any) -> Any:
        module = value.__module__
        if self.namespaces.is_own(module) or not _is_importable(value):
            if reduced := reduce_wrapper(value):
                return reduced
            if not isinstance(value, type):
                return self._reduce_function(value)
            return NotImplemented if module == "builtins" else self._reduce_class(value)
        if is_lull_module(module):
            return getattr, (Step("client_module", module), value.__name__)
        self.requirements.add_library(import_name(module))
        if (public := _public_module(value)) != module:
            return Step("library_attribute", public, value.__name__).then()
        return NotImplemented

    def _reduce_function(self, function: types.FunctionType) -> tuple[Any, ...]:
        code = self._code_of(function)
        cells = dict(zip(function.__code__.co_freevars, function.__closure__ or ()))
        names = {name: getattr(function, name) for name in _FUNCTION_ATTRIBUTES}
        self.number(function)
        variables = self.namespaces.namespace(function.__globals__)
        skeleton = Step("function", code.step, variables, cells, names)
        state = Lazy(lambda: self._function_state(function, code, cells))
        return self.order.define(skeleton, self.order.defer(function, state))

    def _code_of(self, function: types.FunctionType) -> _Code:
        code = function.__code__
        if id(code) not in self._code:
            definition = find_definition(function)
            tree = parse_definition(definition)
            usage = Usage(tree, function.__globals__.get("__package__"))
            self.sources.append(definition.text)
            place = self._alias(definition.file), self._line(definition.line)
            step = Step("code", len(self.sources) - 1, *place, *definition[3:])
            self.introspects |= not _INTROSPECTION.isdisjoint({*usage.attributes, *usage.called})
            names = global_names(code)
            self._code[id(code)] = _Code(step, usage, names, accumulated_objects(tree))
            for hazard in usage.hazards(
                {*names, *code.co_freevars}, self.namespaces.mirrors_folders
            ):
                warn(f"{code.co_name} {hazard}.")
        return self._code[id(code)]

    def _line(self, line: int) -> int | Step:
        if not self.is_stable:
            return line
        self.first_lines.append(line)
        return Step("first_line", len(self.first_lines) - 1)

    def _alias(self, path: str) -> str:
        """Donors can read the job, and need not learn the user's folders."""
        if path not in self.file_aliases:
            name = os.path.basename(path)
            is_taken = name == "job.py" or name in self.file_aliases.values()
            self.file_aliases[path] = f"{len(self.file_aliases)}/{name}" if is_taken else name
        return self.file_aliases[path]

    def _function_state(self, function: Any, code: _Code, cells: dict[str, Any]) -> list[Any]:
        variables = function.__globals__
        roots = {name: variables[name] for name in code.global_names if name in variables}
        attributes = {
            "__defaults__": function.__defaults__,
            "__kwdefaults__": function.__kwdefaults__,
            "__annotations__": annotations_of(function, lambda _: False),
        }
        present = {name: value for name, value in attributes.items() if value}
        steps = self._assign(function, {**present, **vars(function)})
        for name, cell in cells.items():
            try:
                roots[name] = cell.cell_contents
            except ValueError:
                continue
            if id(cell) in self.sent_cells:
                continue
            contents = {"cell_contents": self.namespaces.variable(name, roots[name])}
            steps.append(self.order.defer(roots[name], Step("set_attributes", cell, contents)))
        for name in lasting_updates(
            function, code.accumulated, roots, function is self.entry_method
        ):
            warn(f"{function.__name__} updates {name}, but every donor has its own copy of it.")
        reads_modules = ("sys", "modules") in code.usage.chains
        if reads_modules or {"eval", "exec", "globals"} & set(code.global_names):
            self.namespaces.dynamic[id(variables)] = variables
        names = code.global_names
        if {"query", "eval"} & code.usage.attributes:
            # pandas reads the caller's variables in expressions such as "x > @threshold".
            names = names + re.findall(r"@(\w+)", " ".join(sorted(code.usage.strings)))
        names = names + called_in_formulas(code.usage, roots.values())
        self.namespaces.reader = function
        steps += self.namespaces.bind(variables, names)
        is_entry = any(variable.value is function for variable in self.order.trail[:1])
        steps += self.namespaces.follow(code.usage, roots, function.__name__, is_entry)
        self.namespaces.reader = None
        return steps

    def _dynamic_globals(self, items: list[Any]) -> list[Any]:
        """For `eval` and `globals()`: the variables that a string in the job could name."""
        if not self.namespaces.dynamic:
            return []
        literals = [code.usage.strings for code in self._code.values()]
        # A pool comes here for every call, and its globals may be large.
        self._words |= words_in(self._unscanned)
        self._unscanned.clear()
        words = self._words | words_in([items, literals])
        prefixes = tuple(word for word in words if word.endswith("_") and word.strip("_"))
        steps: list[Any] = []
        for variables in self.namespaces.dynamic.values():
            names = [name for name in variables if name in words or name.startswith(prefixes)]
            names = [name for name in names if not self.namespaces.is_bound(variables, name)]
            steps += self.namespaces.bind(variables, names)
        return steps

    def _reduce_class(self, cls: type) -> tuple[Any, ...]:
        is_global = getattr(sys.modules.get(cls.__module__), cls.__name__, None) is cls
        self.order.enter(Variable(cls.__name__, cls.__module__ if is_global else None, cls))
        skeleton = class_skeleton(cls, self.number(cls), self.namespaces.is_own)
        state = Lazy(lambda: self._class_state(cls))
        return self.order.define(skeleton, state, Lazy(self.order.leave))

    def _class_state(self, cls: type) -> list[Any]:
        if id(cls) in self._filled:
            return []
        self._filled.add(id(cls))
        data = class_attributes(cls)
        if self.is_stable:
            data.pop("__firstlineno__", None)
        methods = {k: data.pop(k) for k, v in list(data.items()) if isinstance(v, _METHOD_TYPES)}
        data["__annotations__"] = annotations_of(cls, self.namespaces.is_own)
        steps: list[Any] = [
            dataclass_step(cls, self.namespaces.is_own),
            enum_text_step(cls),
            # Placeholders keep the order of vars(cls), whichever attribute loads first.
            Step(
                "set_attributes", cls, {**dict.fromkeys(k for k in data if k[:1] != "_"), **methods}
            ),
        ]
        for member in cls.__members__.values() if issubclass(cls, enum.Enum) else ():
            steps += self._assign(member, member_attributes(member))
        steps += self._assign(cls, data)
        for step in registration_steps(cls):
            self.requirements.add_revision(2)
            steps.append(self.order.defer(None, step))
        return steps

    def _assign(self, target: Any, attributes: dict[str, Any]) -> list[Any]:
        return [
            self.order.defer(
                value, Step("set_attributes", target, {k: self._named(k, None, value)})
            )
            for k, value in attributes.items()
        ]

    def _reduce_reimported(self, value: Any) -> tuple[Any, ...]:
        name, module, _ = self._reimported[id(value)]
        owner = sys.modules[module or ""]
        source = inspect.getsource(owner)
        if source not in self.sources:
            self.sources.append(source)
        tree = parse_quietly(source)
        imports = self.namespaces.follow(Usage(tree, owner.__package__), {}, name)
        # Those at the top level are certain to run, so a job without their packages is rejected.
        tree.body = [one for one in tree.body if isinstance(one, (ast.Import, ast.ImportFrom))]
        self.namespaces.follow(Usage(tree, owner.__package__), {}, name, is_entry=True)
        place = self.namespaces.module(owner), self.sources.index(source)
        if isinstance(value, type):
            self.number(value)
        return Step("reimport", imports, *place, name).then()

    def _named(self, name: str, module: str | None, value: Any) -> Any:
        """Keeps the variable on `trail` while its value is pickled."""
        if value is None:
            return None
        self._unscanned.append(value)
        enter = Lazy(lambda: self.order.enter(Variable(name, module, value)))
        if id(value) in self._reimported and type(value) in (list, tuple, dict, set):
            # Pickle does not consult reducer_override for these.
            return Step(*self._reduce_reimported(value)[1])
        return Step("second", enter, value, Lazy(self.order.leave))


def _names_by_id(module: str) -> dict[int, str]:
    return {id(value): name for name, value in vars(sys.modules[module]).items()}


def _is_importable(value: Any) -> bool:
    found: Any = sys.modules.get(value.__module__)
    for name in value.__qualname__.split("."):
        found = getattr(found, name, None)
    return found is value


def _public_module(value: Any) -> str:
    """The shortest import path, since private modules move between versions."""
    module = import_name(value.__module__)
    parts = module.split(".")
    for length in range(1, len(parts)):
        name = ".".join(parts[:length])
        if name in sys.modules and vars(sys.modules[name]).get(value.__name__) is value:
            return name
    return module
