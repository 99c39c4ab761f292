"""Reduces results to built-in types, so that local results can be compared with donors'.

For example, the same array may be int32 on donors and int64 here.
"""

from __future__ import annotations

import datetime
import decimal
import enum
import fractions
import math
import pathlib
import types
from collections import deque
from typing import Any, NamedTuple

from lull._base.modules import is_own_module
from lull._values.instances import attributes_of, content_of, defines_hook

# scikit-learn's searches and cross-validations return these with every score.
_FIT_TIMES = {"fit_time", "score_time"}
# Longer text is often an encoded picture, whose bytes differ.
_TEXT_CHARS_MAX = 1000
_ELEMENTS_PER_PART = 100
_SNAPSHOT_DEPTH_MAX = 30
_CONVERTIBLE_TYPES = (str, dict, list, tuple, set, frozenset, deque, enum.Enum, pathlib.PurePath)
_PICKLING_HOOKS = {"__getstate__", "__reduce__", "__reduce_ex__", "__setstate__"}


class Omitted(NamedTuple):
    """A placeholder for a part of a result that is not compared."""

    reason: str


class _KeyLabel(str):
    __repr__ = str.__str__


TOO_LARGE = Omitted("it exceeds the limits on size")
_LEAF_TYPES = {
    *(type(None), bool, int, float, complex, str, decimal.Decimal, fractions.Fraction),
    *(datetime.date, datetime.datetime, datetime.time, datetime.timedelta, Omitted, _KeyLabel),
}


def plain_form(value: Any) -> Any:
    """Converts a value to a built-in type if possible, without converting the values inside it."""
    # Methods come from the class, since a donor chooses the attributes of the instance.
    cls: Any = type(value)
    if cls in _LEAF_TYPES or cls in (dict, list) or issubclass(cls, type):
        return value
    if hasattr(cls, "iloc"):
        is_frame = hasattr(cls, "columns")
        columns = cls.items(value) if is_frame else [("values", value)]
        parts = {"index": value.index, "columns": value.columns if is_frame else None}
        for at, (name, column) in enumerate(columns):
            parts[f"{name}.{at}" if name in parts else name] = type(column).to_numpy(column)
        return parts
    if hasattr(cls, "tolist"):
        elements = cls.tolist(value)
        return elements if type(elements) is cls else plain_form(elements)
    if issubclass(cls, pathlib.PurePath):
        return cls.as_posix(value)
    if issubclass(cls, enum.Enum):
        return plain_form(value._value_)
    if issubclass(cls, dict):
        return dict(dict.items(value))
    if issubclass(cls, (list, tuple, deque)):
        return list(content_of(value))
    if issubclass(cls, (str, set, frozenset)):
        return content_of(value)
    if issubclass(cls, BaseException):
        return repr(value)
    # Records are compared by attributes, as their classes may be missing here or use == on arrays.
    is_record = issubclass(cls, types.SimpleNamespace) or hasattr(cls, "__dataclass_fields__")
    has_equality = any("__eq__" in vars(base) for base in cls.__mro__[:-1])
    return value if has_equality and not is_record else attributes_of(value) or value


def snapshot(value: Any, parts_max: int = 20_000, omits_blobs: bool = True) -> Any:
    """Returns a simplified copy of a value that is limited in size and can go to another process.

    Parts that may differ harmlessly between machines are replaced with `Omitted`.
    """
    parts_left, elements_left = parts_max, parts_max * _ELEMENTS_PER_PART

    def copy(part: Any, depth: int) -> Any:
        nonlocal parts_left, elements_left
        cls, library = type(part), type(part).__module__.partition(".")[0]
        if (parts_left := parts_left - 1) < 0 or depth > _SNAPSHOT_DEPTH_MAX:
            return TOO_LARGE
        if cls in (bytes, bytearray) and not omits_blobs:
            return bytes(part)
        if library in ("numpy", "pandas") and hasattr(cls, "shape"):
            # An empty array or a range may have any length, at no cost to a donor.
            if (extent := math.prod(side or 1 for side in part.shape)) > elements_left:
                return TOO_LARGE
            if hasattr(cls, "to_numpy") and not hasattr(cls, "iloc"):
                return copy(cls.to_numpy(part), depth)
            elements_left -= 0 if library == "pandas" else extent
            if is_numeric_array(part):
                return part.copy()
        elif library == "scipy" and issubclass(cls, dict):
            part = {"x": dict.get(part, "x"), "...": Omitted("it is a solver's diagnostics")}
        elif cls is dict and part.keys() >= _FIT_TIMES:
            part = {**part, **dict.fromkeys(_FIT_TIMES, Omitted("it is the time of a fit"))}
        elif cls not in _LEAF_TYPES and not issubclass(cls, _CONVERTIBLE_TYPES):
            if not _is_plain_class(cls):
                return Omitted(f"it has the type {cls.__name__:.80}")
            part = {"__content__": content_of(part), **attributes_of(part)}
        if type(part := plain_form(part)) in _LEAF_TYPES:
            is_long = omits_blobs and type(part) is str and len(part) > _TEXT_CHARS_MAX
            return Omitted("it is a long text") if is_long else part
        if type(part) not in (list, dict, set, frozenset):
            return copy(part, depth + 1)
        if type(part) is list:
            copies = [copy(one, depth + 1) for one in part[:parts_left]]
            return copies + [TOO_LARGE] * (len(part) - len(copies))
        if len(part) > parts_left:
            return TOO_LARGE
        if type(part) is not dict:
            copies = [copy(one, depth + 1) for one in part]
            return sorted(copies, key=snapshot_label) if parts_left >= 0 else TOO_LARGE
        entries = {}
        for key, one in part.items():
            # Each key has its own limit, because both sides must have all of them.
            label = _KeyLabel(snapshot_label(snapshot(key, parts_max // 1000)))
            entries[label] = (
                Omitted("keys look alike") if label in entries else copy(one, depth + 1)
            )
        return entries

    return copy(value, 0)


def _is_plain_class(cls: type) -> bool:
    """Whether instances of a class can be compared by their attributes.

    This holds for `SimpleNamespace`, and for the user's classes without custom pickling, which
    could change an instance on its way back from a donor.
    """
    own = [base for base in cls.__mro__ if is_own_module(base.__module__)]
    is_plain = not any(defines_hook(base, _PICKLING_HOOKS) for base in own)
    return cls is types.SimpleNamespace or (cls in own and is_plain and not issubclass(cls, type))


def is_numeric_array(value: Any) -> bool:
    is_array = (type(value).__module__, type(value).__name__) == ("numpy", "ndarray")
    return is_array and value.ndim > 0 and value.dtype.kind in "biufc"


def snapshot_label(copy: Any) -> str:
    """Formats a simplified result as text, with rounded floats so that near-equal results match."""
    if type(copy) is list or is_numeric_array(copy):
        return f"({', '.join([snapshot_label(part) for part in plain_form(copy)])})"
    if type(copy) is dict:
        return f"{{{', '.join(sorted(f'{key}: {snapshot_label(copy[key])}' for key in copy))}}}"
    if type(copy) is int and copy.bit_length() > 256:
        return hex(copy)
    return f"{copy:.6g}" if type(copy) is float else repr(copy)
