"""Detects changes to the user's objects within one process, quickly enough to do so for each item.

Small containers are compared by the identity of their members, which takes one call into the
garbage collector for all of them. Only large containers and the objects of libraries need digests.
"""

from __future__ import annotations

import collections
import functools
import gc
import math
import operator
import sys
import time
import types
from collections.abc import Container, Iterable, Iterator
from typing import Any

from lull._base.generators import is_generator
from lull._traces.buffers import ATOM_TYPES
from lull._traces.contents import is_cached_property
from lull._traces.ownership import (
    class_attribute,
    is_compiled_class,
    is_own_class,
    is_own_namespace,
    module_namespace,
)
from lull._traces.variables import BOOKKEEPING_NAMES, CACHE_WRAPPER, is_python_cache
from lull._traces.walk import ValueWalk

_BUILTIN_CONTAINERS = (list, dict, set, tuple, collections.defaultdict, collections.Counter)
_MEMBERS_COMPARED_MAX = 500
# Digests may take this long, and then this share of the time. In between, they are skipped.
_FREE_DIGEST_SECONDS = 0.5
_DIGEST_TIME_SHARE = 0.05


class ChangeWatch:
    """Remembers the state of the named `roots`, and of the user's objects that they lead to.

    With `caches`, it leaves out the variables and attributes of those names, and `functools`
    caches. Without, it includes all caches, but reads no digests. It does not enter the objects
    whose ids are in `known`. Drawing random numbers is no change, since each call has its own.
    Nor is fitting a new estimator of scikit-learn, with `allows_fits`.
    """

    def __init__(
        self,
        roots: Iterable[tuple[str, object]],
        caches: Container[str] | None = None,
        known: Container[int] = (),
        allows_fits: bool = False,
    ) -> None:
        # An enum's flag caches its inverse.
        self._caches, self._skipped = caches, {"_inverted_"}
        self.visited: set[int] = set()
        self._holders: list[Any] = []
        self._instances: list[object] = []
        self._copies: list[tuple[str, dict[Any, object]]] = []
        self._opaque: list[tuple[str, Any]] = []
        self._allows_fits, self._estimators = allows_fits, set[int]()
        self._room, self._digest_at = _MEMBERS_COMPARED_MAX, -math.inf
        pending = list(roots)
        for name, value in pending:
            key = id(value)
            if type(value) not in ATOM_TYPES and key not in self.visited and key not in known:
                self.visited.add(key)
                pending += (one for one in self._enter(name, value) if not self._is_cache(one[0]))
        self._members = gc.get_referents(*self._holders, *self._instances)
        self._sizes = [_size_of(value) for _, value in self._opaque]
        self._digests = [] if caches is None else self._read_digests()

    def changed(self) -> str:
        """Returns the name of something that has changed since the previous call, or ""."""
        name, members = "", gc.get_referents(*self._holders, *self._instances)
        if len(members) != len(self._members) or any(map(operator.is_not, members, self._members)):
            name, self._members = self._changed_member(), members
        if self._opaque:
            before: tuple[Any, Any] = self._sizes, self._digests
            self._sizes = [_size_of(value) for _, value in self._opaque]
            if self._digests and time.monotonic() > self._digest_at:
                self._digests = self._read_digests()
            after: tuple[Any, Any] = self._sizes, self._digests
            for old, new in zip(before, after):
                if old != new and not name:
                    name = next(one[0] for one, a, b in zip(self._opaque, old, new) if a != b)
        return name

    def _enter(self, name: str, value: Any) -> Iterable[tuple[str, object]]:
        """Starts to watch one object, and returns its parts with their names."""
        kind: Any = type(value)
        if kind in _BUILTIN_CONTAINERS and len(value) <= self._room:
            self._room -= len(value)
            parts = self._hold(name, value).values()
            return () if ATOM_TYPES.issuperset(map(type, parts)) else [(name, p) for p in parts]
        if kind is types.CellType:
            return [(name, part) for part in self._hold(name, value).values()]
        if issubclass(kind, types.ModuleType):
            return self._enter_namespace(module_namespace(value))
        if kind is CACHE_WRAPPER or is_python_cache(value):
            self._opaque += [(name, value)] if self._caches is None else []
            return [(name, value.__wrapped__)]
        if kind is types.FunctionType:
            return self._enter_function(value)
        if kind in (types.MethodType, functools.partial, classmethod, staticmethod, property):
            return [(name, part) for part in gc.get_referents(value)]
        if issubclass(kind, type):
            return self._enter_class(value) if is_own_class(value) else ()
        if self._allows_fits and _is_blank_estimator(value):
            self._estimators.add(id(value))
        elif _has_only_attributes(kind):
            attributes = object.__getattribute__(value, "__dict__")
            # The garbage collector may see the attributes only in the object itself.
            self._instances.append(value)
            return [("", kind), *self._enter_attributes(f"{name}.", attributes)]
        if not is_generator(value):
            self._opaque.append((name, value))
        return ()

    def _enter_namespace(self, namespace: dict[str, Any]) -> Iterable[tuple[str, object]]:
        if id(namespace) in self.visited or not is_own_namespace(namespace):
            return ()
        return self._enter_attributes("", namespace)

    def _enter_function(self, function: types.FunctionType) -> Iterator[tuple[str, object]]:
        code, defaults = function.__code__, function.__defaults__ or ()
        if is_own_namespace(function.__globals__):
            yield from self._enter_namespace(function.__globals__)
            yield from self._enter_attributes(f"{function.__name__}.", vars(function))
            yield from zip(code.co_freevars, function.__closure__ or ())
            yield from zip(reversed(code.co_varnames[: code.co_argcount]), reversed(defaults))
            yield from (function.__kwdefaults__ or {}).items()

    def _enter_class(self, cls: type) -> Iterable[tuple[str, object]]:
        (members,) = gc.get_referents(class_attribute(cls, "__dict__"))
        if self._caches is not None:
            self._skipped.update(name for name, one in members.items() if is_cached_property(one))
        bases = [("", base) for base in class_attribute(cls, "__bases__")]
        return [*bases, *self._enter_attributes(f"{class_attribute(cls, '__name__')}.", members)]

    def _enter_attributes(self, prefix: str, members: dict[str, Any]) -> list[tuple[str, object]]:
        self.visited.add(id(members))
        self._room -= len(members)
        return [(f"{prefix}{key}", one) for key, one in self._hold(prefix, members).items()]

    def _hold(self, name: str, holder: object) -> dict[Any, object]:
        self._holders.append(holder)
        self._copies.append((name, copy := _members_by_key(holder)))
        return copy

    def _is_cache(self, name: str) -> bool:
        last = name.rpartition(".")[2]
        return last in BOOKKEEPING_NAMES or last in self._skipped or last in (self._caches or ())

    def _changed_member(self) -> str:
        names = []
        for at, holder in enumerate(self._holders):
            (name, old), new = self._copies[at], _members_by_key(holder)
            self._copies[at] = name, new
            has_attributes = name[-1:] in ("", ".")
            for key in old.keys() | new.keys():
                if not _is_same_member(holder, key, old, new):
                    names.append(f"{name}{key}" if has_attributes else name)
        return min((name for name in names if not self._is_cache(name)), default="")

    def _read_digests(self) -> list[bytes | None]:
        began_at = time.monotonic()
        digests = [self._digest_of(value) for _, value in self._opaque]
        earliest = began_at - _FREE_DIGEST_SECONDS / _DIGEST_TIME_SHARE
        self._digest_at = max(self._digest_at, earliest)
        self._digest_at += (time.monotonic() - began_at) / _DIGEST_TIME_SHARE
        return digests

    def _digest_of(self, value: Any) -> bytes | None:
        if id(value) in self._estimators:
            value = sys.modules["sklearn.base"].clone(value)
        return ValueWalk((), {}).read([value]).digest


