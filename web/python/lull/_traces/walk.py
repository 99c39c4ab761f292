"""Hashes a value recursively, and collects the variables, functions and classes that it refers to.

A digest depends only on contents, so it is the same in every process. Modules and classes are
hashed by name, since each of their attributes gets a digest of its own.
"""

from __future__ import annotations

import enum
import functools
import numbers
import types
from collections.abc import Container, Iterator, Sequence
from typing import Any

from lull._base.errors import is_lull_module
from lull._base.generators import is_generator
from lull._traces.buffers import ATOM_TYPES, atom_digest, plain_digest, short_digest
from lull._traces.contents import Contents, InstanceLayout, qualified_name, without_private_mapping
from lull._traces.ownership import (
    canonical_module_name,
    is_own_class,
    is_own_namespace,
    module_namespace,
)
from lull._traces.variables import (
    CACHE_WRAPPER,
    StateVariable,
    cache_entries,
    class_variables,
    is_python_cache,
    namespace_variables,
    short_name,
    variables_named_by,
)

_PARTS_PER_RUN = 1024
_IMMUTABLE_TYPES = (type, types.FunctionType, types.ModuleType, enum.Enum)
_CODE_ATTRIBUTES = (
    *("co_code", "co_consts", "co_names", "co_varnames", "co_freevars", "co_exceptiontable"),
    *("co_argcount", "co_posonlyargcount", "co_kwonlyargcount", "co_flags"),
)


class MutableIds(set[int]):
    """The ids of the mutable objects that were found inside a value while hashing it.

    It keeps the visited objects alive, so that no temporary object's id is reused.
    """

    def __init__(self) -> None:
        self.visited: list[object] = []


class Reading:
    """The result of hashing a value: its digest, and the variables and code that it refers to.

    `digest` is None if part of the value cannot be read.
    """

    def __init__(self) -> None:
        self.digest: bytes | None = None
        self.generators: list[bytes] = []
        """The digests of the random generators in the value, which `digest` leaves out."""
        self.variables: list[StateVariable] = []
        self.definitions: list[object] = []


