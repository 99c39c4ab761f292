"""Updates a job's variables on a donor to the values that they had when a call was made."""

from __future__ import annotations

import types
from typing import Any, Callable

from lull._base.modules import is_own_module
from lull._protocol.slots import UNSET, Slot, read_place, write_place
from lull._shipping.loader import Loader

# Larger and deeper containers count as one value.
_ENTRIES_MAX = 10_000
_ENTRY_DEPTH_MAX = 6

_EntryPath = tuple[object, ...]


class ChangedVariables:
    """Updates the job's variables on a donor with the new values that each call carries.

    Values that the pool's initializer has set are preserved.
    """

    def __init__(self, loader: Loader) -> None:
        self._loader = loader
        self._changes: list[bytes] = []
        self._replaced: list[tuple[object, str, object]] = []
        self._caches: list[Any] = []
        self._initialized: dict[_EntryPath, object] = {}

    def initialize(self, initializer: Callable[[], object]) -> None:
        """Runs a pool's initializer on a donor, and records its values so that `apply` keeps them.

        For example, if it sets `config["db"]`, and a later call carries the script's newer
        `config`, `apply` puts the initializer's "db" into the new dictionary.
        """
        before = self._entries()
        initializer()
        for path, (value, size) in self._entries().items():
            former, former_size = before.get(path, (UNSET, 0))
            is_inside = any(path[:end] in self._initialized for end in range(2, len(path)))
            if not is_inside and (value is not former or size != former_size):
                self._initialized[path] = value

    def is_applied(self, changes: list[bytes]) -> bool:
        """Whether the donor has already applied exactly these pickles of changed variables."""
        return changes == self._changes

    def apply(self, changes: list[bytes]) -> bool:
        """Sets the changed variables that a call carries, after undoing the previous call's.

        `changes` are pickles. Returns False, and does nothing, if the same ones are already
        applied.
        """
        if self.is_applied(changes):
            return False
        self._changes = []
        while self._replaced:
            write_place(*self._replaced.pop())
        loaded = [self._loader.unpickle(data) for data in changes]
        former, self._caches = self._caches, [cache for *_, caches in loaded for cache in caches]
        for cache in former + self._caches:
            cache.cache_clear()
        for slot, value in [pair for *values, slots, _ in loaded for pair in zip(slots, values)]:
            owner, name = Slot(*slot).place()
            if (id(owner), name) not in self._initialized:
                self._replaced.append((owner, name, read_place(owner, name)))
                write_place(owner, name, value)
                self._restore_initialized((id(owner), name), value)
        self._changes = changes
        return True

    def _restore_initialized(self, place: _EntryPath, value: object) -> None:
        for path, entry in self._initialized.items():
            if path[:2] == place:
                parent = value
                for key in path[2:-1]:
                    parent = _entries_of(parent).get(key)
                _entries_of(parent)[path[-1]] = entry

    def _entries(self) -> dict[_EntryPath, tuple[object, int]]:
        """Takes a snapshot of the job's variables, to find what a pool's initializer changes.

        Nested values have entries of their own, keyed by a path such as (module's id, "config",
        "db").
        """
        scopes = {id(variables): variables for variables in self._loader.namespaces()}
        for holder in self._loader.objects.values():
            if issubclass(type(holder), (type, types.FunctionType)):
                scopes[id(holder)] = dict(vars(holder))
            if type(holder) is types.FunctionType:
                for cell in holder.__closure__ or ():
                    scopes[id(cell)] = {"cell_contents": read_place(cell, "cell_contents")}
        pending: list[tuple[_EntryPath, Any]] = [
            ((key, name), value) for key, scope in scopes.items() for name, value in scope.items()
        ]
        entries, entries_max = {}, len(pending) + _ENTRIES_MAX
        for path, value in pending:
            inner = _entries_of(value)
            is_leaf = len(path) > _ENTRY_DEPTH_MAX or len(pending) + len(inner) > entries_max
            pending += () if is_leaf else [((*path, key), part) for key, part in inner.items()]
            # The size reveals growth in a container whose entries are not listed, such as a list.
            size = len(value) if type(value) in (list, set) else is_leaf * len(inner)
            entries[path] = value, size
        return entries


def _entries_of(value: Any) -> Any:
    """Returns the dictionary that holds a value's entries or attributes, or an empty one."""
    kind = type(value)
    is_record = kind is types.SimpleNamespace or is_own_module(str(kind.__module__))
    if issubclass(kind, dict):
        return value
    return vars(value) if is_record and kind.__dictoffset__ and not issubclass(kind, type) else {}
