"""Lists what an object holds, apart from its caches, without running the user's code."""

from __future__ import annotations

import array
import collections
import contextlib
import contextvars
import copyreg
import functools
import gc
import io
import logging
import pathlib
import random
import re
import struct
import sys
import threading
import types
import weakref
from collections.abc import Container, Sequence
from typing import Any, Callable, NamedTuple

from lull._base.errors import is_lull_module
from lull._traces.buffers import array_digest, buffer_digest
from lull._traces.ownership import (
    canonical_module_name,
    class_attribute,
    is_compiled_class,
    is_own_class,
    loaded_namespace,
)

_PICKLING_METHODS = ("__reduce_ex__", "__reduce__", "__getstate__")
# Enums and a few libraries keep derived values under these names.
_CACHE_ATTRIBUTE = re.compile(
    r"_\w*cache\w*|_has_(sorted_indices|canonical_format)|_(fill_value|inverted_|mmap|ufunc)"
    r"|_(transform|vertex_to_simplex|vertex_neighbor_vertices)"
)
# The state behind the instances of these classes lives in another process.
_REMOTE_CLASSES = {
    "multiprocessing.connection._ConnectionBase",
    "multiprocessing.managers.BaseProxy",
}


class UnreadableError(Exception):
    """Raised if an object's state cannot be read, so that Lull cannot tell whether it changed."""


class Contents(NamedTuple):
    """The values that an object directly holds, which Lull hashes to detect changes to the object.

    `parts` has, for example, the names and values of its attributes, or its items. They are not
    deep copies, and the caller visits any values nested in them.
    """

    parts: Sequence[object]
    cached: Sequence[tuple[str, object]] = ()
    """The names and values of the cached properties that have been computed."""


def qualified_name(cls: type) -> str:
    module = canonical_module_name(class_attribute(cls, "__module__"))
    return f"{module}.{class_attribute(cls, '__qualname__')}"


def without_private_mapping(value: Any) -> Any:
    """Converts a read-only or copy-on-write `numpy.memmap` to a plain array view.

    Other values are returned unchanged. joblib passes each large array to its workers as a memmap.
    """
    numpy = loaded_namespace("numpy")
    is_private = type(value) is numpy.get("memmap") and value.mode in (None, "r", "c")
    return value.view(numpy["ndarray"]) if is_private else value


class InstanceLayout:
    """Lists the values that instances of one class hold, so that changes can be detected."""

    def __init__(self, cls: type) -> None:
        self._bases = bases = class_attribute(cls, "__mro__")
        self._names = {qualified_name(base) for base in bases}
        self._compiled = next(base for base in bases if is_compiled_class(base))
        self._is_own = any(is_own_class(base) for base in bases)
        members = [pair for base in bases[::-1] for pair in _members_of(base).items()]
        self._dict = next(
            (one for name, one in members if name == "__dict__" and type(one) in _DESCRIPTORS), None
        )
        self._slots = [
            (name, member)
            for base in bases
            if not is_compiled_class(base)
            for name, member in _members_of(base).items()
            if type(member) is types.MemberDescriptorType and member.__objclass__ is base
        ]
        self._cached = {name for name, one in dict(members).items() if is_cached_property(one)}
        self._has_library_pickling = not (
            self._is_own or any(is_lull_module(name) for name in self._names)
        ) and any(name in _members_of(base) for base in bases[:-1] for name in _PICKLING_METHODS)
        self._read_base = next(filter(None, map(_base_reader, bases)), None)

    def contents(self, value: Any) -> Contents:
        """Returns the values that make up an instance's state, or raises if they cannot be read."""
        if issubclass(type(value), _STATELESS_CLASSES) or _is_standard_stream(value):
            return Contents(())
        if issubclass(type(value), pathlib.PurePath):
            # A path keeps its parsed forms in attributes.
            return Contents([pathlib.PurePath.__str__(value)])
        if not self._names.isdisjoint(_REMOTE_CLASSES):
            raise UnreadableError
        if self._read_base in (_frame_parts, _series_parts):
            added = [pair for pair in self._attributes(value).items() if pair[0][0] != "_"]
            return Contents([*self._read_base(value), *added])
        if self._read_base is None and self._has_library_pickling:
            # A library knows best which of its attributes are caches.
            with contextlib.suppress(Exception):
                return Contents(_reduced_parts(value.__reduce_ex__(5), self._cached))
        attributes = self._attributes(value)
        cached = [(name, attributes.pop(name)) for name in sorted(self._cached & attributes.keys())]
        parts = [one for pair in attributes.items() if not self._is_cache(pair[0]) for one in pair]
        if self._compiled is not object:
            parts += (self._read_base or self._compiled_parts)(value)
        return Contents(parts, cached)

    def _attributes(self, value: Any) -> dict[Any, Any]:
        attributes = dict(self._instance_dict(value))
        for name, slot in self._slots:
            with contextlib.suppress(AttributeError):
                attributes[name] = slot.__get__(value)
        return attributes

    def _instance_dict(self, value: Any) -> Any:
        # Reading the `__dict__` of these types would create it, which changes the value's pickle.
        if self._compiled is functools.partial:
            return functools.partial.__reduce__(value)[2][3] or {}
        if issubclass(self._compiled, BaseException):
            return next(iter(BaseException.__reduce__(value)[2:]), {})
        return self._dict.__get__(value) if self._dict else {}

    def _is_cache(self, name: object) -> bool:
        return _is_library_cache(name) and (not self._is_own or name == "_inverted_")

    def _compiled_parts(self, value: Any) -> Sequence[object]:
        if self._is_own:
            if self._compiled.__reduce__ is object.__reduce__ or _has_own_getstate(self._bases):
                raise UnreadableError
            return _reduced_parts(self._compiled.__reduce__(value))
        if type(value) in copyreg.dispatch_table:
            return _reduced_parts(copyreg.dispatch_table[type(value)](value))
        with contextlib.suppress(TypeError):
            return [buffer_digest(value)]
        return _reduced_parts(value.__reduce_ex__(5))


