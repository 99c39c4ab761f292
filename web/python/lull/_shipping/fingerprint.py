"""Tells whether a value has changed, without keeping a copy of it."""

from __future__ import annotations

import enum
import functools
import hashlib
import inspect
import os
import pathlib
import pickle
import sys
import types
from collections.abc import Iterator
from typing import Any, Callable

from lull._base.digests import content_digest, without_working_folder
from lull._base.errors import held_warnings
from lull._base.generators import generator_digest, is_generator
from lull._base.modules import is_own_module
from lull._shipping.ordering import DEFINITION_TYPES
from lull._shipping.pickler import JobPickler
from lull._shipping.shared_memory import owner_of, views_in
from lull._shipping.sorted_sets import SortedSets
from lull._shipping.steps import Step
from lull._shipping.unsendable import default_reduction
from lull._values.instances import is_mutable
from lull._values.msgpack import FloatBuffer
from lull._values.registry import UnsupportedValue, with_article

_ARRAY_TYPES = ("ndarray", "DataFrame", "Series")
_ITERATOR_MODULES = ("builtins", "itertools")
_LARGE_ARRAY_ELEMENTS = 2048
_BLOCK_BYTES = 2**16


class Fingerprint(pickle.Pickler):
    """A digest of a value's data, used to detect changes to the value.

    Functions, classes and random generators in the value are listed beside the digest.
    """

    def __init__(self, value: object, scratch: JobPickler, is_array: bool = False) -> None:
        digest, condense, sizes = hashlib.sha256(), self._condense, list[int]()

        def update(data: bytes | pickle.PickleBuffer) -> None:
            sizes.append(len(raw := pickle.PickleBuffer(data).raw()))
            digest.update(condense(raw))

        super().__init__(types.SimpleNamespace(write=update), 5)
        # `scratch` decides how objects are reduced for sending. It must not be the job's own
        # pickler, because it also records the modules that the objects need.
        self.value, self._scratch, self._is_array = value, scratch, is_array
        self._substituted: list[object] = []
        self.references: list[Any] = []
        """The functions, classes, modules and sentinels in the value, to compare by identity."""
        self.instances: list[object] = []
        """The instances of the user's classes in the value that do not define `__eq__`."""
        self.generators: list[tuple[object, str]] = []
        """The random generators in the value, each with the digest of its state."""
        self.arrays: dict[int, Fingerprint] = {}
        """The fingerprints of the large arrays and data frames in the value, by their ids."""
        self.placeholders: list[type] = []
        """The types of the objects in the value that cannot be sent to donors.

        The digest covers only the type of such an object, not its contents.
        """
        self.failure = ""
        """The name of the exception raised while digesting the value, or "" if there was none.

        After such a failure the digest is random, so that it equals no other.
        """
        try:
            self.dump(value)
        except Exception as error:
            # The value is nested too deeply, or another thread is changing it.
            self.failure = type(error).__name__
            update(os.urandom(16))
        scratch.trial.clear_memo()
        self.digest = digest.hexdigest()
        self.size: int = sum(sizes) + sum(array.size for array in self.arrays.values())
        """The approximate size of the value's pickle, in bytes."""

    def obstacle(self, is_local: bool) -> str:
        """Describes a part of the value whose changes `resume=` would miss, or returns ""."""
        if self.failure:
            return f"a value that cannot be read ({self.failure})"
        # An object that cannot be sent matters only to a local call, which can use the real object.
        # A donor gets only a placeholder.
        kinds = self.placeholders if is_local else []
        return with_article(kinds[0].__name__) if kinds else ""

    def has_data_of(self, other: Fingerprint) -> bool:
        """Whether two fingerprinted values have equal data, and the same functions and classes.

        The states of random generators are ignored.
        """
        return self.digest == other.digest and all(
            a is b for a, b in zip(self.references, other.references)
        )

    def equals(self, other: Fingerprint) -> bool:
        has_same_objects = all(a is b for a, b in zip(self.instances, other.instances))
        return self.has_data_of(other) and has_same_objects and self.generators == other.generators

    def matches(self, value: object) -> bool:
        """Whether `value` is now what this fingerprint's value was when it was taken."""
        return type(self)(value, self._scratch).equals(self)

    @functools.cached_property
    def parts(self) -> dict[int, object]:
        """The objects in the value whose identity matters, such as lists and instances, by id.

        They include the owners of arrays' memory. They are taken from the pickler's memo, which
        is then cleared to free memory.
        """
        parts = [*self._substituted, *(part for _, part in self.memo.copy().values())]
        self.clear_memo()
        kinds = {memoryview, *filter(_has_identity, {type(part) for part in parts})}
        parts = [part for part in parts if type(part) in kinds]
        self._views = {id(part): views for part in parts if (views := views_in(part))}
        parts += (owner_of(view) for views in self._views.values() for view in views)
        return {id(part): part for part in parts if part is not None}

    @property
    def views(self) -> dict[int, list[Any]]:
        """The memory that each array or data frame in the value uses, by that object's id."""
        return self._views if self.parts else {}

    def reducer_override(self, value: Any) -> Any:
        kind: Any = type(value)
        module = str(kind.__module__)
        if value is ascii or kind is Step:
            return NotImplemented
        if issubclass(kind, DEFINITION_TYPES) or kind is object:
            self.references.append(value)
            return ascii, ()
        if kind.__eq__ is object.__eq__ and is_own_module(module):
            self.instances.append(value)
        try:
            if singleton := self._scratch.reduce_singleton(value):
                return singleton
            if is_generator(value):
                self.generators.append((value, generator_digest(value)))
            elif kind.__name__ in _ARRAY_TYPES and module.startswith(("numpy", "pandas")):
                return self._reduce_array(value)
            else:
                return self._reduce_data(value)
        except Exception:
            self.placeholders.append(kind)
        return ascii, (kind,)

    @staticmethod
    def _condense(data: memoryview) -> bytes | memoryview:
        """Shrinks data with Python's `hash`, so that SHA-256 has less to digest.

        `hash` is several times faster than SHA-256, but its results differ between processes.
        """
        starts = range(0, len(data), _BLOCK_BYTES)
        return b"%a" % [hash(data[at : at + _BLOCK_BYTES].tobytes()) for at in starts]

    def _reduce_array(self, value: Any) -> Any:
        if value.size >= _LARGE_ARRAY_ELEMENTS and not self._is_array:
            inner = self.arrays[id(value)] = type(self)(value, self._scratch, is_array=True)
            self.references += inner.references
            self.instances += inner.instances
            self.generators += inner.generators
            self.placeholders += inner.placeholders
            self.failure = self.failure or inner.failure
            inner.clear_memo()
            return ascii, (inner.digest,)
        # NumPy's own pickle copies nothing, but includes the padding of records.
        is_plain = type(value).__name__ == "ndarray" and not value.dtype.names
        return NotImplemented if is_plain else self._reduce_data(value)

    def _reduce_data(self, value: Any) -> Any:
        reduced = self._scratch.reduce_captured(value)
        if isinstance(reduced, str):
            return ascii, (getattr(value, "__module__", None), reduced)
        return reduced


