"""Runs a callback once a library is imported, so that `import lull` need not import it."""

from __future__ import annotations

import importlib.machinery
import importlib.util
import sys
import types
from typing import Any, Callable

_ImportHook = Callable[[types.ModuleType], None]


def when_imported(name: str, hook: _ImportHook) -> None:
    if (module := sys.modules.get(name)) is not None:
        hook(module)
    else:
        sys.meta_path.insert(0, _HookFinder(name, hook))


class _HookFinder:
    def __init__(self, name: str, hook: _ImportHook) -> None:
        self._name, self._hook = name, hook
        self._is_searching = False

    def find_spec(self, name: str, *_: Any, **__: Any) -> importlib.machinery.ModuleSpec | None:
        if name != self._name or self._is_searching:
            return None
        self._is_searching = True
        try:
            spec: Any = importlib.util.find_spec(name)
        finally:
            self._is_searching = False
        if spec is not None and spec.loader is not None:
            spec.loader = _HookLoader(spec.loader, self._hook)
        return spec  # type: ignore[no-any-return]


class _HookLoader:
    def __init__(self, loader: Any, hook: _ImportHook) -> None:
        self._loader, self._hook = loader, hook

    def __getattr__(self, name: str) -> Any:
        return getattr(self._loader, name)

    def exec_module(self, module: Any) -> None:
        module.__loader__ = module.__spec__.loader = self._loader
        self._loader.exec_module(module)
        self._hook(module)