def _members_of(cls: type) -> Any:
    return class_attribute(cls, "__dict__")


def _has_own_getstate(bases: Sequence[type]) -> bool:
    return any("__getstate__" in _members_of(base) and is_own_class(base) for base in bases)


def is_cached_property(member: object) -> bool:
    names = (class_attribute(base, "__name__") for base in class_attribute(type(member), "__mro__"))
    return any(name.replace("_", "").lower() == "cachedproperty" for name in names)


def _is_standard_stream(value: object) -> bool:
    return any(
        value is stream for stream in (sys.stdout, sys.stderr, sys.__stdout__, sys.__stderr__)
    )


def _reduced_parts(reduced: Any, cached: Container[str] = ()) -> Sequence[object]:
    if type(reduced) is str:
        return [reduced]
    function, arguments, state, items, pairs = (*reduced, None, None, None)[:5]
    states = [_without_caches(one, cached) for one in (state if type(state) is tuple else [state])]
    # A dictionary that has only caches stands for none at all.
    states = [one for one in states if type(one) is not dict or one]
    return [function, arguments, states, list(items or ()), list(pairs or ())]


def _without_caches(state: object, cached: Container[str]) -> object:
    if type(state) is not dict:
        return state
    return {key: one for key, one in state.items() if not _is_library_cache(key, cached)}


def _is_library_cache(name: object, cached: Container[str] = ()) -> bool:
    return type(name) is str and (name in cached or bool(_CACHE_ATTRIBUTE.fullmatch(name)))


def _array_parts(value: Any) -> Sequence[object]:
    ndarray = sys.modules["numpy"].ndarray
    plain = ndarray.view(value, ndarray)
    # Reading a transposed array in C order would take far longer.
    is_transposed = plain.flags.f_contiguous and not plain.flags.c_contiguous
    header = [str(plain.dtype), plain.shape, is_transposed]
    if plain.dtype.hasobject:
        return header + list(plain.ravel().tolist())
    return [*header, array_digest(plain.T if is_transposed else plain)]


def _frame_parts(value: Any) -> Sequence[object]:
    """Lists a DataFrame's axes, `attrs` and columns, so that they can be digested.

    The columns are listed one by one, since even a read can make pandas regroup its internal
    arrays, which must not count as a change.
    """
    manager = object.__getattribute__(value, "_mgr")
    columns = [manager.iget_values(at) for at in range(len(manager.axes[0]))]
    return [*manager.axes, object.__getattribute__(value, "_attrs"), *columns]


def _series_parts(value: Any) -> Sequence[object]:
    manager, name, attrs = (object.__getattribute__(value, n) for n in ("_mgr", "_name", "_attrs"))
    return [*manager.axes, name, attrs, manager.internal_values()]


def _neighbor_tree_parts(tree: Any) -> Sequence[object]:
    """Lists the state of a scikit-learn KDTree or BallTree, so that it can be digested.

    Integers are left out, as they are either statistics of the last query or implied by the arrays.
    """
    compiled: Any = next(base for base in type(tree).__mro__ if is_compiled_class(base))
    return [part for part in compiled.__getstate__(tree) if type(part) is not int]


