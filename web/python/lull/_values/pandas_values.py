"""pandas values with their labels and dtypes."""

from __future__ import annotations

import datetime
import re
import sys
from typing import Any, Callable

from lull._errors import warn
from lull._modules import is_installed
from lull._values.registry import NoneType, Reduced, build, register, require_type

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
    extension = _pandas().api.extensions.ExtensionArray
    return require_type(values, (sys.modules["numpy"].ndarray, extension))


def _build_series(values: Any, index: Any, name: Any, attrs: dict[Any, Any]) -> Any:
    # An explicit dtype keeps pandas from inferring another for object columns.
    series = _pandas().Series(_require_column(values), dtype=values.dtype, name=name)
    series.index = require_type(index, _pandas().Index)
    series.attrs = attrs
    return series


def _build_frame(columns: list[Any], index: Any, labels: Any, attrs: dict[Any, Any]) -> Any:
    pandas = _pandas()
    rows = pandas.RangeIndex(len(require_type(index, pandas.Index)))
    series = {at: _build_series(values, rows, None, {}) for at, values in enumerate(columns)}
    frame = pandas.DataFrame(series, index=rows)
    frame.index, frame.columns, frame.attrs = index, require_type(labels, pandas.Index), attrs
    return frame


def _build_index(values: Any, name: Any, frequency: str | None) -> Any:
    index = _pandas().Index(_require_column(values), values.dtype, name=name, tupleize_cols=False)
    if frequency is not None:
        try:
            index = type(index)(index, freq=frequency)
        except ValueError:
            warn(f"An index lost its frequency {frequency!r:.40}, which this pandas does not know.")
    return index


def _build_multi_index(levels: list[Any], codes: list[Any], names: list[Any]) -> Any:
    levels = [require_type(level, _pandas().Index) for level in levels]
    return _pandas().MultiIndex(levels, [_require_column(level) for level in codes], names=names)


def _build_categorical(codes: Any, categories: Any, ordered: bool) -> Any:
    require_type(categories, _pandas().Index)
    return _pandas().Categorical.from_codes(_require_column(codes), categories, ordered)


def _build_times(values: Any, zone: datetime.tzinfo | None) -> Any:
    times = _pandas().array(_require_column(values))
    return times if zone is None else times.tz_localize("UTC").tz_convert(zone)


def _build_extension_array(values: list[Any], dtype: str) -> Any:
    pandas = _pandas()
    if not _EXTENSION_DTYPE.fullmatch(dtype):
        raise ValueError("unexpected dtype")
    if dtype == "str" and pandas.Series([""]).dtype == object:
        # Before pandas 3, text is an object column.
        return pandas.Series(values, dtype=object).to_numpy()
    return pandas.array(values, dtype=dtype)


def _build_timestamp(moment: datetime.datetime, nanosecond: int, unit: str, zone: Any) -> Any:
    def exact(pandas: Any) -> Any:
        stamp = pandas.Timestamp(moment)
        stamp = stamp if zone is None else stamp.tz_convert(zone)
        stamp = stamp.as_unit(unit) if hasattr(stamp, "as_unit") else stamp
        return stamp + pandas.Timedelta(nanosecond, "ns") if nanosecond else stamp

    return _with_pandas(exact, otherwise=moment)


def _build_timedelta(delta: datetime.timedelta, count: int, dtype: str) -> Any:
    return _with_pandas(lambda pd: pd.Timedelta(build("numpy.scalar", dtype, count)), delta)


def _build_missing(name: str) -> Any:
    return _with_pandas(lambda pandas: pandas.NA if name == "NA" else pandas.NaT, otherwise=None)


def _with_pandas(make: Callable[[Any], Any], otherwise: Any) -> Any:
    """Rows of a DataFrame must work as items on a site that does not have pandas."""
    if is_installed("pandas"):
        return make(_pandas())
    warn("pandas is not available here, so its scalars arrive as datetime, timedelta or None.")
    return otherwise


register("pandas.DataFrame", _build_frame, list, object, object, dict)
register("pandas.Series", _build_series, object, object, object, dict)
register("pandas.Index", _build_index, object, object, (str, NoneType))
register("pandas.RangeIndex", lambda of, name: _pandas().RangeIndex(of, name=name), range, object)
register("pandas.MultiIndex", _build_multi_index, list, list, list)
register("pandas.Categorical", _build_categorical, object, object, bool)
register("pandas.times", _build_times, object, (datetime.tzinfo, NoneType))
register("pandas.array", _build_extension_array, list, str)
register("pandas.missing", _build_missing, str)
register(
    "pandas.Timestamp", _build_timestamp, datetime.datetime, int, str, (datetime.tzinfo, NoneType)
)
register("pandas.Timedelta", _build_timedelta, datetime.timedelta, int, str)
register("pandas.Period", lambda _, at, of: _pandas().Period(ordinal=at, freq=of), str, int, str)
register("pandas.Interval", lambda *parts: _pandas().Interval(*parts), object, object, str)
