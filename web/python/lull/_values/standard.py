"""Encodes and rebuilds values of the standard library's types."""

from __future__ import annotations

import array
import collections
import datetime
import decimal
import fractions
import json
import pathlib
import random
import re
import time
import types
import uuid
from typing import Any, Callable

from lull._base.file import File
from lull._base.modules import is_own_module
from lull._values.instances import without_hooks
from lull._values.msgpack import FloatBuffer
from lull._values.registry import Reduced, UnsupportedValue, register
from lull._values.shapes import (
    INTEGER_TUPLE,
    LIST,
    OPAQUE,
    OPAQUE_DICT,
    OPAQUE_LIST,
    STR_SUBCLASS,
    TUPLE,
    Elements,
    NoneType,
    exact_str,
)

_FACTORIES: dict[str, Any] = {
    kind.__name__: kind
    for kind in (bool, int, float, complex, str, bytes, list, tuple, dict, set, frozenset)
    + (collections.Counter, collections.OrderedDict, collections.deque)
    + (decimal.Decimal, fractions.Fraction)
}


def _clock(value: datetime.time | datetime.datetime) -> tuple[int, ...]:
    return value.hour, value.minute, value.second, value.microsecond


def _reduce_datetime(value: datetime.datetime) -> Reduced:
    zone, offset = value.tzinfo, value.utcoffset()
    if offset is not None and hasattr(zone, "localize"):
        # A localized pytz zone acts as a fixed offset.
        zone = datetime.timezone(offset, value.tzname() or "")
    fields = (value.year, value.month, value.day, *_clock(value), value.fold)
    # The offset lets pages show the instant without a time zone database.
    return "datetime", *fields, zone, None if offset is None else offset.total_seconds()


def _reduce_text(value: str) -> Reduced:
    # UTF-16 would merge two adjacent surrogates into one character.
    if re.search(r"[\ud800-\udbff][\udc00-\udfff]", value):
        return "utf-32", value.encode("utf-32-le", "surrogatepass")
    return "str", value.encode("utf-16-le", "surrogatepass")


def _reduce_array(value: array.array[Any]) -> Reduced:
    if value.typecode in "fd":
        return "array", value.typecode, FloatBuffer(value.tobytes(), value.itemsize)
    if value.typecode in "uw":
        return "array", value.typecode, value.tounicode()
    # The size of a C long depends on the platform.
    return "array", value.typecode, value.tolist() if value.typecode in "lL" else value.tobytes()


def _reduce_memoryview(value: memoryview) -> Reduced:
    data = value.tobytes() if value.readonly else bytearray(value)
    return "memoryview", value.format, data, *[value.shape] * (value.ndim != 1)


def _reduce_ordered_dict(value: collections.OrderedDict[Any, Any]) -> Reduced:
    if vars(value):
        raise UnsupportedValue("is an OrderedDict with attributes (use a subclass)")
    return "OrderedDict", dict(value)


def _reduce_zone(zone: datetime.tzinfo) -> Reduced | None:
    """Encodes a time zone by its IANA key or its fixed offset, or returns None if it cannot.

    Zones of pytz and dateutil thereby become their standard-library equivalents.
    """
    key = getattr(zone, "key", None) or getattr(zone, "zone", None)
    key = key or str(getattr(zone, "_filename", "")).partition("zoneinfo/")[2]
    if key:
        return "zone", key
    if type(zone).__module__.startswith(("pytz", "dateutil")) and zone.utcoffset(None) is not None:
        return "timezone", (zone.utcoffset(None),)
    return None


_REDUCERS: dict[type, Callable[[Any], Reduced]] = {
    int: lambda value: ("int", hex(value)),
    str: _reduce_text,
    complex: lambda value: ("complex", value.real, value.imag),
    bytearray: lambda value: ("bytearray", bytes(value)),
    memoryview: _reduce_memoryview,
    range: lambda value: ("range", value.start, value.stop, value.step),
    slice: lambda value: ("slice", value.start, value.stop, value.step),
    array.array: _reduce_array,
    collections.Counter: lambda value: ("Counter", dict(value)),
    collections.OrderedDict: _reduce_ordered_dict,
    collections.defaultdict: lambda value: ("defaultdict", dict(value), value.default_factory),
    collections.deque: lambda value: ("deque", list(value), value.maxlen),
    types.SimpleNamespace: lambda value: ("namespace", dict(vars(value))),
    datetime.date: lambda value: ("date", value.year, value.month, value.day),
    datetime.time: lambda value: ("time", *_clock(value), value.fold, value.tzinfo),
    datetime.datetime: _reduce_datetime,
    datetime.timedelta: lambda value: ("timedelta", value.days, value.seconds, value.microseconds),
    datetime.timezone: lambda value: ("timezone", value.__getinitargs__()),
    type(datetime.date.min.isocalendar()): lambda value: ("iso-week", tuple(value)),
    time.struct_time: lambda value: ("struct_time", tuple(value), value.tm_zone, value.tm_gmtoff),
    decimal.Decimal: lambda value: ("Decimal", str(value)),
    fractions.Fraction: lambda value: ("Fraction", value.numerator, value.denominator),
    uuid.UUID: lambda value: ("UUID", str(value)),
    random.Random: lambda value: ("Random", value.getstate()),
    File: lambda value: ("File", value.name, value.bytes(), value.type),
}