def _is_blank_estimator(value: Any) -> bool:
    """Whether fitting this object loses nothing in silence, so that only its parameters count.

    Each fit starts afresh, and the script's own estimator still refuses to predict.
    """
    validation = sys.modules.get("sklearn.utils.validation")
    if validation is None or not str(type(value).__module__).startswith("sklearn."):
        return False
    try:
        parameters = value.get_params()
        if any(one for name, one in parameters.items() if name.endswith("warm_start")):
            return False
        validation.check_is_fitted(value)
    except Exception as error:
        return type(error) is validation.NotFittedError
    return False


@functools.lru_cache(1024)
def _has_only_attributes(cls: type) -> bool:
    bases = class_attribute(cls, "__mro__")[:-1]
    if cls is types.SimpleNamespace or not bases:
        return bool(bases)
    has_slots = any(class_attribute(base, "__dict__").get("__slots__") for base in bases)
    has_dict = bool(class_attribute(cls, "__dictoffset__"))
    return (
        is_own_class(cls) and has_dict and not has_slots and not any(map(is_compiled_class, bases))
    )


def _members_by_key(holder: Any) -> dict[Any, object]:
    if isinstance(holder, dict):
        return dict(holder)
    return dict(enumerate(gc.get_referents(holder) if type(holder) is types.CellType else holder))


def _is_same_member(holder: object, key: object, old: dict[Any, Any], new: dict[Any, Any]) -> bool:
    if key in old and key in new:
        was, now = old[key], new[key]
        return was is now or (type(was) is type(now) and type(was) in ATOM_TYPES and was == now)
    if key in old or issubclass(type(new[key]), types.ModuleType):
        # The import of a submodule adds it to its package.
        return key not in old
    # Merely reading a `defaultdict` adds an empty entry.
    is_plain = type(new[key]) in (*ATOM_TYPES, *_BUILTIN_CONTAINERS)
    return type(holder) is collections.defaultdict and is_plain and not new[key]


def _size_of(value: Any) -> int:
    if type(value) is CACHE_WRAPPER or is_python_cache(value):
        return int(value.cache_info().misses)
    return len(value) if type(value) in _BUILTIN_CONTAINERS else 0
