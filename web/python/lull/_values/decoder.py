"""Rebuilds Python values from a donor's untrusted bytes, which it first validates as a whole.

A result may refer to the user's functions and classes only where rebuilding will not call them.
"""

from __future__ import annotations

import types
from collections.abc import Iterator, Mapping
from typing import Any, Callable

from lull._base.errors import LullError, warn
from lull._base.modules import is_own_module
from lull._values.budget import Budget, cpu_seconds_max, expansion_max
from lull._values.data_objects import register_data_objects
from lull._values.instances import (
    class_kind,
    copied_bytes,
    field_names,
    find_class,
    is_record_class,
    new_instance,
    receive_attribute,
    substitute_class,
    without_hooks,
)
from lull._values.library_results import register_library_results
from lull._values.msgpack import unpack
from lull._values.nans import nan_for
from lull._values.registry import CHARGES, add_signature, build, require_subclass, require_type
from lull._values.result_pickles import load_result
from lull._values.scipy_values import register_function_objects
from lull._values.shapes import (
    DICT,
    LIST,
    OPAQUE,
    STR_SUBCLASS,
    TUPLE,
    Elements,
    NoneType,
    exact_str,
)
from lull._values.validation import validate_tree

register_library_results()
register_function_objects()
register_data_objects()
# These tags have no registered builder. `Decoder.build` handles them, as they depend on the job.
add_signature("reference", int, str)
add_signature(
    "class", (int, NoneType), (str, NoneType), STR_SUBCLASS, str, Elements(TUPLE, STR_SUBCLASS)
)
add_signature("method", "reference", OPAQUE)
add_signature("nan", (int, str), kind=float)
add_signature("pickle", bytes, str)

ENCODED_VALUE = "lull:python"
_TABLE_ROW = "lull:row"


class _MissingClass:
    def __init__(self, qualname: str, kind: str, fields: tuple[str, ...]) -> None:
        self.name, self.kind, self.fields = qualname.rpartition(".")[2], kind, fields
        self._substitutes: dict[type, type] = {}

    def __repr__(self) -> str:
        return f"<unavailable class {self.name!r}>"

    def instantiate(self, content: Any) -> Any:
        if self.kind == "enum":
            warn(f"The enum {self.name!r:.40} is not available here, so members arrive as values.")
            return content
        base: type = type(content)
        if base not in self._substitutes:
            self._substitutes[base] = substitute_class(self.name, self.kind, self.fields, base)
        return new_instance(self._substitutes[base], content)


class Decoder:
    """Decodes the values of one job. `objects` holds the objects sent with it, by number."""

    def __init__(
        self, objects: Mapping[int, Any], trusts_donors: Callable[[], bool] | None = None
    ) -> None:
        self._objects, self._trusts_donors = objects, trusts_donors

    def decode(self, data: bytes) -> Any:
        """Returns the value that `data` encodes.

        It raises ImportError if a library is missing, and ValueError if the data is malformed.
        """
        try:
            tree = unpack(data)
            if type(tree) is not list:
                return tree
            return _Assembly(self, self.admit(tree, len(data))).run(tree)
        except (ImportError, LullError, Warning):
            raise
        except Exception as error:
            raise ValueError(f"The value cannot be decoded: {error!r:.200}") from None

    def unwrap(self, value: Any) -> Any:
        """Turns a result or table row, as the gateway delivers it, into the Python value."""
        # With `form=encoded`, Python values and table rows arrive as tagged dicts. Anything else is
        # returned as is.
        if isinstance(value, dict) and _TABLE_ROW in value:
            return {name: float(v) if is_float else v for name, v, is_float in value[_TABLE_ROW]}
        is_encoded = isinstance(value, dict) and ENCODED_VALUE in value
        return self.decode(value[ENCODED_VALUE]) if is_encoded else value

    def admit(self, tree: list[Any], encoded_bytes: int) -> Budget:
        validate_tree(tree)
        return Budget(expansion_max(encoded_bytes), cpu_seconds_max(encoded_bytes))

    def permits(self, cls: type) -> bool:
        return is_record_class(cls)

    def build(self, tag: str, parts: list[Any]) -> Any:
        if tag == "reference":
            if parts[0] not in self._objects:
                warn(f"{parts[1]!r:.60} is in the process that submitted the job; here it is None.")
            return self._objects.get(parts[0])
        if tag == "pickle":
            if self._trusts_donors is None or not self._trusts_donors():
                raise ValueError("a pickle is loaded only with unpickle=True")
            return load_result(parts[0], self._objects, lambda tag, *rest: self.build(tag, [*rest]))
        if tag == "nan":
            return nan_for(parts[0], self._objects)
        if tag == "class":
            return self._class(*parts)
        if tag == "method":
            return self._method(*parts)
        return build(tag, *parts)

    def _class(self, number: Any, module: str, qualname: str, kind: str, fields: Any) -> Any:
        if number in self._objects:
            return require_subclass(self._objects[number], type)
        qualname, fields = exact_str(qualname), tuple(exact_str(name) for name in fields)
        cls = find_class(module, qualname)
        if (
            cls is not None
            and self.permits(cls)
            and (class_kind(cls), field_names(cls)) == (kind, fields)
        ):
            return cls
        return _MissingClass(qualname, kind, fields)

    def _method(self, function: Any, receiver: Any) -> types.MethodType:
        """Binds one of the job's functions to `receiver`, if it is plausibly a method.

        Without the check, a donor could bind any function to any data, and the user would run it by
        calling `result.anything()`.
        """
        code = require_type(function, types.FunctionType).__code__
        if code.co_varnames[:1] not in (("self",), ("cls",)):
            owner = receiver if issubclass(type(receiver), type) else type(receiver)
            was_sent = any(one is owner for one in list(self._objects.values()))
            if not was_sent or not is_own_module(owner.__module__):
                raise ValueError(f"{function.__name__} is not a method of {owner.__name__}")
        return types.MethodType(function, receiver)


