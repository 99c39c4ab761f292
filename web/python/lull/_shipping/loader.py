"""Rebuilds a job's functions, classes and variables from the pickle that the client made.

The pickle calls the public methods of `Loader` by name. Stored jobs have such pickles too, so
these methods' names and arguments must not change.
"""

from __future__ import annotations

import builtins
import contextlib
import decimal
import functools
import importlib
import importlib.machinery
import io
import linecache
import os
import pickle
import pkgutil
import sys
import types
from collections.abc import Sequence
from typing import Any

from lull._base.errors import ItemError, LullError, LullWarning, warn
from lull._base.file import File
from lull._shipping.class_loader import ClassLoader
from lull._shipping.definition import Definition, compile_definition
from lull._shipping.narrowed_state import set_compiled_state, set_kd_tree_state
from lull._shipping.parts import parts_of
from lull._shipping.view_loader import ViewLoader
from lull._values.instances import set_attribute
from lull._values.nans import nan_for
from lull._values.registry import build

CLIENT_CLASSES = (File, ItemError, LullError, LullWarning)


class _Unpickler(pickle.Unpickler):
    def __init__(self, stream: io.BytesIO, loader: Loader) -> None:
        super().__init__(stream)
        self._loader = loader

    def persistent_load(self, key: Any) -> Any:
        return self._loader.persistent_object(key)

    def find_class(self, module: str, name: str) -> Any:
        if name == "_lull_step":
            return lambda step, *arguments: getattr(self._loader, step)(*arguments)
        return self._loader.library_attribute(module, name)


