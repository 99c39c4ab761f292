"""Encodes and rebuilds pandas values, with their labels and dtypes."""

from __future__ import annotations

import datetime
import re
import sys
from typing import Any, Callable

from lull._base.errors import warn
from lull._base.modules import is_installed
from lull._values.budget import Budget
from lull._values.numpy_values import OBJECT_ARRAY, PLAIN_ARRAY, PLAIN_VIEW, array_of, charge_arrays
from lull._values.registry import Reduced, add_signature, build, register, require_subclass
from lull._values.shapes import (
    LIST,
    OPAQUE,
    OPAQUE_DICT,
    OPAQUE_LIST,
    STR_SUBCLASS,
    TUPLE,
    Elements,
    Entries,
    NoneType,
)
from lull._values.standard import TIME_ZONE

_EXTENSION_DTYPE = re.compile(
    r"U?Int\d+|Float\d+|boolean|str|string|(period|interval|Sparse)\[[\w\[\],./+: -]*\]"
)


def reduce_pandas(value: Any) -> Reduced | None:
    pandas = sys.modules.get("pandas")
    kind = type(value)
    if pandas is None or not str(kind.__module__).startswith("pandas"):
        return None
    if kind is pandas.DataFrame:
        columns = [_column(column) for _, column in value.items()]
        return "pandas.DataFrame", columns, value.index, value.columns, *_metadata(value)
    if kind is pandas.Series:
        return "pandas.Series", _column(value), value.index, value.name, *_metadata(value)
    if kind is pandas.RangeIndex:
        return "pandas.RangeIndex", range(value.start, value.stop, value.step), value.name
    if kind is pandas.MultiIndex:
        return "pandas.MultiIndex", list(value.levels), list(value.codes), list(value.names)
    if isinstance(value, pandas.Index):
        frequency = value.freq if value.dtype.kind in "Mm" else None
        return "pandas.Index", _column(value), value.name, frequency
    if isinstance(value, pandas.api.extensions.ExtensionArray):
        return _reduce_extension_array(value, pandas)
    if kind is vars(pandas.offsets).get(kind.__name__):
        return _reduce_offset(value)
    return _reduce_pandas_scalar(value, pandas)


def _metadata(value: Any) -> list[Any]:
    return [dict(value.attrs)] + ([] if value.flags.allows_duplicate_labels else [False])


def _reduce_offset(offset: Any) -> Reduced:
    """Encodes a frequency by its arguments, since its name omits holidays and opening hours."""
    options = dict(offset.kwds)
    for name in options.keys() & {"start", "end"}:
        options[name] = tuple(f"{time:%H:%M}" for time in options[name])
    if (calendar := options.pop("calendar", None)) is not None:
        options["holidays"] = sys.modules["numpy"].array(options["holidays"], "M8[D]")
        options["calendar"] = calendar.weekmask, calendar.holidays
    elif "holidays" in options:
        del options["holidays"]
    return "pandas.offset", type(offset).__name__, int(offset.n), offset.normalize, options


def _column(labelled: Any) -> Any:
    is_numpy = isinstance(labelled.dtype, sys.modules["numpy"].dtype)
    return labelled.to_numpy() if is_numpy else labelled.array


def _reduce_extension_array(value: Any, pandas: Any) -> Reduced | None:
    if type(value) is pandas.Categorical:
        return "pandas.Categorical", value.codes.copy(), value.categories, bool(value.ordered)
    if type(value) in (pandas.arrays.DatetimeArray, pandas.arrays.TimedeltaArray):
        zone = getattr(value, "tz", None)
        return "pandas.times", (value if zone is None else value.tz_convert(None)).to_numpy(), zone
    if _EXTENSION_DTYPE.fullmatch(str(value.dtype)):
        return "pandas.array", list(value.astype(object)), str(value.dtype)
    return None


