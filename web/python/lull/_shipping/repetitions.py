"""Keeps calls that may use the same random generator in a list from drawing the same numbers.

Each call gets a number, its "repetition". With 0, `generators[n]` draws what it would in a loop,
and with any other it is reseeded. The script cannot see which generator a call picks, so it goes by
the calls alone. The result then depends neither on chunks nor on where they run.

A call's repetition is not 0 if an equal call came before it, if another function has had the same
first argument, or if an earlier map has made a call for each generator of the collection.
"""

from __future__ import annotations

import collections
import functools
from collections.abc import Iterator

from lull._base.digests import digest_of
from lull._base.occurrences import Undo
from lull._random.discovery import find_generators
from lull._shipping.call_bundle import Invocation
from lull._shipping.call_seeds import CALLS_COUNTED_MAX, Seed, captured_seed, plain_outline
from lull._shipping.captures import Capture, SentVariables
from lull._shipping.fingerprint import Fingerprint

DERIVED_REPETITION_MIN = 2**52
"""The lower bound of the reseeding numbers that are digests of a call's predecessors.

Smaller ones simply count the equal calls that came before.
"""


class _History:
    """Remembers the calls that could use one list or dictionary of random generators."""

    def __init__(self, *_identity: object) -> None:
        self.turns = 0
        """The count of maps and single calls, from the first with a call for each generator."""
        self._functions: dict[str, list[str]] = {}
        self._places: dict[str, tuple[int, int]] = {}

    def place(self, call: str, function: str, item: str, turn: int) -> tuple[int, int]:
        """Records a call, and returns two numbers that tell it from other users of the generators.

        They are how many other functions had the first argument `item` before this one, and the
        `turn` (the count of maps) in which an equal call first came.
        """
        if len(self._places) >= CALLS_COUNTED_MAX:
            self._functions, self._places = {}, {}
        if function not in (functions := self._functions.setdefault(item, [])):
            functions.append(function)
        return self._places.setdefault(call, (functions.index(function), turn))


_history_of = functools.lru_cache(1024)(_History)


class Repetitions:
    """Numbers the calls of one map, so that generators in a list do not repeat earlier draws.

    Donors reseed those generators with any number but 0. `seed` is from the pool's `seed=` option.
    """

    def __init__(self, seed: Seed | None) -> None:
        self._seed = seed
        self._sizes: dict[Capture, dict[_History, int]] = {}
        self._turns: dict[_History, int] = {}
        self._calls: collections.Counter[_History] = collections.Counter()

    def take(
        self, chunk: Invocation, capture: Capture, sent: SentVariables, undo: Undo | None
    ) -> list[int]:
        """Returns for each call in `chunk` a number that reseeds the generators in lists.

        0 leaves them as they are. Returns [] if the calls can reach no collection of generators.
        """
        values = [variable.seen for variable in capture.variables]
        if not (groups := [value.generators for value in values if len(value.generators) > 1]):
            return []
        counter = self._seed or captured_seed([group[0][0] for group in groups])
        if (sizes := self._sizes.get(capture)) is None:
            sizes = self._sizes[capture] = dict(self._collections_in(values))
        code = [sent.outline(definition).digest for definition in capture.definitions]
        function = digest_of(code, sent.fingerprint(_parts_of(chunk.function)).digest)
        common = digest_of(function, [value.digest for value in values])
        repetitions = []
        for row in chunk.args if chunk.kwargs is None else [chunk.args]:
            call = digest_of(common, sent.fingerprint((row, chunk.kwargs or {})).digest)
            item = sent.fingerprint(row[:1] or chunk.kwargs).digest
            places = [one.place(call, function, item, self._turn(one, sizes[one])) for one in sizes]
            count = counter.repetition(call, undo)
            if any(rank or turn for rank, turn in places):
                digest = digest_of(ascii(plain_outline(chunk.function)), places, count)
                count = DERIVED_REPETITION_MIN + int(digest, 16) % DERIVED_REPETITION_MIN
            repetitions.append(count)
        return repetitions

    def _collections_in(self, values: list[Fingerprint]) -> Iterator[tuple[_History, int]]:
        """Yields the record of calls and the size of each collection of generators in `values`.

        The generators in an object's own attributes are no collection, since each call reseeds
        them.
        """
        for value in values:
            if len(value.generators) > 1 and find_generators([value.value], ())[1]:
                first, state = value.generators[0]
                history = _history_of(self._seed or captured_seed([first]), state)
                yield history, len(value.generators)

    def _turn(self, history: _History, size: int) -> int:
        """Counts a call that can reach a list of `size` generators. Returns this map's number.

        It is 0 until an earlier map has made a call for each generator.
        """
        if history not in self._turns:
            self._turns[history] = history.turns
            history.turns += bool(history.turns)
        self._calls[history] += 1
        if self._calls[history] == size:
            history.turns = history.turns or 1
        return self._turns[history]


def _parts_of(function: object) -> object:
    """Returns the function and the arguments of a partial, and any other callable as it is.

    Equal partials have different pickles once somebody has looked at the attributes of one.
    """
    if type(function) is functools.partial:
        return function.func, function.args, function.keywords
    return function
