"""Captures the items of a job as they are at the moment when it is submitted."""

from __future__ import annotations

import contextlib
import itertools
import operator
import pathlib
from collections.abc import Iterable, Sized
from typing import Any

from lull._base.errors import LullError
from lull._options.generated import ITEMS_LIMIT, TABLE_LIMIT, WORKBOOK_LIMIT
from lull._values.encoder import Encoder
from lull._values.registry import UnsupportedValue


class Inputs:
    def __init__(self, rows: Any, table: dict[str, Any]) -> None:
        self.labelled = rows.copy() if hasattr(rows, "iloc") else None
        """A copy of the DataFrame or Series that the items come from, if any."""
        self.items: Any = None
        self.description: dict[str, Any] | None = None
        """The range or table from which the site produces the items, or None if they are sent."""
        if "table" in table:
            if rows is not None:
                raise LullError("Pass either rows or table=, not both.")
            self.description = {**table, "table": _table_file(table["table"])}
        elif rows is None:
            raise LullError(
                'Missing input: call lull.map(fn, rows) or lull.map(fn, table="a.csv").'
            )
        elif table:
            raise LullError(f"{next(iter(table))}= requires table=.")
        elif (
            isinstance(rows, range) and rows.step == 1 and -(2**52) < rows.start < rows.stop < 2**52
        ):
            self.items, self.description = rows, {"range": [rows.start, rows.stop]}
        elif hasattr(rows, "iloc") and hasattr(rows, "columns"):
            if not rows.columns.is_unique:
                raise LullError("The DataFrame has duplicate column names. Rename them.")
            self.items = rows.to_dict("records")
        else:
            self.items = _collect(rows)


def _table_file(name: Any) -> pathlib.Path:
    """Converts the `table=` argument, a CSV file or workbook with an item per row, to a `Path`.

    Raises LullError if the file is too large to be read and sent.
    """
    path = pathlib.Path(name)
    if path.is_file():
        with path.open("rb") as file:
            bytes_max, message = WORKBOOK_LIMIT if file.read(4) == b"PK\3\4" else TABLE_LIMIT
        if path.stat().st_size > bytes_max:
            raise LullError(message)
    return path


class _Fingerprints(Encoder):
    def reference(self, value: Any) -> int:
        return id(value)

    def of(self, value: Any) -> int | None:
        with contextlib.suppress(UnsupportedValue):
            return hash(self.encode(value))
        return None


def _collect(rows: Iterable[Any]) -> list[Any]:
    """Returns the items as a list, and raises if a generator modifies one after yielding it.

    A plain loop would use each item before that change, but a job collects all items first.
    """
    items, marks, fingerprints = list[Any](), dict[int, object](), _Fingerprints({})
    count_max, message = ITEMS_LIMIT
    if operator.length_hint(rows) > count_max or type(rows) in (itertools.count, itertools.cycle):
        raise LullError(message, "too-large")
    if isinstance(rows, Sized):
        return list(rows)
    for item in itertools.islice(rows, count_max + 1):
        if type(item) not in (int, float, str):
            marks[len(items)] = fingerprints.of(item)
        items.append(item)
    if len(items) > count_max:
        raise LullError(message, "too-large")
    for index, mark in marks.items():
        if fingerprints.of(items[index]) != mark:
            raise LullError(f"items[{index}] was modified after it was yielded. Yield a copy.")
    return items
