"""Gives each item of `lull.map` its own copy of `args=`, so that no item sees another's changes."""

from __future__ import annotations

import io
import pickle
import types
from collections.abc import Iterable
from typing import Any, Callable

from lull._values.numbered_pickles import _numbered_object, load_numbered

_IMMUTABLE_ARGS = (type(None), bool, int, float, str, bytes)
_CODE_TYPES = (type, types.FunctionType, types.ModuleType)
# Random generators are found by identity to be reseeded. Pyodide's objects cannot be pickled.
_SHARED_FROM = ("random.", "numpy.random.", "pyodide.", "_pyodide.")


class _ArgsPickler(pickle.Pickler):
    """Pickles a job's `args=` value to copy it, but keeps functions and the like by reference."""

    def __init__(self, file: io.BytesIO, is_kept: Callable[[object], bool]) -> None:
        super().__init__(file, pickle.HIGHEST_PROTOCOL)
        self._is_kept = is_kept
        self.shared: list[object] = []

    # Unlike `persistent_id`, this method is not called for every number, list and the like.
    def reducer_override(self, value: object) -> Any:
        classes = type(value).__mro__
        is_shared = (
            self._is_kept(value)
            or issubclass(classes[0], _CODE_TYPES)
            or any(f"{one.__module__}.".startswith(_SHARED_FROM) for one in classes)
        )
        if not is_shared or value is _numbered_object:
            return NotImplemented
        self.shared.append(value)
        return _numbered_object, (len(self.shared) - 1,)


class JobArgs:
    """Makes a deep copy of a job's `args=` value for each item.

    The objects in `loaded`, which came with the job's code, are shared rather than copied. So are
    instances of the classes in `kept`.
    """

    def __init__(
        self, args: object, loaded: Iterable[object] = (), kept: tuple[type, ...] = ()
    ) -> None:
        self._args, self._kept = args, kept
        self._loaded = {id(one) for one in loaded}
        self._pickle: bytes | None = None
        self._shared: list[object] = []

    def _is_kept(self, value: object) -> bool:
        return id(value) in self._loaded or issubclass(type(value), self._kept)

    def copy(self) -> Any:
        if type(self._args) in _IMMUTABLE_ARGS:
            return self._args
        if self._pickle is None:
            pickler = _ArgsPickler(file := io.BytesIO(), self._is_kept)
            pickler.dump(self._args)
            self._pickle, self._shared = file.getvalue(), pickler.shared
        return load_numbered(self._pickle, self._shared)
