"""Decodes values that may come from strangers, and so have a closed list of types."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Callable

from lull._errors import LullError, warn
from lull._values.encoder import DICT, LIST, TUPLE
from lull._values.instances import (
    class_kind,
    field_names,
    find_class,
    is_record_class,
    new_instance,
    set_attribute,
    substitute_class,
)
from lull._values.library_results import register_library_results
from lull._values.msgpack import unpack
from lull._values.nans import nan_for
from lull._values.registry import build, require_type
from lull._values.result_pickles import load_result

register_library_results()

ENCODED_VALUE = "lull:python"
_TABLE_ROW = "lull:row"


class _MissingClass:
    def __init__(self, qualname: str, kind: str, fields: tuple[str, ...]) -> None:
        self.name, self.kind, self.fields = qualname.rpartition(".")[2], kind, fields

    def __repr__(self) -> str:
        return f"<unavailable class {self.name!r}>"

    def instantiate(self, content: Any) -> Any:
        if self.kind == "enum":
            warn(f"The enum {self.name!r:.40} is not available here, so members arrive as values.")
            return content
        base: type = type(content)
        return new_instance(substitute_class(self.name, self.kind, self.fields, base), content)


class Decoder:
    """`objects` are those that were sent with the job, by number."""

    def __init__(
        self, objects: Mapping[int, Any], trusts_donors: Callable[[], bool] | None = None
    ) -> None:
        self._objects, self._trusts_donors = objects, trusts_donors

    def decode(self, data: bytes) -> Any:
        """Raises ImportError if a library is missing, and ValueError if the data is malformed."""
        try:
            return self._value(unpack(data), {})
        except (ImportError, LullError, Warning):
            raise
        except Exception as error:
            raise ValueError(f"The value cannot be decoded: {error!r:.200}") from None

    def unwrap(self, value: Any) -> Any:
        """A value in the gateway's form `encoded`."""
        if isinstance(value, dict) and _TABLE_ROW in value:
            return {name: float(v) if is_float else v for name, v, is_float in value[_TABLE_ROW]}
        is_encoded = isinstance(value, dict) and ENCODED_VALUE in value
        return self.decode(value[ENCODED_VALUE]) if is_encoded else value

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
        return build(tag, *parts)

    def _class(self, number: Any, module: str, qualname: str, kind: str, fields: Any) -> Any:
        if number in self._objects:
            return self._objects[number]
        cls = find_class(module, qualname)
        if cls and self.permits(cls) and (class_kind(cls), field_names(cls)) == (kind, fields):
            return cls
        return _MissingClass(qualname, kind, require_type(fields, tuple))

    def _value(self, node: Any, shared: dict[int | None, Any], number: int | None = None) -> Any:
        """Containers enter `shared` before they are filled, so that cycles resolve."""
        if type(node) is not list:
            return node
        tag = node[0]
        if tag == "shared":
            return self._value(node[2], shared, node[1])
        if tag == "alias":
            return shared[require_type(node[1], int)]
        parts = (self._value(part, shared) if type(part) is list else part for part in node[1:])
        if tag == TUPLE:
            return tuple(parts)
        if tag == "frozenset":
            return frozenset(parts)
        value: Any
        if tag == LIST:
            value = shared[number] = []
            value.extend(parts)
        elif tag == DICT:
            value = shared[number] = {}
            value.update(zip(parts, parts))
        elif tag == "set":
            value = shared[number] = set()
            value.update(parts)
        elif tag == "instance":
            cls, content = next(parts), next(parts)
            is_missing = isinstance(cls, _MissingClass)
            value = cls.instantiate(content) if is_missing else new_instance(cls, content)
            shared[number] = value
            # Enum members exist already, and a result must not modify them.
            if (cls.kind if is_missing else class_kind(cls)) != "enum":
                for _ in range((len(node) - 3) // 2):
                    set_attribute(value, next(parts), next(parts))
                for aliased in parts:
                    object.__setattr__(value, "__dict__", require_type(aliased, dict))
        else:
            value = shared[number] = self.build(tag, list(parts))
        return value