class ValueWalk:
    """Hashes a value with everything in it, and collects the variables that it refers to.

    Objects whose ids are in `ignored` are skipped. `layouts` caches how to read each class's
    instances. The ids of the mutable objects that are found are added to `mutable_ids`.
    """

    def __init__(
        self,
        ignored: Container[int],
        layouts: dict[int, InstanceLayout],
        mutable_ids: MutableIds | None = None,
        reading: Reading | None = None,
    ) -> None:
        self._ignored, self._layouts, self._mutable_ids = ignored, layouts, mutable_ids
        self._reading = reading or Reading()
        # Holding the values keeps their ids from being reused.
        self._finished: dict[int, tuple[bytes, object]] = {}
        self._depths: dict[int, int] = {}

    def read(self, value: object) -> Reading:
        try:
            self._reading.digest = self._digest(value)
        except Exception:
            self._reading.digest = None
        return self._reading

    def _digest(self, root: object) -> bytes:
        """Hashes a value without recursion, as data may be deeper than the recursion limit."""
        stack: list[Any] = [self._visit(root)]
        digest: bytes | None = None
        while stack:
            try:
                part = stack[-1].send(digest)
            except StopIteration as stop:
                digest = stop.value
                stack.pop()
            else:
                if (digest := self._known_digest(part)) is None:
                    stack.append(self._visit(part))
        assert digest is not None
        return digest

    def _known_digest(self, value: object) -> bytes | None:
        if type(value) in ATOM_TYPES:
            return atom_digest(value)
        if id(value) in self._finished:
            return self._finished[id(value)][0]
        if id(value) in self._depths:
            return short_digest(b"cycle %d" % (len(self._depths) - self._depths[id(value)]))
        return short_digest(b"ignored") if id(value) in self._ignored else None

    def _visit(self, value: Any) -> Any:
        """Hashes one object, as a coroutine that `_digest` drives in place of recursion.

        It yields each child, receives the child's digest, and finally returns the object's digest.
        """
        kind, digests = type(unmapped := without_private_mapping(value)), []
        self._depths[id(value)] = len(self._depths)
        parts, cached = self._contents(unmapped)
        if self._mutable_ids is not None:
            self._mutable_ids.visited += value, parts
            self._mutable_ids.update([id(value)] if may_be_mutable(kind) else ())
        if kind is set or kind is frozenset:
            for part in parts:
                digests.append((yield part))
            digests.sort()
        else:
            for at in range(0, len(parts), _PARTS_PER_RUN):
                run = parts[at : at + _PARTS_PER_RUN]
                if plain := self._plain_digest(run):
                    digests.append(plain)
                else:
                    for part in run:
                        digests.append((yield part))
        digest = short_digest(b"".join([(yield kind) if kind is not type else b"", *digests]))
        for name, entry in cached:
            self._add_cache_entry(f"the cached {name}", digest, value, entry)
        if is_generator(value):
            self._reading.generators.append(digest)
            digest = short_digest(b"generator")
        del self._depths[id(value)]
        self._finished[id(value)] = digest, value
        return digest

    def _plain_digest(self, values: Sequence[object]) -> bytes | None:
        if (ids := self._mutable_ids) is None:
            return plain_digest(values)
        return plain_digest(values, lambda found: ids.update(map(id, found)))

    def _contents(self, value: Any) -> Contents:
        kind = type(value)
        if issubclass(kind, type):
            if is_own_class(value):
                self._add_definition(value, class_variables(value))
            return Contents([qualified_name(value)])
        if issubclass(kind, types.ModuleType):
            namespace = module_namespace(value)
            if is_own_namespace(namespace):
                self._reading.variables += namespace_variables(namespace)
            return Contents([canonical_module_name(namespace.get("__name__"))])
        if is_python_cache(value):
            return Contents([vars(value)["__wrapped__"]])
        if kind is types.FunctionType:
            return Contents(self._function_parts(value))
        if kind is CACHE_WRAPPER:
            return Contents(self._cached_function_parts(value))
        if kind is types.CodeType:
            return Contents([getattr(value, name, None) for name in _CODE_ATTRIBUTES])
        if kind is object:
            self._reading.definitions.append(value)
        if kind is list or kind is tuple:
            return Contents(value)
        if kind is set or kind is frozenset:
            return Contents(list(value))
        if kind is dict:
            return Contents([*value, *value.values()])
        if id(kind) not in self._layouts:
            self._layouts[id(kind)] = InstanceLayout(kind)
        return self._layouts[id(kind)].contents(value)

    def _function_parts(self, function: types.FunctionType) -> Sequence[object]:
        name = f"{canonical_module_name(function.__module__)}.{function.__qualname__}"
        cells = function.__closure__ or ()
        if function.__globals__ is vars(functools) and "registry" in vars(function):
            # The closure of `singledispatch` has a cache.
            return [name, dict(vars(function)["registry"])]
        if not is_own_namespace(function.__globals__):
            # A library function's closure may hold the user's values, or else the library's caches.
            is_for_user = "<locals>" in name or is_own_namespace({"__name__": function.__module__})
            is_hook = is_lull_module(str(function.__globals__.get("__name__")))
            return [name, *cells] if is_for_user and not is_hook else [name]
        self._add_definition(function, variables_named_by(function))
        attributes = function.__defaults__, function.__kwdefaults__, vars(function)
        parts = (function.__code__, *attributes, *cells)
        if "<" in function.__qualname__:
            return [name, *parts]
        # A named function's state outlives the call, even if the function is an argument.
        label = f"a default or closure of {short_name(name)}()"
        self._reading.variables.append(StateVariable(label, id(function), parts))
        return [name, *cells]

    def _cached_function_parts(self, wrapper: object) -> Sequence[object]:
        function = vars(wrapper)["__wrapped__"]
        if type(function) is types.FunctionType and is_own_namespace(function.__globals__):
            for key, entry in list(cache_entries(wrapper)):
                if not _is_constant(entry):
                    key_digest = ValueWalk(self._ignored, self._layouts).read([key]).digest
                    label = f"a cached result of {function.__qualname__}()"
                    self._add_cache_entry(label, key_digest or b"", wrapper, entry)
        return [function]

    def _add_definition(self, definition: object, variables: Iterator[StateVariable]) -> None:
        self._reading.definitions.append(definition)
        self._reading.variables += variables

    def _add_cache_entry(self, label: str, key: bytes, cache: object, entry: object) -> None:
        """Adds a value found in one of the user's caches to this walk's list of variables.

        Lull then notices if a call mutates the value. The cache itself is not changed.
        """
        # The name includes the entry's key, so adding another entry does not look like a change.
        name, place = f"{label} #{key[:6].hex()}", (id(cache), id(entry))
        self._reading.variables.append(StateVariable(name, place, (entry,), is_cache_entry=True))


def _is_constant(value: Any) -> bool:
    """Whether a result in an `lru_cache` is immutable, and so need not be checked for changes.

    Skipping such results saves time, as a memoized recursion may have millions of them.
    """
    parts = value if type(value) in (tuple, frozenset) else [value]
    return all(kind in ATOM_TYPES or issubclass(kind, numbers.Number) for kind in map(type, parts))


def may_be_mutable(kind: type) -> bool:
    """Whether the instances of a class may be mutable.

    A library's class that defines `__hash__`, such as a date or a NumPy dtype, counts as immutable.
    """
    if kind is object or issubclass(kind, _IMMUTABLE_TYPES):
        return False
    return is_own_class(kind) or kind.__hash__ in (None, object.__hash__)
