"""Finds out which of the script's variables a spawned worker has from importing the script.

Such a worker's *origin* is its variables and settings before any initializer or call has run. The
worker and the script each read their own, and only digests travel between them.
"""

from __future__ import annotations

import contextlib
import gc
import importlib
import sys
import types
from collections.abc import Container, Iterable, Iterator, Sequence, Set
from typing import Any, Callable

from lull._base.errors import LullError
from lull._shipping.classes import class_attributes
from lull._shipping.unsendable import CONTAINER_MODULES
from lull._traces.buffers import plain_digest, short_digest
from lull._traces.contents import Contents
from lull._traces.ownership import (
    class_attribute,
    is_own_class,
    is_own_module_object,
    loaded_namespace,
)
from lull._traces.settings import current_settings
from lull._traces.state import StateReader
from lull._traces.variables import ALL_NAMES, StateVariable, module_variable
from lull._traces.walk import Reading, ValueWalk, may_be_mutable

OriginDigests = Set[tuple[str, bytes]]
"""The name and the digest of each variable and setting that a worker has started with."""
Address = tuple[str, bytes, int, int]
"""Identifies an object in any process, by a variable that holds it.

It has the variable's name and digest, the object's position among its parts, and their number.
"""

DATACLASS_FIELDS = "__dataclass_fields__"
_ASSIGNABLE_NAMES = (ALL_NAMES, DATACLASS_FIELDS)


class WorkerOrigin:
    """Records a spawned worker's origin, in that worker, so that pickles can refer to its objects.

    An address stays valid even after the initializer or a call has changed the variable.
    """

    def __init__(self) -> None:
        self._parts: dict[str, dict[bytes, list[object]]] = {}
        self.modules: dict[str, types.ModuleType] = {}
        """The user's modules whose variables are recorded."""
        self.script_globals = vars(sys.modules["__main__"])
        """The globals of the script's functions. The module `__main__` has only a copy of them."""
        self._used: set[str] = set()
        """The variables that the user's code may have changed before they were recorded."""
        self._record(_setting_variables())

    @property
    def digests(self) -> OriginDigests:
        return {(name, digest) for name, found in self._parts.items() for digest in found}

    def import_modules(self, names: Iterable[str], folders: Iterable[str]) -> None:
        """Imports and records more of the user's modules. `folders` is the script's `sys.path`."""
        self._used |= self._record([])
        sys.path += [folder for folder in folders if folder not in sys.path]
        for name in names:
            # The script sends all that it needs of a module that cannot be imported.
            with contextlib.suppress(Exception, SystemExit):
                importlib.import_module(name)
        self._record([])

    def differs(self, name: str, digest: bytes) -> bool:
        """Whether the import is known to have given a variable another value than this one."""
        return name not in self._used and digest not in self._parts.get(name, ())

    def find(self, name: str, digest: bytes, position: int, count: int) -> object:
        # A worker that started later than the first may have another timestamp, for example.
        found = self._parts.get(name, {})
        parts = found.get(digest) or next(iter(found.values()), [])
        if len(parts) == count:
            return parts[position]
        # The last part is the value itself.
        if parts and position == count - 1:
            return parts[-1]
        raise LullError(f"The pool's processes get different values of {name} on import.")

    def _record(self, first: list[StateVariable]) -> set[str]:
        """Records `first` and the variables of newly imported modules, and returns their names."""
        loaded = list(sys.modules.items())
        new = {k: one for k, one in loaded if k not in self.modules and is_own_module_object(one)}
        self.modules.update(new)
        parts: dict[str, dict[bytes, list[object]]] = {}
        reader = _OriginReader(skipped=self._parts)
        for reading, variable in reader.reached_from([*map(module_variable, new.values()), *first]):
            for one in reading.definitions:
                if type(one) is types.FunctionType and _is_spawned_script(one.__globals__):
                    self.script_globals = one.__globals__
            if reading.digest:
                parts.setdefault(variable.name, {}).setdefault(reading.digest, reading.parts)
        self._parts.update(parts)
        return set(parts)


class OriginMatcher:
    """Compares the script's variables with the origin that a worker has reported.

    `probe` returns the origin of modules that workers have yet to import.
    """

    def __init__(self, digests: OriginDigests, probe: Callable[[list[str]], OriginDigests]) -> None:
        self._digests, self._probe = set(digests), probe
        self._early = {name for name, _ in digests}
        """The names of what workers have when they start."""
        self._names = set(self._early)
        self.addresses: dict[int, tuple[Address, object]] = {}
        """The script's objects that workers have an equal of, by id, each with its address."""

    def add_modules(self, names: Iterable[str]) -> list[str]:
        """Learns the origin of the user's modules that workers have yet to import.

        Returns the names of those modules. Workers must import them before they need an address.
        """
        labels = {name: module_variable(sys.modules[name]).name for name in names}
        late = [name for name, label in labels.items() if label not in self._early]
        if unknown := [name for name in late if labels[name] not in self._names]:
            found = {entry for entry in self._probe(unknown) if entry[0] not in self._names}
            self._digests |= found
            self._names.update(name for name, _ in found)
        return late

    def defines(self, variable: StateVariable) -> bool:
        """Whether workers have this variable, with any value."""
        return variable.name in self._names

    def has(self, variable: StateVariable) -> bool:
        return (variable.name, _OriginReader().read_value(variable.values).digest) in self._digests

    def has_settings(self, word: str) -> bool:
        """Whether workers have the script's values for those of their settings that name `word`."""
        settings = (one for one in _setting_variables() if word in one.name and self.defines(one))
        return all(map(self.has, settings))

    def lacking_names(self, code: Sequence[object]) -> set[str]:
        """Returns the names of the variables that `code` can reach and that workers lack."""
        reader = _OriginReader()
        return {
            variable.name
            for reading, variable in reader.reached_from(reader.read_value(code).variables)
            if variable.values and not variable.name.endswith(ALL_NAMES)
            if (variable.name, reading.digest) not in self._digests
        }

    def locate(self, variable: StateVariable, is_copied: Callable[[object], bool]) -> bytes | None:
        """If workers have the variable, notes the addresses of its parts and returns its digest.

        A variable that holds an object for which `is_copied` is true counts as lacking, because the
        workers' own value would not hold the copy.
        """
        reader, pending = _OriginReader(), [variable]
        found: dict[object, tuple[str, bytes, list[object]]] = {}
        for one in pending:
            if (one.name, one.place) in found:
                continue
            reading = reader.read_value(one.values)
            if not reading.digest or (one.name, reading.digest) not in self._digests:
                return None
            if any(map(is_copied, reading.parts)):
                return None
            found[one.name, one.place] = one.name, reading.digest, reading.parts
            pending += _fixed_variables(reading)
        for name, digest, parts in found.values():
            for position, part in enumerate(parts):
                self.addresses.setdefault(id(part), ((name, digest, position, len(parts)), part))
        return found[variable.name, variable.place][1]


