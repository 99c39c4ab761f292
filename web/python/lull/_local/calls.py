"""Defines `Calls`, the function calls that a pool sends to a worker as one task."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Callable, NamedTuple

from lull._shipping.call_bundle import Invocation

ONE_CALL, CALL_BATCH, STARMAP_CHUNK, MAP_CHUNK, ONE_ITEM = range(5)
"""The kinds of task, which are the values of `Calls.shape`.

In order, a task is a single call, a joblib batch, a chunk of a `starmap`, a chunk of a `map`, or
one item of an `imap`. The result of `ONE_CALL` and `ONE_ITEM` is a single value, and that of the
others is a list.
"""


class Calls(NamedTuple):
    """The calls that a pool hands to a worker as one task. Each call is called a row."""

    shape: int
    function: Callable[..., object]
    rows: Sequence[Any]
    """One entry for each call: an item of a map, or else a tuple `(function, args, kwargs)`."""

    @staticmethod
    def single(
        function: Callable[..., object],
        args: Iterable[object],
        kwargs: Mapping[str, object] | None,
        shape: int = ONE_CALL,
    ) -> Calls:
        return Calls(shape, function, [(function, args, kwargs)])

    @property
    def is_chunk(self) -> bool:
        return self.shape >= STARMAP_CHUNK

    def part(self, start: int, end: int) -> Calls:
        function = self.function if self.is_chunk else self.rows[start][0]
        return Calls(self.shape, function, self.rows[start:end])

    def invocation(self) -> Invocation:
        """Converts the calls to an `Invocation`, the form in which they are sent to donors.

        There must be exactly one call, unless the calls are a chunk of a map.
        """
        if not self.is_chunk:
            [(function, args, kwargs)] = self.rows
            return Invocation(function, tuple(args), dict(kwargs))
        rows = zip(self.rows) if self.shape >= MAP_CHUNK else map(tuple, self.rows)
        return Invocation(self.function, tuple(rows), None)

    def run(self, start: int, end: int) -> list[object]:
        function, rows = self.function, self.rows[start:end]
        if self.shape >= MAP_CHUNK:
            return [function(item) for item in rows]
        if self.shape == STARMAP_CHUNK:
            return [function(*args) for args in rows]
        return [each(*args, **kwargs) for each, args, kwargs in rows]

    def result(self, values: list[object]) -> object:
        return values[0] if self.shape in (ONE_CALL, ONE_ITEM) else values