def _reduce_pandas_scalar(value: Any, pandas: Any) -> Reduced | None:
    if value is pandas.NA or value is pandas.NaT:
        return "pandas.missing", "NA" if value is pandas.NA else "NaT"
    if type(value) is pandas.Timestamp:
        moment = value.to_pydatetime(warn=False)
        return "pandas.Timestamp", moment, value.nanosecond, getattr(value, "unit", "ns"), value.tz
    if type(value) is pandas.Timedelta:
        return (
            "pandas.Timedelta",
            value.to_pytimedelta(),
            int(value.asm8.view("i8")),
            value.asm8.dtype.str,
        )
    if type(value) is pandas.Period:
        return "pandas.Period", str(value), value.ordinal, value.freqstr
    if type(value) is pandas.Interval:
        return "pandas.Interval", value.left, value.right, value.closed
    return None


def _pandas() -> Any:
    import pandas

    return pandas


def _require_column(values: Any) -> Any:
    if values.ndim != 1 or values.dtype.kind == "V":
        raise ValueError("malformed column")
    return values


def _explicit_dtype(values: Any) -> Any:
    """Returns the dtype to pass to pandas for a NumPy array, or None for an extension array.

    Without it, pandas would inspect the elements of an object column to infer another dtype.
    """
    return values.dtype if isinstance(values, sys.modules["numpy"].ndarray) else None


def _require_zone(zone: Any) -> Any:
    """Returns the time zone in a donor's result, and raises if it is not really a tzinfo."""
    # A donor could refer to any object that was sent with the job in its place.
    return require_subclass(zone, datetime.tzinfo)


def with_metadata(value: Any, attrs: dict[Any, Any], allows_duplicates: bool = True) -> Any:
    value.attrs, value.flags.allows_duplicate_labels = attrs, allows_duplicates
    return value


def _build_series(values: Any, index: Any, name: Any, *metadata: Any) -> Any:
    series = _pandas().Series(_require_column(values), dtype=_explicit_dtype(values), name=name)
    series.index = index
    return with_metadata(series, *metadata)


def _build_frame(columns: list[Any], index: Any, labels: Any, *metadata: Any) -> Any:
    pandas = _pandas()
    rows = pandas.RangeIndex(len(index))
    series = {at: _build_series(values, rows, None, {}) for at, values in enumerate(columns)}
    frame = pandas.DataFrame(series, index=rows)
    frame.index, frame.columns = index, labels
    return with_metadata(frame, *metadata)


def _build_index(values: Any, name: Any, frequency: Any) -> Any:
    dtype = _explicit_dtype(values)
    index = _pandas().Index(_require_column(values), dtype, name=name, tupleize_cols=False)
    try:
        return index if frequency is None else type(index)(index, freq=frequency)
    except ValueError:
        # Jobs that were stored before 0.7 have only the frequency's name.
        if type(frequency) is not str:
            raise
        warn(f"An index lost its frequency {frequency!r:.40}, which this pandas does not know.")
        return index


def _build_offset(name: str, count: int, normalize: bool, options: dict[str, Any]) -> Any:
    offsets = _pandas().offsets
    if not issubclass(cls := vars(offsets)[name], offsets.BaseOffset):
        raise ValueError("unknown frequency")
    if "calendar" in options:
        options["calendar"] = sys.modules["numpy"].busdaycalendar(*options["calendar"])
        options["holidays"] = list(options["holidays"])
    return cls(count, normalize, **options)


def _build_multi_index(levels: list[Any], codes: list[Any], names: list[Any]) -> Any:
    # pandas would report this with the repr of every label.
    if not all(level.is_unique for level in levels):
        raise ValueError("malformed index")
    return _pandas().MultiIndex(levels, [_require_column(level) for level in codes], names=names)


def _build_categorical(codes: Any, categories: Any, ordered: bool) -> Any:
    return _pandas().Categorical.from_codes(_require_column(codes), categories, ordered)


def _build_times(values: Any, zone: datetime.tzinfo | None) -> Any:
    times = _pandas().array(_require_column(values))
    return times if zone is None else times.tz_localize("UTC").tz_convert(_require_zone(zone))


