"""Defines `Results`, the list that `map` returns."""

from __future__ import annotations

import dataclasses
from collections.abc import Iterable
from typing import Any

from lull._base.errors import ItemError, LullError, UnsentValueItemError
from lull._checking.cross_check import LocalRun, mismatches, run_of_module
from lull._checking.sampling import sample
from lull._shipping.bundle import needs_task


class Results(list[Any]):
    """A list of the function's return values, in input order."""

    _items: Any = None
    """The input items of a map with `local=True`, which has no job to fetch them from."""

    def __init__(
        self, values: Iterable[Any] = (), job: Any = None, labelled: Any = None, items: Any = None
    ) -> None:
        super().__init__(values)
        self.job = job
        self._labelled, self._items = labelled, items
        self._original = tuple(self)

    def cross_check(self, count: int = 3) -> Results:
        """Computes `count` items again in this process, and raises LullError if a result differs.

        Results can differ because donors run a 32-bit Python, with their own versions of libraries.
        Returns this list.
        """
        if count < 1:
            raise LullError("cross_check() needs at least one item.")
        finished = [at for at, one in enumerate(self._original) if not isinstance(one, ItemError)]
        if not finished or self._items is not None:
            return self
        bundle = getattr(self.job, "bundle", None)
        if bundle is None:
            raise LullError("Only the process that submitted a function can cross-check it.")
        if self.job.outputs and self.job.outputs.session.rules.needs_layout:
            raise LullError("A job with outputs=, strict= or mirror= has no cross_check().")
        items = self.job.inputs()
        indices = [finished[at] for at in sorted(sample(len(finished), count))]
        cases = {index: (items[index], self._original[index]) for index in indices}
        if found := mismatches(_local_run(bundle.local_function), bundle.local_args, cases):
            error = LullError("\n".join(found), "mismatch")
            error.results = self
            raise error
        return self

    def to_pandas(self) -> Any:
        """Returns a DataFrame with a row per item: the item's columns, followed by its result's."""
        import pandas

        if self.job is None and self._items is None:
            return pandas.DataFrame({"result": self})
        now, before = [id(one) for one in self], [id(one) for one in self._original]
        if len(now) != len(before) or (now != before and sorted(now) == sorted(before)):
            raise LullError("The results were reordered or resized, and no longer match the items.")
        columns: dict[str, Any] = {}

        def add(name: str, prefix: str, values: list[Any]) -> None:
            while name in columns:
                name = prefix + name
            # Beside a gap or a float, pandas would round large integers.
            has_large = any(type(value) is int and abs(value) > 2**53 for value in values)
            is_mixed = has_large and not all(type(value) is int for value in values)
            columns[name] = pandas.Series(values, dtype=object if is_mixed else None)

        sources = {"result": list(self)}
        if isinstance(self._labelled, pandas.DataFrame):
            columns.update(self._labelled.reset_index(drop=True).rename(columns=str).items())
        else:
            sources = {"item": self.job.inputs() if self.job else self._items, **sources}
        for label, values in sources.items():
            rows = [_as_row(value) for value in values]
            if all(row is not None for row in rows):
                for name in dict.fromkeys(name for row in rows for name in row):
                    add(str(name), f"{label}_", [type(row).get(row, name) for row in rows])
            else:
                add(label, f"{label}_", [None if isinstance(v, ItemError) else v for v in values])
        if any(isinstance(value, ItemError) for value in self):
            add("error", "item_", [str(v) if isinstance(v, ItemError) else None for v in self])
        frame = pandas.DataFrame(columns)
        if self._labelled is not None:
            frame.index = self._labelled.index
        return frame


def raise_first_failure(results: Results) -> None:
    if failures := [outcome for outcome in results if isinstance(outcome, ItemError)]:
        first = failures[0]
        first.results = results
        if len(failures) > 1:
            count = f"{len(failures)} of {len(results)} items failed"
            first.args = (f"{first} ({count}; see .results)",)
        raise first


def refuse_if_nothing_could_run(results: Results) -> None:
    """Raises if all items failed, and at least one needed a value that could not be sent.

    Such a function cannot run on donors, so this is an error even with `return_exceptions`.
    """
    refused = (one for one in results if isinstance(one, UnsentValueItemError))
    unsent = next((one for one in refused if one.name == "UnsentValueError"), None)
    if unsent is not None and all(isinstance(one, ItemError) for one in results):
        refusal = LullError(f"No item could be computed. {unsent}")
        refusal.results = results
        raise refusal from unsent


def _local_run(function: Any) -> LocalRun:
    if isinstance(function, str):
        return run_of_module(function)
    return function if needs_task(function) else lambda item, _: function(item)


def _as_row(value: Any) -> Any:
    if isinstance(value, ItemError):
        return {}
    if dataclasses.is_dataclass(value):
        return {field.name: getattr(value, field.name) for field in dataclasses.fields(value)}
    # Methods come from the class, since a donor chooses the attributes of the instance.
    cls = type(value)
    if cls.__name__ == "Series" and hasattr(cls, "to_dict") and value.index.is_unique:
        return None if type(value.index).__name__ == "RangeIndex" else cls.to_dict(value)
    return value if isinstance(value, dict) else None
