"""Pickles the user's functions, classes and modules by value, and libraries by name."""

from __future__ import annotations

import ast
import contextlib
import copyreg
import enum
import functools
import inspect
import io
import os
import pickle
import re
import sys
import types
from collections.abc import Iterable
from typing import Any, Callable, NamedTuple

from lull._base.errors import LullError, is_lull_module, warn
from lull._base.generators import is_generator
from lull._base.modules import SCRIPT_MODULES
from lull._shipping.analysis import Usage, called_in_formulas, global_names, words_in
from lull._shipping.classes import (
    METHOD_TYPES,
    annotations_of,
    check_class,
    class_attributes,
    class_skeleton,
    dataclass_step,
    enum_text_step,
    member_attributes,
    registration_steps,
)
from lull._shipping.compiled_state import import_name, reduce_compiled
from lull._shipping.computed_imports import ComputedImports, written_strings
from lull._shipping.definition import parse_definition, parse_if_valid
from lull._shipping.loader import CLIENT_CLASSES
from lull._shipping.local_limits import LocalLimits
from lull._shipping.members import private_members
from lull._shipping.namespaces import Namespaces, unnamed_message
from lull._shipping.ordering import DEFINITION_TYPES, LoadOrder, Variable
from lull._shipping.parts import walk_parts
from lull._shipping.passive_instances import has_pickling_hooks, reduce_passively, skips_new
from lull._shipping.preloads import leading_imports
from lull._shipping.requirements import Requirements
from lull._shipping.shared_memory import SharedMemory
from lull._shipping.sorted_sets import SortedSets
from lull._shipping.source import find_definition, script_sources
from lull._shipping.steps import Lazy, Step, _lull_step
from lull._shipping.unsendable import (
    LOCKS,
    TrialPickler,
    default_reduction,
    needs_processes,
    placeholder_step,
    refuse_environment,
    refuse_shared_state,
)
from lull._shipping.wrappers import reduce_wrapper
from lull._values.encoder import reduce_library_value
from lull._values.instances import has_type
from lull._values.nans import is_nan, nan_key
from lull._values.numpy_values import reduce_mapped_array
from lull._values.registry import UnsupportedValue
from lull._values.result_pickles import PICKLE_PROTOCOL, UNSTABLE_PICKLES

_INTROSPECTION = {"__subclasses__", "__import__", "import_module"}
_SINGLETON_TYPES = (type(None), type(...), type(NotImplemented))
_FUNCTION_ATTRIBUTES = ("__name__", "__qualname__", "__module__", "__doc__")


class _Code(NamedTuple):
    step: Step
    usage: Usage
    global_names: list[str]
    tree: ast.AST