def reduce_standard(value: Any) -> Reduced | None:
    if reducer := _REDUCERS.get(type(value)):
        return reducer(value)
    if isinstance(value, (pathlib.PurePath, datetime.tzinfo)) and is_own_module(
        type(value).__module__
    ):
        return None
    if isinstance(value, pathlib.PurePath):
        if isinstance(value, pathlib.Path):
            return "path", value.as_posix(), "Path"
        return "path", value.as_posix(), type(value).__name__
    if isinstance(value, datetime.tzinfo):
        return _reduce_zone(value)
    if isinstance(value, type) and value in _FACTORIES.values():
        return "type", value.__name__
    return None


def _build_datetime(*parts: Any) -> datetime.datetime:
    *fields, fold, zone, _offset = parts
    return datetime.datetime(*fields).replace(fold=fold, tzinfo=zone)


def _build_time(*parts: Any) -> datetime.time:
    *fields, fold, zone = parts
    return datetime.time(*fields).replace(fold=fold, tzinfo=zone)


def _build_zone(key: str) -> datetime.tzinfo:
    # Imported late, because it reads its search path from the environment when it is imported.
    import zoneinfo

    return zoneinfo.ZoneInfo(exact_str(key))


def _build_timezone(arguments: tuple[Any, ...]) -> datetime.timezone:
    offset, *name = arguments
    return datetime.timezone(offset, *(exact_str(text) for text in name))


def _build_file(name: str, data: bytes, media_type: str) -> File:
    return File(exact_str(name), data, exact_str(media_type))


def _build_random(state: tuple[Any, ...]) -> random.Random:
    generator = random.Random(0)
    generator.setstate(state)
    return generator


_PATHS = {
    "Path": pathlib.Path,
    "PurePosixPath": pathlib.PurePosixPath,
    "PureWindowsPath": pathlib.PureWindowsPath,
}
TIME_ZONE = ("timezone", "zone", "reference", NoneType)
# A newly bound method is not allowed, because looking up a missing key would call it with a `self`
# that the donor chose.
_DEFAULT_FACTORY = ("type", "class", "reference", "instance", NoneType)

register("int", lambda digits: int(digits, 16), str, kind=int)
register("str", lambda data: data.decode("utf-16-le", "surrogatepass"), bytes, kind=str)
register("utf-32", lambda data: data.decode("utf-32-le", "surrogatepass"), bytes, kind=str)
register("floats", lambda data: array.array("d", data).tolist(), bytes)
register("complex", complex, float, float)
register("bytearray", bytearray, bytes)
register(
    "memoryview",
    lambda code, data, *shape: memoryview(data).cast(code, *shape),
    str,
    (bytes, "bytearray"),
    optional=INTEGER_TUPLE,
)
register("range", range, *[(int, bool)] * 3)
register("slice", slice, OPAQUE, OPAQUE, OPAQUE)
register("array", array.array, str, (bytes, str, Elements(LIST, int)))
register("Counter", collections.Counter, OPAQUE_DICT)
register("OrderedDict", collections.OrderedDict, OPAQUE_DICT)
register(
    "defaultdict",
    lambda items, make: collections.defaultdict(make, items),
    OPAQUE_DICT,
    _DEFAULT_FACTORY,
)
register("deque", collections.deque, OPAQUE_LIST, (int, NoneType))
register("namespace", lambda items: types.SimpleNamespace(**without_hooks(items)), OPAQUE_DICT)
register("date", datetime.date, int, int, int)
register("time", _build_time, *[int] * 5, TIME_ZONE)
register("datetime", _build_datetime, *[int] * 8, TIME_ZONE, (float, NoneType))
register("timedelta", datetime.timedelta, int, int, int)
register(
    "timezone", _build_timezone, Elements(TUPLE, ("timedelta", "pandas.Timedelta", STR_SUBCLASS))
)
register(
    "iso-week", lambda parts: datetime.date.fromisocalendar(*parts).isocalendar(), INTEGER_TUPLE
)
register(
    "struct_time",
    lambda at, *zone: time.struct_time((*at, *zone)),
    Elements(TUPLE, OPAQUE),
    OPAQUE,
    OPAQUE,
)
register("zone", _build_zone, STR_SUBCLASS)
register("Decimal", decimal.Decimal, str)
register("Fraction", fractions.Fraction, int, int)
register("UUID", uuid.UUID, str)
register("Random", _build_random, Elements(TUPLE, (int, INTEGER_TUPLE, float, NoneType)))
register("File", _build_file, STR_SUBCLASS, bytes, STR_SUBCLASS)
register("file-path", lambda at, data, *_: File(at.split("/")[-1], data), str, bytes, optional=int)
register("path", lambda text, kind: _PATHS[kind](text), str, str)
register("javascript", lambda _: "<JavaScript value>", bytes)
register("json", lambda text, _shown: json.loads(text), str, str)
register("type", _FACTORIES.__getitem__, str)
