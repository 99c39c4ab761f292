"""Loads code that was sent by value to a local worker, in the format that donors also get."""

from __future__ import annotations

import contextlib
import importlib
import sys
import types
import warnings
from collections.abc import Mapping, Sequence
from typing import Any

from lull._base.errors import LullError
from lull._local.messages import CodeUpdate
from lull._local.origin import WorkerOrigin
from lull._protocol.slots import UNSET
from lull._protocol.warning_filters import import_filters
from lull._shipping.loader import Loader


class _Unsent:
    """A placeholder for a value that could not be sent to the worker, which raises when used."""

    def __init__(self, message: str) -> None:
        self._message = message

    def _refuse(self, *_: Any, **__: Any) -> Any:
        raise LullError(self._message)

    __bool__ = __call__ = __enter__ = __exit__ = __getitem__ = __iter__ = __next__ = _refuse
    __str__ = _refuse

    def __getattr__(self, name: str) -> Any:
        raise AttributeError(name) if name.startswith("_") else LullError(self._message)


class NativeLoader(Loader):
    """Loads the user's functions and variables in a local worker that got them by value."""

    has_source_files = True

    def update(self, code: CodeUpdate) -> None:
        self._paths, self._importable = code.paths, code.importable
        self.extend(code.sources, code.pickles, code.first_lines)

    def unload(self) -> None:
        """Restores the worker's own modules in `sys.modules`, if this loader has replaced any."""

    def code(self, source: int, *details: Any) -> types.CodeType:
        return super().code(source, self._paths.get(details[0], details[0]), *details[1:])

    def placeholder(self, message: str, is_callable: bool) -> Any:
        return _Unsent(message)

    def warning_filters(self, filters: Sequence[tuple[Any, ...]]) -> None:
        vars(warnings)["filters"][:] = [one for one in warnings.filters if one[0] != "error"]
        if filters:
            import_filters(filters)

    def logging(self, config: Mapping[str, Any]) -> None:
        importlib.import_module("logging.config").dictConfig(config)


class PatchLoader(NativeLoader):
    """Loads what a spawned worker lacks into the modules that it has imported."""

    def __init__(self, origin: WorkerOrigin) -> None:
        super().__init__()
        self._origin = origin
        self._given: dict[int, dict[str, Any]] = {}
        """The values that the import or this loader has given to each namespace's variables."""
        self._add_modules()

    def import_modules(self, names: list[str], folders: list[str]) -> None:
        self._origin.import_modules(names, folders)
        self._add_modules()

    def _add_modules(self) -> None:
        self.modules.update(self._origin.modules)
        for variables in self.namespaces():
            self._given.setdefault(id(variables), dict(variables))

    def namespaces(self) -> list[dict[str, Any]]:
        return [*super().namespaces(), self._origin.script_globals]

    def persistent_object(self, key: Any) -> Any:
        return self._origin.find(*key) if type(key) is tuple else super().persistent_object(key)

    def namespace(self, module: Any, name: str | None, package: str | None) -> dict[str, Any]:
        if module is sys.modules["__main__"]:
            return self._origin.script_globals
        return super().namespace(module, name, package)

    def set_global(self, variables: dict[str, Any], name: str, value: Any) -> None:
        if (given := self._given.get(id(variables))) is None:
            given = self._given[id(variables)] = dict(variables)
        # As in a process pool, what the initializer or an earlier call has assigned stays.
        if variables.get(name, UNSET) is not given.get(name, UNSET):
            return
        variables[name] = given[name] = value
        if variables is self._origin.script_globals:
            vars(sys.modules["__main__"])[name] = value

    def spare(
        self, variables: dict[str, Any], name: str, value: Any, label: str, digest: bytes
    ) -> None:
        """Assigns a global if this worker's import gave another value than the first worker's."""
        if self._origin.differs(label, digest):
            self.set_global(variables, name, value)

    def defaults(self, cls: Any, positional: Any, keywords: Any) -> None:
        cls.__init__.__defaults__, cls.__init__.__kwdefaults__ = positional, keywords

    def clear_cache(self, function: Any) -> None:
        function.cache_clear()


class CopyLoader(NativeLoader):
    """Loads a copy of the user's modules, which replaces the real ones while it is in use."""

    def __init__(self) -> None:
        super().__init__()
        self._originals: dict[str, types.ModuleType | None] = {}

    def update(self, code: CodeUpdate) -> None:
        # The warning filters of an earlier bundle must not outlive it.
        if code.is_new:
            self.warning_filters(())
        sys.modules.update(self.modules)
        super().update(code)
        if code.warning_filters:
            import_filters(code.warning_filters)
        if code.logging:
            self.logging(code.logging)

    def unload(self) -> None:
        for name, original in self._originals.items():
            sys.modules.pop(name, None)
            if original is not None:
                sys.modules[name] = original

    def module(self, name: str, is_package: bool) -> types.ModuleType:
        if name in self.modules:
            return self.modules[name]
        self.unload()
        # As in a standard pool, the real module is imported too, since it may configure libraries.
        if name in self._importable:
            # The bundle is meant to work even if this import fails.
            with contextlib.suppress(Exception, SystemExit):
                importlib.import_module(name)
        self._originals[name] = original = sys.modules.get(name)
        sys.modules.update(self.modules)
        module = super().module(name, is_package)
        if original is not None:
            places = vars(original).keys() & {"__file__", "__path__", "__spec__", "__loader__"}
            vars(module).update({key: vars(original)[key] for key in places})
            vars(module)["__getattr__"] = _Fallback(original)
        return module


class _Fallback:
    """The `__getattr__` of a module sent by value, which looks missing names up in the real module.

    It is a class because Lull would look inside a `functools.partial` when it searches for the
    variables that code uses, and would find the whole real module.
    """

    def __init__(self, original: types.ModuleType) -> None:
        self._original = original

    def __call__(self, name: str) -> Any:
        return getattr(self._original, name)
