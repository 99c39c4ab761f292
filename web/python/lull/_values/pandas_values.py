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
    Elements,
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
        return "pandas.DataFrame", columns, value.index, value.columns, dict(value.attrs)
    if kind is pandas.Series:
        return "pandas.Series", _column(value), value.index, value.name, dict(value.attrs)
    if kind is pandas.RangeIndex:
        return "pandas.RangeIndex", range(value.start, value.stop, value.step), value.name
    if kind is pandas.MultiIndex:
        return "pandas.MultiIndex", list(value.levels), list(value.codes), list(value.names)
    if isinstance(value, pandas.Index):
        frequency = value.freqstr if value.dtype.kind in "Mm" else None
        return "pandas.Index", _column(value), value.name, frequency
    if isinstance(value, pandas.api.extensions.ExtensionArray):
        return _reduce_extension_array(value, pandas)
    return _reduce_pandas_scalar(value, pandas)


def _column(labelled: Any) -> Any:
    is_numpy = isinstance(labelled.dtype, sys.modules["numpy"].dtype)
    return labelled.to_numpy() if is_numpy else labelled.array


def _reduce_extension_array(value: Any, pandas: Any) -> Reduced | None:
    if type(value) is pandas.Categorical:
        return "pandas.Categorical", value.codes, value.categories, bool(value.ordered)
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


def _build_series(values: Any, index: Any, name: Any, attrs: dict[Any, Any]) -> Any:
    series = _pandas().Series(_require_column(values), dtype=_explicit_dtype(values), name=name)
    series.index = index
    series.attrs = attrs
    return series


def _build_frame(columns: list[Any], index: Any, labels: Any, attrs: dict[Any, Any]) -> Any:
    pandas = _pandas()
    rows = pandas.RangeIndex(len(index))
    series = {at: _build_series(values, rows, None, {}) for at, values in enumerate(columns)}
    frame = pandas.DataFrame(series, index=rows)
    frame.index, frame.columns, frame.attrs = index, labels, attrs
    return frame


def _build_index(values: Any, name: Any, frequency: str | None) -> Any:
    dtype = _explicit_dtype(values)
    index = _pandas().Index(_require_column(values), dtype, name=name, tupleize_cols=False)
    if frequency is not None:
        try:
            index = type(index)(index, freq=frequency)
        except ValueError:
            warn(f"An index lost its frequency {frequency!r:.40}, which this pandas does not know.")
    return index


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


def _charge_series(budget: Budget, values: Any, _index: Any, name: Any, _attrs: Any) -> None:
    _charge_index(budget, values, name)


def _charge_index(budget: Budget, values: Any, name: Any, *_: Any) -> None:
    charge_arrays(budget, values)
    budget.key(name)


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

register(
    "pandas.DataFrame",
    _build_frame,
    Elements(LIST, _COLUMN),
    _INDEX,
    _INDEX,
    OPAQUE_DICT,
    charge=lambda budget, columns, *_: charge_arrays(budget, *columns),
)
register(
    "pandas.Series", _build_series, _COLUMN, _INDEX, OPAQUE, OPAQUE_DICT, charge=_charge_series
)
register("pandas.Index", _build_index, _COLUMN, OPAQUE, (str, NoneType), charge=_charge_index)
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