class Loader(ClassLoader, ViewLoader):
    has_source_files = False

    def __init__(self) -> None:
        super().__init__()
        self.sources: list[str] = []
        self.first_lines: Sequence[int] = ()
        self.entry_point: Any = None
        self.entry_function: object = None
        self.default_seeds: dict[str, int] = {}
        self.salt: int | None = 0
        self.modules: dict[str, types.ModuleType] = {}
        self._reimports: dict[str, dict[str, Any]] = {}
        self._job_stream: tuple[io.BytesIO, _Unpickler] | None = None
        self._keeps_globals = False
        self._withheld: dict[int, object] = {}

    def extend(self, sources: Sequence[str], data: bytes, first_lines: Sequence[int]) -> None:
        """Loads further functions and variables that a pool has sent since its job began."""
        self.sources += sources
        self.first_lines = [*self.first_lines, *first_lines]
        self._keeps_globals = self._job_stream is not None
        if self._job_stream is None:
            stream = io.BytesIO()
            self._job_stream = stream, _Unpickler(stream, self)
        stream, unpickler = self._job_stream
        # Unlike `write`, this does not copy the data.
        io.BytesIO.__init__(stream, data)
        while stream.tell() < len(data):
            unpickler.load()
        io.BytesIO.__init__(stream)

    def unpickle(self, data: bytes) -> Any:
        """Loads consecutive pickles that share one memo, and returns the last value."""
        stream = io.BytesIO(data)
        unpickler = _Unpickler(stream, self)
        while True:
            value = unpickler.load()
            if stream.tell() == len(data):
                return value

    def namespaces(self) -> list[dict[str, Any]]:
        """Returns the globals of the user's modules."""
        return [vars(module) for module in self.modules.values()]

    def persistent_object(self, key: Any) -> Any:
        """Returns the object that a pickle's persistent id stands for."""
        if isinstance(key, (set, frozenset)):
            return key
        if isinstance(key, int):
            self.objects.setdefault(key, float("nan"))
        return nan_for(key, self.objects)

    # The job

    def entry(self, function: Any, takes_task: bool) -> None:
        def run(item: Any, task: Any) -> Any:
            return function(item, task) if takes_task else function(item)

        self.entry_point, self.entry_function = run, function

    def interpreter(self, context: decimal.Context, recursion_limit: int, digits: int) -> None:
        decimal.setcontext(context)
        sys.setrecursionlimit(max(recursion_limit, sys.getrecursionlimit()))
        # A local process may run a Python that predates the limit on an integer's digits.
        getattr(sys, "set_int_max_str_digits", int)(digits)

    def randomness(self, default_seeds: dict[str, int], salt: int | None) -> None:
        self.default_seeds, self.salt = default_seeds, salt

    # Values

    def lookup(self, number: int) -> Any:
        return self.objects[number]

    def value(self, tag: str, *parts: Any) -> Any:
        return build(tag, *parts)

    def second(self, _before: Any, value: Any, _after: Any) -> Any:
        return value

    def blank_instance(self, cls: type) -> Any:
        return object.__new__(cls)

    def set_slot(self, instance: Any, name: str, value: Any) -> None:
        set_attribute(instance, name, value)

    def compiled_state(self, instance: Any, state: Any) -> None:
        set_compiled_state(instance, state)

    def kd_tree_state(self, tree: Any, columns: dict[str, Any], state: tuple[Any, ...]) -> None:
        set_kd_tree_state(tree, columns, state)

    def set_attributes(self, target: Any, attributes: dict[str, Any]) -> None:
        setter = type.__setattr__ if isinstance(target, type) else object.__setattr__
        for name, value in attributes.items():
            setter(target, name, value)

    # Modules

    def library(self, name: str) -> types.ModuleType:
        return importlib.import_module(name)

    def library_attribute(self, module: str, name: str) -> Any:
        return functools.reduce(getattr, name.split("."), self.library(module))

    def library_setting(self, target: str, value: Any) -> None:
        owner, _, name = target.rpartition(".")
        try:
            setattr(pkgutil.resolve_name(owner), name, value)
        except Exception as error:
            # The library may be optional, or have another version.
            warn(f"{target} cannot be set on donors: {error!r}")

    def library_alias(self, target: str, source: str) -> None:
        with contextlib.suppress(ImportError):
            self.library_setting(target, pkgutil.resolve_name(source))

    def library_options(self, setter: str, arguments: list[Any], keywords: dict[str, Any]) -> None:
        if arguments or keywords:
            pkgutil.resolve_name(setter)(*arguments, **keywords)

    def plot_style(self, settings: dict[str, Any]) -> None:
        for name, value in settings.items():
            try:
                self.library("matplotlib").rcParams[name] = value
            except Exception as error:
                # The library may be optional, or have another version.
                warn(f"Matplotlib's {name} cannot be set on donors: {error!r}")

    def csv_field_limit(self, limit: int) -> None:
        self.library("csv").field_size_limit(min(limit, sys.maxsize))

    def csv_dialect(self, name: str, options: dict[str, Any]) -> None:
        self.library("csv").register_dialect(name, **options)

    def client_module(self, name: str) -> types.ModuleType:
        """Returns a stand-in for a `lull` module, with only the classes that a job can use."""
        module = sys.modules.setdefault(name, types.ModuleType(name))
        for cls in CLIENT_CLASSES:
            setattr(module, cls.__name__, cls)
        return module

    def module(self, name: str, is_package: bool) -> types.ModuleType:
        if name not in self.modules:
            module = self.modules[name] = sys.modules[name] = types.ModuleType(name)
            parent, _, child = name.rpartition(".")
            path = os.path.abspath(name.replace(".", "/"))
            module.__spec__ = importlib.machinery.ModuleSpec(name, None, is_package=is_package)
            module.__package__ = module.__spec__.parent
            module.__file__ = f"{path}/__init__.py" if is_package else f"{path}.py"
            if is_package:
                module.__path__ = [path]
            if parent:
                vars(self.module(parent, True)).setdefault(child, module)
        return self.modules[name]

    def namespace(self, module: Any, name: str | None, package: str | None) -> dict[str, Any]:
        variables = {} if module is None else vars(module)
        variables.update(__builtins__=builtins, __name__=name)
        if package and package != variables.get("__package__"):
            variables.update(__package__=package, __spec__=None)
        return variables

    def set_global(self, variables: dict[str, Any], name: str, value: Any) -> None:
        # As in a process pool, what the initializer or an earlier call has assigned stays.
        if self._keeps_globals and name in variables and not name.startswith("__"):
            is_submodule = any(variables[name] is module for module in self.modules.values())
            if not is_submodule and id(variables[name]) not in self._withheld:
                return
        variables[name] = value

    def withhold_global(self, variables: dict[str, Any], name: str, message: str) -> None:
        placeholder = self.placeholder(message, False)
        self._withheld[id(placeholder)] = placeholder
        variables.setdefault(name, placeholder)

    def reimport(self, _imports: Any, module: Any, source: int, name: str) -> Any:
        if module.__name__ not in self._reimports:
            variables = {key: vars(module)[key] for key in ("__name__", "__package__", "__file__")}
            _show_in_tracebacks(self.sources[source], module.__file__, 1)
            exec(compile(self.sources[source], module.__file__, "exec", 0, True), variables)
            self._reimports[module.__name__] = variables
        return self._reimports[module.__name__][name]

    # What cannot be sent

    def lock(self, kind: str) -> Any:
        return self.library_attribute("threading", kind)()

    def placeholder(self, message: str, is_callable: bool) -> Any:
        """Returns a stand-in for a value that could not be sent, such as an open socket."""
        # On donors, a subclass's stand-in detects any use. A simple one is enough here, because
        # this class only repeats calls that have succeeded on a donor.
        return (lambda *_: sys.exit(message)) if is_callable else object()

    def unsent_property(self, placeholder: Any) -> property:
        return property(placeholder, placeholder, placeholder, "")

    def recreate(
        self, variable: tuple[Any, int, str], path: Any, kind: str, message: str, is_callable: bool
    ) -> Any:
        """Recreates a global, or a part of one, that could not be sent, by running its module.

        Returns a placeholder if the module does not create such a value, as when the script
        assigned it later.
        """
        try:
            value = self.reimport(None, *variable)
            for accessor in path:
                value = dict(parts_of(value))[accessor]
            if type(value).__name__ == kind:
                return value
        except BaseException as error:
            message += f" Running its module did not create it: {error!r}"
        return self.placeholder(message, is_callable)

    # Functions

    def code(self, source: int, *details: Any) -> types.CodeType:
        definition = Definition(self.sources[source], *details)
        # A process on the submitter's machine has the whole file, and may need to bundle it again.
        if not (self.has_source_files and linecache.getlines(definition.file)):
            _show_in_tracebacks(definition.text, definition.file, definition.line)
        return compile_definition(definition)

    def first_line(self, number: int) -> int:
        return self.first_lines[number]

    def cell(self) -> types.CellType:
        return types.CellType()

    def function(
        self,
        code: types.CodeType,
        variables: dict[str, Any],
        cells: dict[str, types.CellType],
        names: dict[str, Any],
    ) -> types.FunctionType:
        closure = tuple(cells[name] for name in code.co_freevars)
        function = types.FunctionType(code, variables, closure=closure)
        self.set_attributes(function, names)
        return function

    def cached_function(self, function: Any, parameters: dict[str, Any]) -> Any:
        return functools.lru_cache(**parameters)(function)

    def single_dispatch(self, function: Any) -> Any:
        return functools.singledispatch(function)

    def dispatch_case(self, dispatcher: Any, cls: type, function: Any) -> None:
        dispatcher.register(cls, function)


def _show_in_tracebacks(text: str, file: str, first_line: int) -> None:
    entry: Any = linecache.cache.setdefault(file, (0, None, [], file))
    lines, added = entry[2], [f"{line}\n" for line in text.split("\n")]
    lines += ["\n"] * (first_line - 1 - len(lines))
    lines[first_line - 1 : first_line - 1 + len(added)] = added
