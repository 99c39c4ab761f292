"""Loads code that was sent by value to a local worker, in the format that donors also get."""

from __future__ import annotations

import contextlib
import importlib
import sys
import types
import warnings
from typing import Any

from lull._base.errors import LullError
from lull._local.messages import CodeUpdate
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
    """Loads the user's functions and variables in a local worker that got them by value.

    It also imports the user's real modules, as a standard pool's worker would, because their
    top-level code may configure libraries.
    """

    has_source_files = True

    def __init__(self) -> None:
        super().__init__()
        self._originals: dict[str, types.ModuleType | None] = {}

    def update(self, code: CodeUpdate) -> None:
        # The warning filters of an earlier bundle must not outlive it.
        if code.is_new:
            vars(warnings)["filters"][:] = [one for one in warnings.filters if one[0] != "error"]
        self._paths, self._importable = code.paths, code.importable
        sys.modules.update(self.modules)
        self.extend(code.sources, code.pickles, code.first_lines)
        if code.warning_filters:
            import_filters(code.warning_filters)
        if code.logging:
            importlib.import_module("logging.config").dictConfig(code.logging)

    def unload(self) -> None:
        for name, original in self._originals.items():
            sys.modules.pop(name, None)
            if original is not None:
                sys.modules[name] = original

    def module(self, name: str, is_package: bool) -> types.ModuleType:
        if name in self.modules:
            return self.modules[name]
        self.unload()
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

    def code(self, source: int, *details: Any) -> types.CodeType:
        return super().code(source, self._paths.get(details[0], details[0]), *details[1:])

    def placeholder(self, message: str, is_callable: bool) -> Any:
        return _Unsent(message)


class _Fallback:
    """The `__getattr__` of a module sent by value, which looks missing names up in the real module.

    It is a class because Lull would look inside a `functools.partial` when it searches for the
    variables that code uses, and would find the whole real module.
    """

    def __init__(self, original: types.ModuleType) -> None:
        self._original = original

    def __call__(self, name: str) -> Any:
        return getattr(self._original, name)