class _Assembly:
    """Builds the objects of one encoded tree that has passed validation."""

    def __init__(self, decoder: Decoder, budget: Budget) -> None:
        self._decoder, self._budget = decoder, budget
        self._shared: dict[int | None, Any] = {}
        self._aliased_dicts: list[tuple[Any, Any]] = []

    def run(self, tree: list[Any]) -> Any:
        value = self._value(tree)
        # The aliased `__dict__`s can be checked only now that they are complete.
        for instance, attributes in self._aliased_dicts:
            object.__setattr__(instance, "__dict__", without_hooks(attributes))
        return value

    def _value(self, node: list[Any]) -> Any:
        """Builds the Python object that one serialized node, such as `["set", 1, 2]`, describes."""
        number = None
        if node[0] == "shared":
            _, number, node = node
        tag, shared, budget = node[0], self._shared, self._budget
        if tag == "alias":
            return shared[node[1]]
        parts = (self._value(part) if type(part) is list else part for part in node[1:])
        value: Any
        if tag == TUPLE:
            value = shared[number] = tuple(parts)
        elif tag == "frozenset":
            value = shared[number] = frozenset(budget.key(part) for part in list(parts))
        # A mutable container is registered for aliases before it is filled, so that cycles resolve.
        elif tag == LIST:
            value = shared[number] = []
            value.extend(parts)
        elif tag == DICT:
            value = shared[number] = {}
            for key, entry in zip(parts, parts):
                value[key if type(key) is str else budget.key(key)] = entry
        elif tag == "set":
            value = shared[number] = set()
            for part in parts:
                value.add(budget.key(part))
        elif tag == "instance":
            value = self._instance(parts, (len(node) - 3) // 2, number)
        else:
            arguments = list(parts)
            if tag in CHARGES:
                CHARGES[tag](budget, *arguments)
            value = shared[number] = self._decoder.build(tag, arguments)
        return value

    def _instance(self, parts: Iterator[Any], attribute_count: int, number: int | None) -> Any:
        cls, content = next(parts), next(parts)
        is_missing = type(cls) is _MissingClass
        is_enum = (cls.kind if is_missing else class_kind(cls)) == "enum"
        if content is not None and not is_enum:
            self._budget.spend(copied_bytes(cls, content))
        value = cls.instantiate(content) if is_missing else new_instance(cls, content)
        self._shared[number] = value
        # Enum members exist already, and a result must not modify them.
        if not is_enum:
            for _ in range(attribute_count):
                receive_attribute(value, next(parts), next(parts))
                self._budget.invalidate(value)
            for attributes in parts:
                self._aliased_dicts.append((value, attributes))
        return value