def _is_spawned_script(variables: dict[str, Any]) -> bool:
    # A named tuple's constructor, for example, has made-up globals.
    return variables.get("__name__") == "__mp_main__" and "__spec__" in variables


def _setting_variables() -> list[StateVariable]:
    return [StateVariable(name, 0, (value,)) for name, value in current_settings().items()]


def _fixed_variables(reading: Reading) -> Iterator[StateVariable]:
    """Yields the state of a value's functions and classes that cannot be assigned afterwards.

    If that state differs in a worker, the function or class itself has to be sent.
    """
    assignable = {
        id(one): {*_ASSIGNABLE_NAMES, *class_attributes(one)} if isinstance(one, type) else set()
        for one in reading.definitions
    }
    for variable in reading.variables:
        names = assignable.get(variable.place) if isinstance(variable.place, int) else None
        if names is not None and variable.name.rpartition(".")[2] not in names:
            yield variable


def _without_copies(parts: list[object], owner: object) -> list[object]:
    """Drops the lists and arrays that a library's object may have made just to be read.

    Keeping those alive would waste memory. The attributes of the objects in `parts` stay.
    """
    copied = (list, dict, bytearray, loaded_namespace("numpy").get("ndarray"))
    holders = [owner, *(one for one in parts if type(one) not in copied)]
    # An instance refers to its attributes either directly or through its dictionary.
    referents = gc.get_referents(*holders)
    referents += gc.get_referents(*(one for one in referents if type(one) is dict))
    held = {*map(id, holders), *map(id, referents)}
    return [one for one in parts if id(one) in held]


class _OriginReading(Reading):
    def __init__(self) -> None:
        super().__init__()
        self.parts: list[object] = []
        """The objects in the value whose identity matters, in the same order in every process."""


class _OriginReader(StateReader):
    def __init__(self, skipped: Container[str] = ()) -> None:
        super().__init__()
        self._skipped = skipped

    def read_value(self, values: Sequence[object]) -> _OriginReading:
        return self._walk(values)

    def reached_from(self, first: Iterable[StateVariable]) -> list[tuple[Any, StateVariable]]:
        return self._read_variables(first, enters_caches=False)

    def _walk(self, value: object, _mutable_ids: object = None) -> _OriginReading:
        reading = _OriginReading()
        _OriginWalk(self._ignored, self._layouts, reading=reading).read([value])
        reading.variables = [one for one in reading.variables if one.name not in self._skipped]
        if reading.digest:
            extras = [*reading.generators, b"%d" % len(reading.parts)]
            reading.digest = short_digest(b"".join([reading.digest, *extras]))
        return reading


class _OriginWalk(ValueWalk):
    """Hashes a value so that two processes can compare it, and lists its parts."""

    _reading: _OriginReading

    def _visit(self, value: Any) -> Any:
        parts, kind = self._reading.parts, type(value)
        count = len(parts)
        digest = yield from super()._visit(value)
        is_container = class_attribute(kind, "__module__") in CONTAINER_MODULES
        if kind in (set, frozenset):
            # A set has another order in each process.
            hashed = (one for one in parts[count:] if id(one) in self._finished)
            parts[count:] = sorted(hashed, key=lambda one: self._finished[id(one)][0])
        elif not (is_container or is_own_class(kind)) and len(parts) > count:
            parts[count:] = _without_copies(parts[count:], value)
        is_own_type = issubclass(kind, type) and is_own_class(value)
        if is_own_type or kind in (object, types.FunctionType) or may_be_mutable(kind):
            parts.append(value)
        return digest

    def _function_parts(self, function: types.FunctionType) -> Sequence[object]:
        # The defaults of a dataclass's `__init__` can be assigned, and are compared as its fields.
        if function.__name__ == "__init__" and function.__code__.co_filename == "<string>":
            return [function.__code__]
        return super()._function_parts(function)

    def _plain_digest(self, values: Sequence[object]) -> bytes | None:
        return plain_digest(values, self._reading.parts.extend)

    def _contents(self, value: Any) -> Contents:
        try:
            parts, cached = super()._contents(value)
        except Exception:
            if is_own_class(type(value)):
                raise
            # A connection or the like cannot be sent, so the worker's own has to serve.
            return Contents(())
        if issubclass(type(value), type) and is_own_class(value):
            parts = [*parts, class_attribute(value, "__bases__")]
        return Contents([*parts, cached] if cached else parts)
