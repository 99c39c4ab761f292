"""Holds the calls of one task of a pool, in the form in which the user's pool has them."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any, Callable, NamedTuple

from lull._shipping.call_bundle import Invocation

ONE_CALL, CALL_BATCH, STARMAP_CHUNK, MAP_CHUNK, ONE_ITEM = range(5)
"""The ways in which a task holds its calls: singly, in joblib's batch, or as items of a map.

`ONE_CALL` and `ONE_ITEM` return a value, and the others a list.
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
        """Returns the calls in the form that donors get. Only a map's chunk may hold several."""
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