def _build_extension_array(values: list[Any], dtype: str) -> Any:
    pandas = _pandas()
    if _SPARSE_OBJECTS.fullmatch(dtype):
        return _build_sparse_objects(array_of(values, object), dtype)
    if _TEXT_DTYPE.fullmatch(dtype):
        for value in values:
            if type(value) not in (float, NoneType, type(pandas.NA)):
                require_subclass(value, str)
        values = array_of(values, object)
    if dtype == "str" and pandas.Series([""]).dtype == object:
        # Before pandas 3, text is an object column.
        return pandas.Series(values, dtype=object).to_numpy()
    return pandas.array(values, dtype=dtype)


def _build_sparse_objects(values: Any, dtype: str) -> Any:
    """Builds a sparse array of objects.

    pandas would try to convert the elements, so it gets placeholders that are replaced afterwards.
    """
    placeholders = values.copy()
    placeholders[~_pandas().isna(values)] = object()
    sparse = _pandas().array(placeholders, dtype=dtype)
    sparse.sp_values[:] = values[sparse.sp_index.indices]
    return sparse


def _build_timestamp(moment: datetime.datetime, nanosecond: int, unit: str, zone: Any) -> Any:
    def exact(pandas: Any) -> Any:
        stamp = pandas.Timestamp(moment)
        stamp = stamp if zone is None else stamp.tz_convert(_require_zone(zone))
        stamp = stamp.as_unit(unit) if hasattr(stamp, "as_unit") else stamp
        return stamp + pandas.Timedelta(nanosecond, "ns") if nanosecond else stamp

    return _with_pandas(exact, otherwise=moment)


def _build_timedelta(delta: datetime.timedelta, count: int, dtype: str) -> Any:
    return _with_pandas(lambda pd: pd.Timedelta(build("numpy.scalar", dtype, count)), delta)


def _build_interval(left: Any, right: Any, closed: str) -> Any:
    return _pandas().Interval(_plain_endpoint(left), _plain_endpoint(right), closed)


def _plain_endpoint(value: Any) -> Any:
    """Returns an interval's endpoint as a plain number, Timestamp or Timedelta.

    For example, a member of an IntEnum becomes an int.
    """
    pandas, cls = _pandas(), type(value)
    if cls in (pandas.Timestamp, pandas.Timedelta) or issubclass(cls, sys.modules["numpy"].number):
        return value
    return float.__float__(value) if issubclass(cls, float) else int.__int__(value)


def _build_missing(name: str) -> Any:
    return _with_pandas(lambda pandas: pandas.NA if name == "NA" else pandas.NaT, otherwise=None)


def _with_pandas(make: Callable[[Any], Any], otherwise: Any) -> Any:
    """Returns `make(pandas)`, or warns and returns `otherwise` if pandas is not installed.

    The rows of a DataFrame must work as items even on a site that does not have pandas.
    """
    if is_installed("pandas"):
        return make(_pandas())
    warn("pandas is not available here, so its scalars arrive as datetime, timedelta or None.")
    return otherwise


def _charge_series(budget: Budget, values: Any, index: Any, name: Any, *rest: Any) -> None:
    _charge_index(budget, values, name)
    _charge_uniqueness(budget, rest[1:], index)


def _charge_index(budget: Budget, values: Any, name: Any, *_: Any) -> None:
    charge_arrays(budget, values)
    budget.key(name)


def _charge_frame(budget: Budget, columns: Any, index: Any, *rest: Any) -> None:
    charge_arrays(budget, *columns)
    _charge_uniqueness(budget, rest[2:], index, rest[0])


def _charge_uniqueness(budget: Budget, flags: tuple[Any, ...], *indexes: Any) -> None:
    # pandas hashes the labels of a value that allows no duplicates.
    for index in indexes if flags else ():
        budget.labels(index)


def _charge_offset(budget: Budget, *parts: Any) -> None:
    for option in parts[-1].values():
        for part in option if type(option) is tuple else [option]:
            budget.spend(64 * (part.size if hasattr(part, "itemsize") else 1))


def _charge_multi_index(budget: Budget, levels: Any, codes: Any, names: Any) -> None:
    charge_arrays(budget, *codes)
    budget.key(tuple(names))
    for level in levels:
        budget.labels(level)


