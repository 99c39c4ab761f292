"""Compares results without the user's help, so it must pass over every harmless difference.

A snapshot is a bounded copy of a result in built-in types and arrays, which can leave its process.
`...` stands for a part that is not compared.
"""

from __future__ import annotations

import cmath
import collections
import datetime
import decimal
import enum
import fractions
import itertools
import math
import pathlib
import re
import sys
import types
from collections.abc import Iterator
from typing import Any

from lull._base.modules import is_own_module
from lull._values.instances import attributes_of

_PARTS_MAX = 20_000
_KEY_PARTS_MAX = 16
_ARRAY_ELEMENTS_MAX = 2_000_000
_SNAPSHOT_DEPTH_MAX = 30
# Longer text is often an encoded picture, whose bytes differ.
_TEXT_CHARS_MAX = 1000
# Wide enough for float32, and for solvers that stop one step sooner.
_RELATIVE_ERROR = 1e-4
_ABSOLUTE_ERROR = 1e-7
_EXACT_TYPES = (
    *(datetime.date, datetime.datetime, datetime.time, datetime.timedelta),
    *(decimal.Decimal, fractions.Fraction),
)
_DECIMAL_IN_TEXT = re.compile(r"(-?\d+(?:\.\d*)?e[-+]?\d+|-?\d+\.\d*)")
_PLATFORM_IN_TEXT = re.compile(r"0x[\da-fA-F]+|,\s+dtype=u?int(32|64)|(?<=int)(32|64)")

Difference = tuple[str, Any, Any]
"""A path such as `result['sums'][2]`, the value on donors, and the value here."""


class _Snapshot:
    def __init__(self, parts_max: int = _PARTS_MAX) -> None:
        self._parts_left, self._elements_left = parts_max, _ARRAY_ELEMENTS_MAX

    def of(self, value: Any, depth: int = 0) -> Any:
        """Methods come from the class, since a donor chooses the attributes of the instance."""
        cls: Any = type(value)
        self._parts_left -= 1
        if self._parts_left < 0 or depth > _SNAPSHOT_DEPTH_MAX:
            return ...
        if value is None or cls in (bool, int, float, complex, *_EXACT_TYPES):
            return value
        if issubclass(cls, str):
            return str.__str__(value) if str.__len__(value) <= _TEXT_CHARS_MAX else ...
        if issubclass(cls, pathlib.PurePath):
            return cls.as_posix(value)
        if issubclass(cls, enum.Enum):
            return self.of(value._value_, depth + 1)
        if cls.__module__.partition(".")[0] in ("numpy", "pandas"):
            return self._of_numeric_type(cls, value, depth + 1)
        if issubclass(cls, dict):
            # The rest of a solver's record tells how it got there.
            is_record = cls.__module__.startswith("scipy.")
            pairs = (pair for pair in dict.items(value) if not is_record or pair[0] == "x")
            return self._of_pairs(pairs, dict.__len__(value), depth + 1)
        for base in (list, tuple, collections.deque, set, frozenset):
            if issubclass(cls, base):
                return self._of_elements(base, value, depth + 1)
        if cls is types.SimpleNamespace or _is_plain_class(cls):
            return self.of(attributes_of(value), depth + 1)
        return ...

    def _of_elements(self, base: Any, value: Any, depth: int) -> Any:
        size, is_set = base.__len__(value), base in (set, frozenset)
        first = itertools.islice(base.__iter__(value), self._parts_left)
        copies = [self.of(element, depth) for element in first]
        if is_set:
            return sorted(copies, key=_label) if self._parts_left >= 0 else ...
        return copies + [...] * (size - len(copies))

    def _of_pairs(self, pairs: Iterator[tuple[Any, Any]], size: int, depth: int) -> Any:
        if size > self._parts_left:
            return ...
        # Keys are outside the limit, because both sides must have all of them.
        labelled = [(_label(_Snapshot(_KEY_PARTS_MAX).of(key)), v) for key, v in pairs]
        counts = collections.Counter(label for label, _ in labelled)
        return {label: self.of(v, depth) for label, v in labelled if counts[label] == 1}

    def _of_numeric_type(self, cls: Any, value: Any, depth: int) -> Any:
        numpy = sys.modules["numpy"]
        if issubclass(cls, numpy.generic):
            return self.of(cls.item(value), depth)
        is_array = cls is numpy.ndarray
        if not is_array and not (hasattr(cls, "to_numpy") and hasattr(cls, "__len__")):
            return ...
        # An empty array or a range may have any length, at no cost to a donor.
        extent = math.prod(side or 1 for side in value.shape)
        if extent > self._elements_left:
            return ...
        if hasattr(cls, "iloc"):
            columns = cls.items(value) if hasattr(cls, "columns") else [("values", value)]
            first = itertools.islice(columns, self._parts_left)
            arrays = {label: type(column).to_numpy(column) for label, column in first}
            return self.of({"index": value.index, **arrays}, depth)
        if not is_array:
            return self.of(cls.to_numpy(value), depth)
        self._elements_left -= extent
        if value.dtype.kind in "biufc" and value.ndim:
            return value.copy()
        is_small = extent <= self._parts_left and value.itemsize <= 4 * _TEXT_CHARS_MAX
        return self.of(value.tolist(), depth) if is_small else ...


def _is_plain_class(cls: type) -> bool:
    """With its own pickling, an instance changes on its way back."""
    own = [base for base in cls.__mro__ if is_own_module(base.__module__)]
    hooks = {"__getstate__", "__reduce__", "__reduce_ex__", "__setstate__"}
    is_plain = all(hooks.isdisjoint(vars(base)) for base in own)
    return cls in own and is_plain and not issubclass(cls, type)