class JobPickler(pickle.Pickler):
    """Pickles a job's function with the code and data that it uses, and records its requirements.

    With `is_stable`, the output depends neither on the order of sets nor on line numbers. With
    `is_passive`, pickling neither imports the user's modules nor runs the user's methods.
    `is_shared` is given if the job is for donors, and tells which files they may read.
    """

    def __init__(
        self,
        wheels: Iterable[str],
        is_stable: bool = False,
        is_passive: bool = False,
        is_shared: Callable[[str], bool] | None = None,
    ) -> None:
        self.output = io.BytesIO()
        super().__init__(self.output, PICKLE_PROTOCOL)
        self.requirements = Requirements()
        self.is_stable, self._sets = is_stable, SortedSets()
        self.first_lines: list[int] = []
        self.order, self._memory = LoadOrder(), SharedMemory()
        self.namespaces = Namespaces(self.requirements, self.order, wheels, self._named)
        self.is_passive = self.namespaces.is_passive = is_passive
        self._is_shared, self.namespaces.is_for_donors = is_shared, bool(is_shared)
        self._has_hooks = functools.cache(
            lambda cls: has_pickling_hooks(cls, self.namespaces.is_own)
        )
        self.sources: list[str] = []
        self.file_aliases: dict[str, str] = {}
        self.objects: dict[int, Any] = {}
        """The objects sent with the job, by the number that items and results use for them."""
        self.numbers: dict[int, int] = {}
        self.visited: set[int] = set()
        self.sent_cells: set[int] = set()
        """The ids of the closure cells that donors already have from a pool's earlier calls.

        Their contents are not sent again, as that would change what those calls see.
        """
        self.generators: list[Any] = []
        self.library_steps: dict[str, Step] = {}
        """The instructions pickled so far that import a library's module, by the module's name."""
        self.unsent_attributes: set[tuple[int, str]] = set()
        """The attributes that donors lack because no code names them, each with its class's id."""
        self.introspects = False
        """Whether the job's code may find classes or modules by introspection, not by name."""
        self.substitutes: dict[int, Step] = {}
        """For each value that cannot be sent, by id, how donors create a replacement for it."""
        self.local_limits: LocalLimits | None = None
        self._entry: Any = None
        self.trial = TrialPickler(self._is_separate)
        self._sendable: dict[int, Any] = {}
        self._paths: dict[int, dict[int, tuple[str, ...]]] = {}
        self._code: dict[int, _Code] = {}
        self._filled, self._method_names = set[int](), set[str]()
        self._called: set[int] = set()
        """The ids of the functions that are certain to be called by the job's main function."""
        self._undefined: list[Any] = []
        self._computed_imports = ComputedImports(self.namespaces.lookups, self.requirements)
        self._library_names = functools.cache(_names_by_id)

    @property
    def reads_arguments(self) -> bool:
        """Whether a call's arguments may decide which globals or modules the job's code needs.

        For example, with `eval(text)` or `import_module(name)`, a string argument may name one.
        """
        found = self.namespaces
        may_release = found.withheld and found.lookups.computes_names
        return bool(found.dynamic or self._computed_imports.templates or may_release)

    def number(self, value: Any) -> int:
        if id(value) not in self.numbers:
            self.numbers[id(value)] = len(self.objects)
            self.objects[len(self.objects)] = value
            self._undefined.append(value)
        return self.numbers[id(value)]

    def has_copy_of(self, value: Any) -> bool:
        """Whether the value is a function or a class that was sent by value."""
        return id(value) in self._filled or (
            type(value) is types.FunctionType and value in self.namespaces.reached
        )

    def bypasses_hooks(self, value: Any) -> bool:
        """Whether a value is sent as its attributes, ignoring its class's pickling methods."""
        cls: type = type(value)
        return self.is_passive and self._has_hooks(cls)

    def text_of(self, function: types.FunctionType) -> str:
        code = self._code.get(id(function.__code__))
        return self.sources[code.step.call[1]] if code else ""

    def module_sources(self) -> list[str]:
        of_functions = {code.step.call[1] for code in self._code.values()}
        return [text for at, text in enumerate(self.sources) if at not in of_functions]

    def entry_variable(self, function: Any) -> Any:
        """Marks `function` as the one that the job calls, and returns an object that pickles as it.

        Since it is certain to run, failing to send it is an error rather than cause for a
        placeholder.
        """
        self._entry = function
        name, module, _ = _own_variable(function)
        return self.namespaces.variable(name, function, module)

    def finish(self, items: list[Any]) -> None:
        """Pickles what the items refer to, and what the code finds only by introspection."""
        while True:
            steps = self._looked_up(items)
            if any("__subclasses__" in code.usage.attributes for code in self._code.values()):
                for cls in [one for one in self.objects.values() if has_type(one, type)]:
                    if self.namespaces.is_own(cls.__module__):
                        for subclass in type.__subclasses__(cls):
                            self.number(subclass)
            steps += [Step("define", self.number(value), value) for value in self._undefined]
            self._undefined = []
            if not steps:
                break
            self.dump(steps)

    def persistent_id(self, value: Any) -> object:
        """Gives special pickles to NaNs, to keep their identity, and to sets, to fix their order.

        This is the only hook that pickle calls for floats and sets.
        """
        if type(value) is dict and self._is_shared:
            refuse_environment(value)
        if self.is_stable and type(value) in (set, frozenset):
            return self._sets.substitute(value)
        return (nan_key(value, {}) or self.number(value)) if is_nan(value) else None

    def reducer_override(self, value: Any) -> Any:
        if type(value) is Step and value.call[0] == "library":
            self.library_steps[value.call[1]] = value
        if type(value) in (Step, Lazy) or value is _lull_step:
            return NotImplemented
        self.visited.add(id(value))
        try:
            return self._reduce(value)
        except Exception as error:
            return self._substitute(value, error).then()

    def _reduce(self, value: Any) -> Any:
        if self.bypasses_hooks(value):
            return self.reduce_captured(value)
        if isinstance(value, types.ModuleType):
            return self.namespaces.module(value).then(*self.namespaces.pass_around(value))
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
        return self._memory.reduce(value, self.reduce_captured(value))

    def reduce_captured(self, value: Any) -> Any:
        """Returns the reduce tuple for data in one of the script's variables, after testing it.

        It raises now if pickling or loading would fail, while a placeholder can still be sent
        instead.
        """
        if self.local_limits:
            self.local_limits.check(value, self.output.tell())
        self.trial.check(value)
        reduced = self.reduce_data(value)
        if reduced is NotImplemented:
            reduced = (reduce_passively if skips_new(value) else default_reduction)(value)
        if isinstance(reduced, tuple):
            create, arguments = reduced[:2]
            # No placeholder can serve as its constructor, its class, or a method's object.
            self.check_definition(create)
            for owner in arguments[:1]:
                if owner is type(value):
                    self.check_definition(owner)
                elif create is getattr and not self._singleton_place(owner):
                    is_code = has_type(owner, DEFINITION_TYPES)
                    (self.check_definition if is_code else self.reduce_captured)(owner)
        return reduced

    def check_definition(self, value: Any) -> None:
        """Raises if the value is a function or class that cannot be sent, as when it has no source.

        Donors would get only a placeholder for it: an object that raises an error when used.
        """
        if id(value) in self._sendable or not has_type(value, (type, types.FunctionType)):
            return
        if self._is_sent_by_value(value) and not reduce_wrapper(value):
            if not isinstance(value, type):
                find_definition(value)
            elif not self._source_of(_own_variable(value).module):
                check_class(value, self.namespaces.is_own)
        self._sendable[id(value)] = value

    def reduce_data(self, value: Any) -> Any:
        """Returns the reduce tuple of a value that is not a function, class or module.

        Returns `NotImplemented` if pickle's default behaviour is sufficient.
        """
        module = str(type(value).__module__)
        refuse_shared_state(value)
        if self.bypasses_hooks(value):
            return reduce_passively(value)
        if is_lull_module(module) and isinstance(value, list):
            # The results of an earlier job are sent as a plain list, without its connection.
            return list, (list(value),)
        is_unstable = module.partition(".")[0] in UNSTABLE_PICKLES or type(value) is memoryview
        if (is_unstable or is_lull_module(module)) and (
            reduced := reduce_mapped_array(value) or reduce_library_value(value)
        ):
            self.requirements.add_value(reduced)
            return Step("value", *reduced).then()
        # The type of Cython's functions claims a module that no package provides.
        if isinstance(value, types.BuiltinFunctionType) or module.startswith("_cython_"):
            module = getattr(value, "__module__", None) or "builtins"
            if import_name(module) != module and is_importable(value):
                return self._reduce_definition(value)
        elif type(value).__name__ == "ufunc":
            public = ("numpy", "scipy.special")
            name = value.__name__
            if found := [m for m in public if getattr(sys.modules.get(m), name, None) is value]:
                self.requirements.add_library(found[0])
                return Step("library_attribute", found[0], name).then()
        # A tuple needs a library only if its class does. The rows of `DataFrame.itertuples()` are
        # sent without pandas.
        if not self.namespaces.is_own(module) and not isinstance(value, tuple):
            self._require(module, value)
        return reduce_wrapper(value) or reduce_compiled(value) or NotImplemented

    def reduce_singleton(self, value: Any) -> tuple[Any, ...] | None:
        """Reduces a library's global object to its name, or returns None for any other value.

        Examples are `scipy.stats.norm` and the generator behind `random.random`.
        """
        if place := self._singleton_place(value):
            self.requirements.add_library(place[0])
            return Step("library_attribute", *place).then()
        return None

    def _singleton_place(self, value: Any) -> tuple[str, str] | None:
        module = str(type(value).__module__)
        if module == "builtins" or is_lull_module(module) or self.namespaces.is_own(module):
            return None
        if module.startswith("mpmath.ctx"):
            # mpmath creates its contexts, such as `mp`, in its top-level package.
            module = "mpmath"
        name = self._library_names(module).get(id(value))
        return None if name is None or module.startswith("pandas") else (module, name)

    def _is_separate(self, value: Any) -> bool:
        is_own = self.namespaces.is_own(str(type(value).__module__))
        return is_own or self._singleton_place(value) is not None

    def _is_sent_by_value(self, definition: Any) -> bool:
        module, meta = definition.__module__, type(definition)
        if is_lull_module(str(module)) and definition not in (*CLIENT_CLASSES, _lull_step):
            raise UnsupportedValue(
                "is a part of Lull that donors lack. Use it outside the function"
            )
        if meta in copyreg.dispatch_table and not self.namespaces.is_own(meta.__module__):
            # A library that makes classes at run time, as DEAP does, registers how to pickle them.
            return False
        # Before Python 3.11, `list[str]` passes for a class.
        is_builtin = module == "builtins" and (
            meta is types.GenericAlias or definition in _SINGLETON_TYPES
        )
        return self.namespaces.is_own(module) or not (is_builtin or is_importable(definition))

    def _require(self, module: str, value: Any) -> None:
        """Records that the job needs the library `module`, because it sends `value` to donors."""
        # A function or class in a variable may never be called, but data needs its library to load.
        is_code = isinstance(value, type) or inspect.isroutine(value)
        is_certain = value is self._entry or not (is_code and self.order.trail)
        self.requirements.add_library(import_name(module), is_certain=is_certain)
        self.namespaces.note_library_code(value)

    def _reduce_definition(self, value: Any) -> Any:
        module = value.__module__
        if self._is_sent_by_value(value):
            reduce = self._reduce_class if isinstance(value, type) else self._reduce_function
            return reduce_wrapper(value) or reduce(value)
        if isinstance(value, type) and type(value) in copyreg.dispatch_table:
            self.number(value)
            return NotImplemented
        if is_lull_module(module):
            return getattr, (Step("client_module", module), value.__name__)
        self._require(module, value)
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
            self._code[id(code)] = _Code(step, usage, global_names(code), tree)
            if usage.computes_import:
                self._computed_imports.add_code(tree)
        return self._code[id(code)]

    def _line(self, line: int) -> int | Step:
        if not self.is_stable:
            return line
        self.first_lines.append(line)
        return Step("first_line", len(self.first_lines) - 1)

    def _alias(self, path: str) -> str:
        """Returns a unique name for a source file that omits its folders.

        Donors can read the job, and should not learn the user's folder names.
        """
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
        limits = code.usage.obstacles(self.namespaces.mirrors_folders)
        self.namespaces.obstacles += (f"{function.__name__}() {one}." for one in limits)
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
        steps += self.namespaces.follow(code.usage, roots, is_entry)
        self.namespaces.reader = None
        if is_entry or id(function) in self._called:
            self._note_call(code, roots)
        return steps

    def _note_call(self, code: _Code, roots: dict[str, Any]) -> None:
        """Records the imports and calls that are certain to happen when a given function runs."""
        libraries = (name for name in leading_imports(code.tree) if self._is_library(name))
        self.requirements.imported.update(libraries)
        if not code.usage.has_branches:
            self._called.update(id(roots[name]) for name in code.usage.called & roots.keys())

    def _is_library(self, name: str) -> bool:
        return name.partition(".")[0] in self.requirements.libraries

    def _looked_up(self, items: list[Any]) -> list[Any]:
        """Returns instructions that send what the code may find by a name that it computes."""
        found, lookups, steps = self.namespaces, self.namespaces.lookups, list[Any]()
        for reader, name in [key for key in found.passed if key[1] in sys.modules]:
            # The script may have added variables.
            found.reader = reader
            steps += found.pass_around(sys.modules[name])
        found.reader = None
        if self.reads_arguments:
            lookups.scan(items)
        sources = functools.partial(script_sources, self.file_aliases, found.is_own)
        written = functools.cache(lambda: words_in(" ".join(written_strings(sources()))))
        methods = self._method_names & found.withheld.keys()
        called = {name for name in methods if lookups.may_call(name, written)}
        steps += found.release(called | (methods & lookups.names))
        if not self.reads_arguments:
            return steps
        steps += found.release([*filter(lookups.may_build, found.withheld.keys() - methods)])
        # Code that goes through `globals()` usually picks names by their start.
        picks = "startswith" in lookups.words or lookups.evaluates
        starts = tuple(one for one in lookups.names if picks and re.fullmatch(r"\w*[^_]_", one))
        for scope in found.dynamic.values():
            for name in [name for name in scope if not found.is_bound(scope, name)]:
                if lookups.may_build(name) or name.startswith(starts):
                    steps += found.bind(scope, [name])
                elif found.is_for_donors:
                    steps += found.mark_unsent(scope, name)
        for path, file in self._computed_imports.new_files(sources, found.own_modules):
            steps += found.offer(path, file)
        return steps

    def _reduce_class(self, cls: type) -> tuple[Any, ...]:
        check_class(cls, self.namespaces.is_own)
        skeleton = class_skeleton(cls, self.number(cls))
        self.order.enter(_own_variable(cls))
        state = Lazy(lambda: self._class_state(cls))
        return self.order.define(skeleton, state, Lazy(self.order.leave))

    def _class_state(self, cls: type) -> list[Any]:
        if id(cls) in self._filled:
            return []
        self._filled.add(id(cls))
        data = class_attributes(cls)
        if self.is_stable:
            data.pop("__firstlineno__", None)
        methods = {k: data.pop(k) for k, v in list(data.items()) if has_type(v, METHOD_TYPES)}
        # Placeholders keep the order of vars(cls), whichever attribute loads first.
        first = {**dict.fromkeys(name for name in data if name[:1] != "_"), **methods}
        for name in private_members(cls, self.namespaces.is_own) if self._is_shared else ():
            if name in {**data, **methods} and (placeholder := self._withhold(cls, name)):
                first[name], _ = placeholder, data.pop(name, None)
        data["__annotations__"] = annotations_of(cls, self.namespaces.is_own)
        steps: list[Any] = [dataclass_step(cls, self.namespaces.is_own), enum_text_step(cls)]
        steps.append(Step("set_attributes", cls, first))
        for member in cls.__members__.values() if issubclass(cls, enum.Enum) else ():
            steps += self._assign(member, member_attributes(member))
        steps += self._assign(cls, data)
        # Pickle finds an object's class in its module, even if no code names it there. A stable
        # job goes without this, since its digest identifies the saved results of earlier releases.
        if self._is_shared and not self.is_stable and (home := _own_variable(cls).module):
            steps += self.namespaces.bind(vars(sys.modules[home]), [cls.__name__])
        for step in registration_steps(cls):
            steps.append(self.order.defer(None, step))
        return steps

    def _withhold(self, cls: type, name: str) -> Step | None:
        """Returns a placeholder for a class's member, unless it is a number or code names it."""

        def send() -> list[Any]:
            self.unsent_attributes.discard((id(cls), name))
            steps = self._assign(cls, {name: vars(cls)[name]} if name in vars(cls) else {})
            enter = Lazy(lambda: self.order.enter(_own_variable(cls)))
            return [enter, *steps, Lazy(self.order.leave)]

        kind, spelling = type(vars(cls)[name]), re.sub(r"^_[^_]\w*?(?=__\w)", "", name)
        if kind in (type(None), bool, int, float) or not self.namespaces.withholds(spelling, send):
            return None
        self.unsent_attributes.add((id(cls), name))
        if kind not in (str, bytes, dict, list, tuple):
            self._method_names.add(spelling)
        step = Step(
            "placeholder", unnamed_message(cls.__name__, spelling), hasattr(kind, "__get__")
        )
        # Merely reading or assigning a property would run its code.
        return Step("unsent_property", step) if hasattr(kind, "__set__") else step

    def _assign(self, target: Any, attributes: dict[str, Any]) -> list[Any]:
        return [
            self.order.defer(
                value, Step("set_attributes", target, {k: self._named(k, None, value)})
            )
            for k, value in attributes.items()
        ]

    def _substitute(self, value: Any, error: Exception) -> Step:
        """Returns an instruction for donors to create a replacement for an unpicklable value.

        They recreate the value by running its module if that is shared, or else get a placeholder.
        """
        trail = self.order.trail
        is_certain_to_be_used = not trail or value is self._entry
        if not trail or (issubclass(type(value), type) and _own_variable(value).module):
            trail = [*trail, _own_variable(value)]
        holder = next((one for one in reversed(trail) if one.module), trail[-1])
        path = self._path_to(value, holder.value)
        name = trail[-1].name + "".join(self._path_to(value, trail[-1].value) or ())
        step, imports = placeholder_step(name, value, error, self.is_passive), []
        is_recreatable = not (
            path is None or isinstance(error, LullError) or needs_processes(value)
        )
        if is_recreatable and (source := self._source_of(holder.module)):
            module = sys.modules[holder.module or ""]
            if source not in self.sources:
                self.sources.append(source)
            usage = Usage(parse_if_valid(source), module.__package__)
            imports = self.namespaces.follow(usage, {})
            place = self.namespaces.module(module), self.sources.index(source), holder.name
            step = Step("recreate", place, path, type(value).__name__, *step.call[1:])
            warn(
                f"{holder.module}.{holder.name}{''.join(path or ())} cannot be sent, so donors run "
                f"the source of {holder.module} to create it. They miss later changes to it."
            )
            if isinstance(value, type):
                self.number(value)
        elif is_certain_to_be_used:
            # A placeholder would only postpone the failure.
            raise error
        elif type(value) in LOCKS and self._is_rerunnable(holder.module):
            step = Step("lock", LOCKS[type(value)])
        elif is_recreatable and self._is_rerunnable(holder.module):
            file = os.path.basename(vars(sys.modules[holder.module or ""]).get("__file__") or "")
            advice = f" Or add {file} to shared=, and donors run it to create the value."
            step = Step("placeholder", step.call[1] + advice, step.call[2])
        self.substitutes[id(value)] = step
        return Step("second", imports, step, None)

    def _path_to(self, value: Any, root: Any) -> tuple[str, ...] | None:
        if value is root:
            return ()
        if id(root) not in self._paths:
            self._paths[id(root)] = {id(part): path for path, part in walk_parts(root)}
        return self._paths[id(root)].get(id(value))

    def _source_of(self, module: str | None) -> str | None:
        """Returns the source of one of the user's modules if donors may run it, or else None."""
        with contextlib.suppress(OSError, TypeError):
            if self._is_rerunnable(module):
                file = inspect.getfile(found := sys.modules[module or ""])
                if not self._is_shared or self._is_shared(file):
                    return inspect.getsource(found)
        return None

    def _is_rerunnable(self, module: str | None) -> bool:
        # Running a module again would miss what a worker has done to it since.
        is_allowed = not (self.is_passive or module in SCRIPT_MODULES)
        return is_allowed and module in sys.modules and self.namespaces.is_own(module)

    def _named(self, name: str, module: str | None, value: Any) -> Any:
        """Wraps a variable's value so that an error in pickling it can name the variable."""
        if value is None:
            return None
        self.namespaces.lookups.unscanned += [] if type(value) is Step else [value]
        enter = Lazy(lambda: self.order.enter(Variable(name, module, value)))
        return Step("second", enter, value, Lazy(self.order.leave))


def _own_variable(definition: Any) -> Variable:
    name = getattr(definition, "__name__", type(definition).__name__)
    module = getattr(definition, "__module__", None)
    is_global = getattr(sys.modules.get(module or ""), name, None) is definition
    return Variable(name, module if is_global else None, definition)


def _names_by_id(module: str) -> dict[int, str]:
    return {id(value): name for name, value in vars(sys.modules[module]).items()}


def is_importable(value: Any) -> bool:
    found: Any = sys.modules.get(value.__module__)
    for name in value.__qualname__.split("."):
        found = getattr(found, name, None)
    return found is value


def _public_module(value: Any) -> str:
    """Returns the name of the outermost package or module that exposes a function or class.

    The shortest import path is the safest, since private modules move between versions.
    """
    module = import_name(value.__module__)
    parts = module.split(".")
    for length in range(1, len(parts)):
        name = ".".join(parts[:length])
        if name in sys.modules and vars(sys.modules[name]).get(value.__name__) is value:
            return name
    return module
