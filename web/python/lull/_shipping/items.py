"""Encodes a job's items, and falls back on pickle for values that have no other encoding.

Pickle adds no risk here, because donors run the submitter's code anyway.
"""

from __future__ import annotations

import enum
import functools
import io
import os
import pathlib
import pickle
import types
from collections.abc import Iterable
from typing import Any, Callable

from lull._base.errors import warn
from lull._base.generators import is_generator
from lull._base.paths import modified_ms
from lull._shipping.ordering import DEFINITION_TYPES
from lull._shipping.parts import walk_parts
from lull._shipping.passive_instances import PICKLING_HOOKS, is_singleton
from lull._shipping.pickler import JobPickler
from lull._shipping.shared_memory import SharedMemory
from lull._shipping.sorted_sets import SortedSets, sorted_elements
from lull._shipping.steps import Lazy, Step, _lull_step
from lull._shipping.unsendable import placeholder_step
from lull._values.encoder import Encoder, page_label, reduce_library_value
from lull._values.instances import class_kind, has_type, is_mutable
from lull._values.nans import is_nan, nan_key
from lull._values.numpy_values import reduce_mapped_array
from lull._values.registry import Reduced, UnsupportedValue, with_article
from lull._values.result_pickles import PICKLE_PROTOCOL


class ItemEncoder(Encoder):
    shares_memory_maps = True
    """Whether the script expects to see what the function writes to a memory-mapped file."""

    def __init__(self, job: JobPickler, may_send_file: Callable[[pathlib.Path], bool]) -> None:
        super().__init__(job.numbers)
        self.job, self._may_send_file = job, may_send_file
        self.generators: dict[int, Any] = {}
        """The random generators in a map's earlier items, by id, to refuse items that share one."""
        self._generators_of_item: dict[int, Any] = {}

    def encode(self, value: Any) -> bytes:
        data = super().encode(value)
        self.generators.update(self._generators_of_item)
        self._generators_of_item.clear()
        return data

    def tree(self, value: Any) -> Any:
        """Converts an item to nested lists of plain values, ready to be written as bytes."""
        self._pickled_parts: list[dict[int, Any]] = []
        self._has_files = False
        tree = super().tree(value)
        parts, self._pickled_parts = self._pickled_parts, []
        ids = [key for part in parts for key in part]
        if self._has_files or (len(set(ids)) == len(ids) and self._nodes.keys().isdisjoint(ids)):
            return tree
        # Pickling the parts separately would copy an object twice, as with `self.f = self.g`.
        return ["pickle", self._pickle(value, {"item": value}), page_label(value)]

    def pickle_captured(
        self, values: list[Any], names: list[str], sent: Iterable[Any] = ()
    ) -> bytes:
        """Pickles the values of script variables, with placeholders for what cannot be sent.

        `sent` are the arrays in them that donors have already.
        """
        output = io.BytesIO()
        _ItemPickler(output, self, dict(zip(names, values)), SharedMemory(sent)).dump(values)
        return output.getvalue()

    def reference(self, value: Any) -> int:
        return self.job.number(value)

    def reduce(self, value: Any) -> Reduced | None:
        cls: type = type(value)
        self.check_generator(value)
        if self.job.bypasses_hooks(value) and not self.has_identity(value):
            return "pickle", self._pickle(value), page_label(value)
        mapped = reduce_mapped_array(value) if self.shares_memory_maps else None
        if reduced := mapped or self._reduce_path(value) or reduce_library_value(value):
            self.job.requirements.add_value(reduced)
            self.job.requirements.modules.add(cls.__module__.partition(".")[0])
            self._has_files |= reduced[0] == "file-path"
            return reduced
        if isinstance(value, (type, enum.Enum)):
            return super().reduce(value)
        if self.has_identity(value):
            return "reference", self.reference(value), page_label(value)
        is_own = self.job.namespaces.is_own(cls.__module__)
        has_attributes = class_kind(cls) if is_own else class_kind(cls) == "namedtuple"
        if has_attributes and not (self._customizes_pickling(cls) or is_singleton(value)):
            return None
        # A bound method of the user's class captures its object, as a closure would.
        is_method = cls is types.MethodType and self.job.namespaces.is_own(value.__module__)
        return (
            "pickle",
            self._pickle(value, {"self": value.__self__} if is_method else {}),
            page_label(value),
        )

    def _reduce_path(self, value: Any) -> Reduced | None:
        """Returns None for other values, including a pure path, which refers to no file."""
        is_pure = isinstance(value, pathlib.PurePath) and not isinstance(value, pathlib.Path)
        if is_pure or not isinstance(value, os.PathLike):
            return None
        if type(value) is not type(path := pathlib.Path(value)):
            warn(f"Each {type(value).__name__} in the input arrives as a pathlib.Path.")
        if not self._may_send_file(path):
            return reduce_library_value(path)
        # With a date, a mere `touch` would make `resume=` compute the item again.
        dates = [] if self.job.is_stable else [modified_ms(path)]
        return "file-path", path.as_posix(), path.read_bytes(), *dates

    def has_identity(self, value: Any) -> bool:
        """Whether a value must be sent as a reference to the job's single copy of it.

        A separate copy would not equal the object that the function compares it with.
        """
        if has_type(value, DEFINITION_TYPES) or type(value) is object:
            return True
        cls: Any = type(value)
        return id(value) in self.job.visited and cls.__eq__ is object.__eq__

    def check_generator(self, value: Any) -> None:
        if id(value) in self.generators:
            raise UnsupportedValue(
                "is a random generator that an earlier item has too, so both would draw the same "
                "numbers. Give each item its own generator or seed"
            )
        if is_generator(value):
            self._generators_of_item[id(value)] = value

    def _add_elements(self, node: list[Any], values: Iterable[Any], depth: int) -> list[Any]:
        if self.job.is_stable and type(values) in (set, frozenset):
            values = sorted_elements(values)
        return super()._add_elements(node, values, depth)

    def _customizes_pickling(self, cls: type) -> bool:
        hooks = {*PICKLING_HOOKS, "__del__"}
        own = [base for base in cls.__mro__ if self.job.namespaces.is_own(base.__module__)]
        return any(not hooks.isdisjoint(vars(base)) for base in own)

    def _pickle(self, value: Any, captured: dict[str, Any] | None = None) -> bytes:
        output = io.BytesIO()
        pickler = _ItemPickler(output, self, captured or {})
        try:
            pickler.dump(value)
        except UnsupportedValue:
            raise
        except Exception as error:
            raise UnsupportedValue(f"is {with_article(type(value).__name__)} ({error})") from None
        pickler.mutable.pop(id(value), None)
        self._pickled_parts.append(pickler.mutable)
        return output.getvalue()