def snapshot(value: Any) -> Any:
    return _Snapshot().of(value)


def _label(copy: Any) -> str:
    if type(copy) is list:
        return f"({', '.join(_label(part) for part in copy)})"
    if type(copy) is dict:
        return f"{{{', '.join(sorted(f'{key}: {_label(part)}' for key, part in copy.items()))}}}"
    if type(copy) is int and copy.bit_length() > 256:
        return hex(copy)
    return f"{copy:.6g}" if type(copy) is float else repr(copy)


def _is_array(copy: Any) -> bool:
    return type(copy).__module__ == "numpy"


def stable_part(first: Any, second: Any) -> Any:
    """What two snapshots of one computation have in common. Durations, for example, vary."""
    if type(first) is not type(second):
        return ...
    if type(first) is dict:
        is_alike = first.keys() == second.keys()
        return {key: stable_part(first[key], second[key]) for key in first} if is_alike else ...
    if type(first) is list:
        is_alike = len(first) == len(second)
        return [stable_part(*pair) for pair in zip(first, second)] if is_alike else ...
    if _is_array(first):
        return first if (first.shape, first.tobytes()) == (second.shape, second.tobytes()) else ...
    return first if first == second or (first != first and second != second) else ...


def first_difference(remote: Any, local: Any, path: str = "result") -> Difference | None:
    if remote is ... or local is ...:
        return None
    if _are_steps_of_one_run(remote, local):
        return None
    if _is_array(remote) and _is_array(local):
        return _array_difference(remote, local, path)
    remote, local = (one.tolist() if _is_array(one) else one for one in (remote, local))
    pairs: Any
    if type(remote) is type(local) is dict and remote.keys() == local.keys():
        pairs = ((key, remote[key], local[key]) for key in local)
    elif type(remote) is type(local) is list and len(remote) == len(local):
        pairs = zip(itertools.count(), remote, local)
    elif type(remote) is type(local) is list:
        return f"len({path})", len(remote), len(local)
    else:
        return None if _agree(remote, local) else (path, remote, local)
    found = (first_difference(there, here, f"{path}[{key}]") for key, there, here in pairs)
    difference = next(filter(None, found), None)
    # Sets, ties and the files of a folder come in another order on donors.
    if difference and type(local) is list and _is_reordered(remote, local):
        return None
    return difference


def _are_steps_of_one_run(remote: Any, local: Any) -> bool:
    """Rounding may give a solver a step more or less on its way between the same ends."""
    if not all(type(one) is list or _is_array(one) for one in (remote, local)):
        return False
    there, here = (one.ravel() if _is_array(one) else one for one in (remote, local))
    if len(there) == len(here) or not 0.75 * len(here) < len(there) < 1.25 * len(here):
        return False
    ends = [snapshot([one[0], one[-1]]) for one in (there, here)]
    return type(ends[1][1]) not in (bool, int, str) and first_difference(ends[0], ends[1]) is None


def _is_reordered(remote: list[Any], local: list[Any]) -> bool:
    """Of a list that was cut short, this cannot be ruled out unless the places hold numbers."""
    there, here = (sorted(_label(part) for part in one) for one in (remote, local))
    return there == here or (local[-1] is ... and type(local[0]) not in (int, float, type(...)))


def _array_difference(remote: Any, local: Any, path: str) -> Difference | None:
    numpy = sys.modules["numpy"]
    if remote.shape != local.shape:
        return f"{path}.shape", remote.shape, local.shape

    def mismatched(there: Any, here: Any) -> Any:
        if here.dtype.kind in "biu" and there.dtype.kind in "biu":
            return there != here
        # An element that should be zero has the rounding error of the largest.
        scale = float(numpy.abs(here[numpy.isfinite(here)]).max(initial=0))
        error = max(_ABSOLUTE_ERROR, scale * _RELATIVE_ERROR / 10)
        return ~numpy.isclose(there, here, _RELATIVE_ERROR, error, equal_nan=True)

    with numpy.errstate(all="ignore"):
        places = mismatched(remote, local)
        if (
            not places.any()
            or not mismatched(*(numpy.sort(a, None) for a in (remote, local))).any()
        ):
            return None
    place = numpy.unravel_index(places.argmax(), local.shape)
    path += "".join(f"[{at}]" for at in place)
    return path, remote[place].item(), local[place].item()


def _agree(remote: Any, local: Any) -> bool:
    kinds = {type(remote), type(local)}
    if kinds == {str}:
        return remote == local or _texts_agree(remote, local)
    if kinds <= {int, float, complex} and kinds != {int}:
        try:
            is_close = cmath.isclose(
                remote, local, rel_tol=_RELATIVE_ERROR, abs_tol=_ABSOLUTE_ERROR
            )
        except OverflowError:
            return False
        return is_close or (cmath.isnan(remote) and cmath.isnan(local))
    return kinds.isdisjoint((list, dict)) and (remote == local or _label(remote) == _label(local))


def _texts_agree(remote: str, local: str) -> bool:
    def words(text: str) -> list[Any]:
        parts = _DECIMAL_IN_TEXT.split(_PLATFORM_IN_TEXT.sub("", text))
        nested = (
            [float(p)] if at % 2 else re.findall(r"-?\w+|\S", p) for at, p in enumerate(parts)
        )
        return [word for part in nested for word in part]

    there, here = words(remote), words(local)
    ordered = (sorted(one, key=_label) for one in (there, here))
    return len(there) == len(here) and any(
        all(a == b or (type(a) is float and _agree(a, b)) for a, b in zip(*pair))
        for pair in ((there, here), ordered)
    )
