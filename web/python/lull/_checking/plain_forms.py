"""Reduces results to built-in types and arrays, so that local ones can be compared with donors'.

For example, the same array may be int32 on donors and int64 here, or a class may be missing.
"""

from __future__ import annotations

import datetime
import decimal
import enum
import fractions
import pathlib
import sys
import types
import uuid
from collections import deque
from typing import Any, NamedTuple

from lull._base.modules import is_own_module
from lull._values.instances import attributes_of, content_of, defines_hook


class Omitted(NamedTuple):
    """A placeholder for a part of a result that is not compared."""

    reason: str


class Fields(dict[str, Any]):
    """The plain form of a dictionary or an object. Each key is the label of the original one."""


# scikit-learn's searches and cross-validations return these with every score.
_FIT_TIMES = dict.fromkeys(("'fit_time'", "'score_time'"), Omitted("it is the time of a fit"))
_SCALAR_TYPES = {
    *(type(None), bool, int, float, complex, str, bytes, bytearray, uuid.UUID),
    *(datetime.date, datetime.datetime, datetime.time, datetime.timedelta),
    *(decimal.Decimal, fractions.Fraction),
}
_FINAL_TYPES = {*_SCALAR_TYPES, list, range, Fields, Omitted}
_PICKLING_HOOKS = {"__getstate__", "__reduce__", "__reduce_ex__", "__setstate__"}
_LABEL_DEPTH_MAX = 8


def plain_form(value: Any) -> Any:
    """Converts the top level of a value, but not the values inside it.

    Ranges and arrays stay as they are, since a donor's may have any length at no cost to the donor.
    """
    # Methods come from the class, since a donor chooses the attributes of the instance.
    cls: Any = type(value)
    library = str(cls.__module__).partition(".")[0]
    if cls in _FINAL_TYPES or is_array(value):
        return value
    if library == "pandas" or hasattr(cls, "iloc"):
        return plain_form(_pandas_form(value))
    if library == "numpy" and hasattr(cls, "mask"):
        return plain_form({"values": cls.filled(value), "mask": value.mask})
    if library == "numpy" and hasattr(cls, "ndim"):
        array = sys.modules["numpy"].asarray(value)
        # `item` leaves a longdouble as it is.
        return (
            array
            if array.ndim
            else plain_form(complex(value) if array.dtype.char in "gG" else array.item())
        )
    if issubclass(cls, dict):
        fields = Fields({plain_label(key): one for key, one in dict.items(value)})
        if library == "scipy":
            return plain_form(
                {"x": fields.get("'x'"), "...": Omitted("it is a solver's diagnostics")}
            )
        return Fields({**fields, **_FIT_TIMES}) if fields.keys() >= _FIT_TIMES.keys() else fields
    if issubclass(cls, (set, frozenset)):
        return sorted(content_of(value), key=plain_label)
    if issubclass(cls, (list, tuple, deque)) or library == "array":
        return list(value if library == "array" else content_of(value))
    if issubclass(cls, pathlib.PurePath):
        return cls.as_posix(value)
    if issubclass(cls, enum.Enum):
        return plain_form(value._value_)
    if issubclass(cls, BaseException):
        return [cls.__name__, content_of(value)]
    if _is_record(cls):
        return plain_form({"__content__": content_of(value), **attributes_of(value)})
    return Omitted(f"it has the type {cls.__name__:.80}")


def _pandas_form(value: Any) -> Any:
    cls: Any = type(value)
    if hasattr(cls, "columns"):
        columns = [(name, column.array) for name, column in cls.items(value)]
        parts = {"index": value.index, "columns": value.columns}
        for at, (name, column) in enumerate(columns):
            parts[f"{name}.{at}" if name in parts else name] = column
        return parts
    if hasattr(cls, "iloc"):
        return {"index": value.index, "name": value.name, "values": value.array}
    if hasattr(cls, "names"):
        is_range = cls.__name__ == "RangeIndex"
        values = range(value.start, value.stop, value.step) if is_range else cls.to_numpy(value)
        return {"values": values, "names": [*value.names], "freq": getattr(value, "freq", None)}
    if hasattr(cls, "categories") and hasattr(cls, "codes"):
        return {"codes": value.codes, "categories": value.categories, "ordered": value.ordered}
    if hasattr(cls, "shape"):
        return cls.to_numpy(value)
    if hasattr(cls, "kwds"):
        # An offset's calendar only repeats its holidays and its weekmask.
        return {**value.kwds, "calendar": None, "kind": cls.__name__, "n": value.n}
    is_scalar = cls.__name__ in (
        "Interval",
        "NAType",
        "NaTType",
        "Period",
        "Timedelta",
        "Timestamp",
    )
    return str(value) if is_scalar else Omitted(f"it has the type {cls.__name__:.80}")


def _is_record(cls: type) -> bool:
    """Whether instances of a class can be compared by their attributes.

    A class with custom pickling could change an instance on its way back from a donor.
    """
    own = [base for base in cls.__mro__ if is_own_module(base.__module__)]
    is_plain = not any(defines_hook(base, _PICKLING_HOOKS) for base in own)
    is_known = issubclass(cls, types.SimpleNamespace) or hasattr(cls, "__dataclass_fields__")
    return (is_known or cls in own) and is_plain and not issubclass(cls, type)


def is_array(value: Any) -> bool:
    return (type(value).__module__, type(value).__name__) == ("numpy", "ndarray") and value.ndim > 0


def plain_copy(value: Any, copies: dict[int, tuple[Any, Any]] | None = None) -> Any:
    """Converts all levels of a value, so that it can go to another process."""
    copies = {} if copies is None else copies
    if id(value) in copies:
        return copies[id(value)][1]
    form = plain_form(value)
    if type(form) is Fields:
        copies[id(value)] = value, (fields := Fields())
        fields.update((key, plain_copy(one, copies)) for key, one in form.items())
        return fields
    if type(form) is list or (is_array(form) and form.dtype.hasobject):
        copies[id(value)] = value, (parts := list[Any]())
        parts.extend(plain_copy(one, copies) for one in form)
        return parts
    return form.copy() if is_array(form) else form


def plain_label(value: Any, depth: int = _LABEL_DEPTH_MAX) -> str:
    """Formats a key or an element of a set in the same way here and on donors."""
    form = plain_form(value) if depth else None
    if type(form) is list:
        return f"({', '.join(plain_label(part, depth - 1) for part in form)})"
    if type(form) is Fields:
        return repr({key: plain_label(form[key], depth - 1) for key in sorted(form)})
    # Python refuses to print a huge integer in decimal.
    if type(form) is int and form.bit_length() > 256:
        return hex(form)
    return f"{form:.12g}" if type(form) is float else repr(form)