def _charge_categorical(budget: Budget, codes: Any, categories: Any, _ordered: bool) -> None:
    charge_arrays(budget, codes)
    budget.labels(categories)


# This excludes string subtypes, which can claim any width, and dateutil zones, which can name any
# file.
_TYPED_EXTENSION = re.compile(
    r"(?!.*dateutil)(U?Int\d+|Float\d+|boolean|period\[[\w-]+\]|(interval|Sparse)\["
    r"(bool|(u?int|float|complex|datetime|timedelta)\d+)([\[,][\w\[\],./+: -]*)?\])"
)
_TEXT_DTYPE = re.compile("str|string")
_SPARSE_OBJECTS = re.compile(r"Sparse\[object(, [\w.+-]*)?\]")
_ENDPOINT = (int, float, "numpy.scalar", "pandas.Timestamp", "pandas.Timedelta")
_MISSING_CELL = (float, NoneType, "pandas.missing")
_TYPED_CELL = (
    *_ENDPOINT,
    *_MISSING_CELL,
    bool,
    "complex",
    "datetime",
    "timedelta",
    "pandas.Period",
    "pandas.Interval",
)
_COLUMN = (
    PLAIN_ARRAY,
    PLAIN_VIEW,
    OBJECT_ARRAY,
    "pandas.Categorical",
    "pandas.times",
    "pandas.array",
)
_INDEX = ("pandas.Index", "pandas.RangeIndex", "pandas.MultiIndex")
_FREQUENCY = ("pandas.offset", str, NoneType)
_OFFSET_PART = (bool, int, float, str, NoneType, "timedelta", "pandas.Timedelta", PLAIN_ARRAY)
_OFFSET_OPTIONS = Entries(
    str, (*_OFFSET_PART, "numpy.scalar", Elements(TUPLE, _OFFSET_PART), Elements(LIST, (bool, int)))
)

register(
    "pandas.DataFrame",
    _build_frame,
    Elements(LIST, _COLUMN),
    _INDEX,
    _INDEX,
    OPAQUE_DICT,
    charge=_charge_frame,
    optional=bool,
)
register(
    "pandas.Series",
    _build_series,
    _COLUMN,
    _INDEX,
    OPAQUE,
    OPAQUE_DICT,
    charge=_charge_series,
    optional=bool,
)
register("pandas.Index", _build_index, _COLUMN, OPAQUE, _FREQUENCY, charge=_charge_index)
register("pandas.offset", _build_offset, str, int, bool, _OFFSET_OPTIONS, charge=_charge_offset)
register(
    "pandas.RangeIndex",
    lambda of, name: _pandas().RangeIndex(of, name=name),
    "range",
    OPAQUE,
    charge=lambda budget, _, name: budget.key(name),
)
register(
    "pandas.MultiIndex",
    _build_multi_index,
    Elements(LIST, _INDEX),
    Elements(LIST, PLAIN_ARRAY),
    OPAQUE_LIST,
    charge=_charge_multi_index,
)
register(
    "pandas.Categorical", _build_categorical, PLAIN_ARRAY, _INDEX, bool, charge=_charge_categorical
)
register(
    "pandas.times",
    _build_times,
    PLAIN_ARRAY,
    TIME_ZONE,
    charge=lambda budget, values, _: charge_arrays(budget, values),
)
register("pandas.array", _build_extension_array, Elements(LIST, _TYPED_CELL), _TYPED_EXTENSION)
add_signature("pandas.array", Elements(LIST, (*STR_SUBCLASS, *_MISSING_CELL)), _TEXT_DTYPE)
add_signature("pandas.array", OPAQUE_LIST, _SPARSE_OBJECTS)
register("pandas.missing", _build_missing, str)
register("pandas.Timestamp", _build_timestamp, "datetime", int, str, TIME_ZONE)
register("pandas.Timedelta", _build_timedelta, "timedelta", int, re.compile(r"<m8\[[mun]?s\]"))
register("pandas.Period", lambda _, at, of: _pandas().Period(ordinal=at, freq=of), str, int, str)
register("pandas.Interval", _build_interval, *[(*_ENDPOINT, "instance")] * 2, str)