class _ItemPickler(pickle.Pickler):
    """Pickles an item, or a part of one, with references to the objects that donors already have.

    To pickle the script's variables instead, pass their values by name as `captured`. If that is
    not empty, a value that cannot be sent raises no error here. It becomes a placeholder, which
    raises if a donor uses it. With `memory`, arrays keep sharing theirs.
    """

    def __init__(
        self,
        output: io.BytesIO,
        encoder: ItemEncoder,
        captured: dict[str, Any],
        memory: SharedMemory | None = None,
    ) -> None:
        super().__init__(output, PICKLE_PROTOCOL)
        self._encoder, self._captured, self._sets = encoder, captured, SortedSets()
        self._memory = memory
        self.mutable: dict[int, Any] = {}
        """The mutable objects and the user's own objects that this pickler has copied, by id."""

    def persistent_id(self, value: Any) -> object:
        if type(value) in (list, dict, set, bytearray):
            self.mutable[id(value)] = value
        if type(value) in (set, frozenset) and self._encoder.job.is_stable:
            return self._sets.substitute(value)
        return nan_key(value, self._encoder.job.numbers) if is_nan(value) else None

    def reducer_override(self, value: Any) -> Any:
        if type(value) in (Step, Lazy) or value is _lull_step:
            return NotImplemented
        job = self._encoder.job
        if is_generator(value) and not (
            self._encoder.has_identity(value) or job.reduce_singleton(value)
        ):
            self._encoder.check_generator(value)
        if not self._captured:
            return self._reduce(value, job.reduce_data)
        try:
            job.check_definition(value)
            return self._reduce(value, job.reduce_captured)
        except Exception as error:
            name = self._names.get(id(value), "A value")
            step = placeholder_step(name, value, error, job.is_passive)
            return job.substitutes.get(id(value), step).then()

    def _reduce(self, value: Any, reduce_data: Callable[[Any], Any]) -> Any:
        job = self._encoder.job
        if self._encoder.has_identity(value):
            return Step("lookup", job.number(value)).then()
        if singleton := job.reduce_singleton(value):
            return singleton
        if is_mutable(type(value)) or job.namespaces.is_own(type(value).__module__):
            self.mutable[id(value)] = value
        reduced = reduce_data(value)
        return self._memory.reduce(value, reduced) if self._memory else reduced

    @functools.cached_property
    def _names(self) -> dict[int, str]:
        parts = walk_parts(types.SimpleNamespace(**self._captured))
        return {id(part): "".join(path)[1:] for path, part in parts}