class StableFingerprint(Fingerprint):
    """A value's digest that is the same in every process, even if the project's folder moves."""

    def __init__(
        self,
        value: object,
        scratch: JobPickler,
        is_array: bool = False,
        sends_file: Callable[[pathlib.Path], bool] = lambda _: False,
        reads_iterators: bool = False,
    ) -> None:
        """Digests `value`. With `reads_iterators`, the digest covers iterators' remaining items."""
        self._reads_iterators, self.has_iterators = reads_iterators, False
        self.constructors: set[int] = set()
        """The ids of the functions and classes that the pickle uses to rebuild objects.

        An example is the class of an instance, as opposed to a class that is passed as a value.
        """
        self.modules: set[str] = set()
        """The modules that define the value's functions, classes and objects."""
        self._sets, self._folder, self._sends_file = SortedSets(), os.getcwd(), sends_file
        super().__init__(value, scratch, is_array)

    @staticmethod
    def _condense(data: memoryview) -> bytes | memoryview:
        return data

    def reducer_override(self, value: Any) -> Any:
        reduced = super().reducer_override(value)
        is_code = issubclass(type(value), DEFINITION_TYPES) or inspect.isroutine(value)
        self.modules.add(str(getattr(value if is_code else type(value), "__module__", "builtins")))
        if not is_code:
            self.constructors.update(map(id, type(value).__mro__))
            self.constructors.update(map(id, reduced[:1] if type(reduced) is tuple else ()))
        return reduced

    def _reduce_data(self, value: Any) -> Any:
        is_iterator = type(value).__module__ in _ITERATOR_MODULES and isinstance(value, Iterator)
        try:
            reduced = super()._reduce_data(value)
        except UnsupportedValue:
            if not (is_iterator and self._reads_iterators):
                raise
            reduced, self.has_iterators = default_reduction(value), True
        if len(reduced) > 2 and type(state := reduced[2]) is dict:
            # An object may note the address of an attribute, as scikit-learn's vectorizers do.
            addresses = {id(part) for part in state.values()}
            if noted := [k for k, part in state.items() if type(part) is int and part in addresses]:
                return *reduced[:2], {**state, **dict.fromkeys(noted)}, *reduced[3:]
        return reduced

    def _reduce_array(self, value: Any) -> Any:
        reduced = super()._reduce_array(value)
        if isinstance(inner := self.arrays.get(id(value)), StableFingerprint):
            self.constructors |= inner.constructors
        return reduced

    def persistent_id(self, value: Any) -> object:
        kind = type(value)
        if kind is str:
            # Interning makes equal strings pickle alike, whether or not they are one object.
            return sys.intern(without_working_folder(value, self._folder))
        if kind is set or kind is frozenset:
            self._substituted.append(value)
            return self._sets.substitute(value)
        if hasattr(kind, "__fspath__") and not is_own_module(kind.__module__):
            path = pathlib.Path(value)
            return kind.__name__, str(path), self._sends_file(path) and content_digest(path)
        return None


def is_sendable(value: object) -> bool:
    """Whether donors can get all of a value, if its classes' own pickling methods may run."""
    with held_warnings([]):
        return not Fingerprint(value, JobPickler(())).placeholders


def _has_identity(kind: type) -> bool:
    if issubclass(kind, (*DEFINITION_TYPES, enum.Enum, Step, FloatBuffer)) or kind is object:
        return False
    return is_mutable(kind) or is_own_module(str(kind.__module__))