def _file_parts(file: Any) -> Sequence[object]:
    """Lists the state of a file object, which for a read-only file is its name and position.

    For a write-only file it lists only whether it is closed, since `tell()` would flush a text
    file. Writes are detected separately.
    """
    if file.closed or not file.readable():
        return [file.closed]
    if file.writable() or not file.seekable():
        raise UnreadableError
    return [str(getattr(file, "name", "")), file.tell()]


def _lock_parts(lock: object) -> Sequence[object]:
    if not repr(lock).startswith("<unlocked"):
        raise UnreadableError
    return []


def _semaphore_parts(semaphore: Any) -> Sequence[object]:
    if semaphore._count():
        raise UnreadableError
    return [semaphore.maxvalue]


def _generator_parts(generator: Any) -> Sequence[object]:
    if generator.gi_frame is not None:
        raise UnreadableError
    return []


def _builtin_parts(function: Any) -> Sequence[object]:
    owner = getattr(function, "__self__", getattr(function, "__objclass__", None))
    return [function.__name__, owner]


def _pairs(mapping: Any) -> Sequence[object]:
    return [list(dict.keys(mapping)), list(dict.values(mapping))]


_DESCRIPTORS = (types.GetSetDescriptorType, types.MemberDescriptorType)
_STATELESS_CLASSES = (logging.Filterer, random.SystemRandom)
_BASE_READERS: dict[Any, Callable[[Any], Sequence[object]]] = {
    dict: _pairs,
    collections.OrderedDict: lambda one: [list(collections.OrderedDict.items(one))],
    collections.defaultdict: lambda one: [
        vars(collections.defaultdict)["default_factory"].__get__(one),
        *_pairs(one),
    ],
    collections.deque: lambda one: [list(collections.deque.__iter__(one)), one.maxlen],
    list: list.copy,
    tuple: lambda one: list(tuple.__iter__(one)),
    set: lambda one: [set(one)],
    frozenset: lambda one: [set(one)],
    str: lambda one: [str.__str__(one)],
    int: lambda one: [int.__index__(one)],
    float: lambda one: [float.__float__(one)],
    bytes: lambda one: [buffer_digest(one)],
    bytearray: lambda one: [buffer_digest(one)],
    array.array: lambda one: [one.typecode, buffer_digest(one)],
    random.Random.__base__: lambda one: [vars(random.Random.__base__)["getstate"](one)],
    functools.partial: lambda one: [one.func, one.args, one.keywords],
    types.SimpleNamespace: lambda _: [],
    types.GeneratorType: _generator_parts,
    weakref.ref: lambda one: [weakref.ref.__call__(one)],
    threading.local: lambda one: [threading.local.__getattribute__(one, "__dict__")],
    contextvars.ContextVar: lambda one: [one.name, one.get(None)],
    struct.Struct: lambda one: [one.format],
    **dict.fromkeys((type(threading.Lock()), type(threading.RLock())), _lock_parts),
    **dict.fromkeys(
        (io.FileIO, io.BufferedReader, io.BufferedWriter, io.TextIOWrapper), _file_parts
    ),
    **dict.fromkeys(
        (types.BuiltinFunctionType, types.MethodWrapperType, types.MethodDescriptorType)
        + (types.WrapperDescriptorType, types.ClassMethodDescriptorType, *_DESCRIPTORS),
        _builtin_parts,
    ),
    **dict.fromkeys(
        (property, classmethod, staticmethod, types.MethodType, types.MappingProxyType)
        + (types.CellType, type({}.keys()), type({}.values()), type({}.items())),
        gc.get_referents,
    ),
}
_LIBRARY_READERS: dict[tuple[str, str], Callable[[Any], Sequence[object]]] = {
    ("numpy", "ndarray"): _array_parts,
    ("pandas", "DataFrame"): _frame_parts,
    ("pandas", "Series"): _series_parts,
    ("_multiprocessing", "SemLock"): _semaphore_parts,
    ("sklearn.neighbors", "KDTree"): _neighbor_tree_parts,
    ("sklearn.neighbors", "BallTree"): _neighbor_tree_parts,
    # Newer Pythons cannot pickle this iterator.
    ("itertools", "count"): lambda one: [repr(one)],
}


def _base_reader(base: type) -> Callable[[Any], Sequence[object]] | None:
    for (module, name), reader in _LIBRARY_READERS.items():
        if base is loaded_namespace(module).get(name):
            return reader
    return _BASE_READERS.get(base) if type(base) is type else None
