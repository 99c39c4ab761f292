"""Keeps calls that use the same random generator in a list from drawing the same numbers.

Each call gets a number, its "repetition". If that is 0, `generators[n]` draws what it would in a
plain loop. Any other number reseeds the generator. Lull cannot see in advance which generator a
call picks, so the number depends only on the calls made so far, not on how they are chunked or
where they run.

A call's repetition is not 0 if an equal call came before it, if another function was called with
the same first argument, or if an earlier map made as many calls as the list has generators.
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

# A call that picks a random generator from a list reseeds it, so as not to repeat earlier draws. It
# uses a count of equal calls, or a hash if another function or map may have drawn from the list.
DERIVED_REPETITION_MIN = 2**52
"""The lowest repetition number that is made from a hash of a call's function and history.

Other repetition numbers count equal calls (0, 1, 2...), so the two kinds never collide.
"""


class _History:
    """Remembers the calls that could use one list or dictionary of random generators."""

    def __init__(self, *_identity: object) -> None:
        self.turns = 0
        """How many maps have used this list of random generators, so each gets different draws.

        Counting starts once a map has made enough calls to have used every generator.
        """
        self._functions: dict[str, list[str]] = {}
        self._places: dict[str, tuple[int, int]] = {}

    def place(self, call: str, function: str, item: str, turn: int) -> tuple[int, int]:
        """Records a call, and returns (rank, turn), which keep its random draws apart from others'.

        The rank is how many other functions got this first argument (`item`) before `function` did.
        After `f(3)`, it is 1 for `g(3)`, since both might use their argument as an index into the
        same list of generators. The turn identifies the map that first made this call or an equal
        one.
        """
        if len(self._places) >= CALLS_COUNTED_MAX:
            self._functions, self._places = {}, {}
        if function not in (functions := self._functions.setdefault(item, [])):
            functions.append(function)
        return self._places.setdefault(call, (functions.index(function), turn))


_history_of = functools.lru_cache(1024)(_History)


class Repetitions:
    """Gives each call of a map a number that keeps it from repeating another's random draws.

    This concerns captured variables such as a global list `rngs`, from which a call picks
    `rngs[item]`. With 0, the generators keep their states. Donors reseed them with any other
    number: the count of earlier equal calls, or a hash if another function or map may have drawn
    from them. `seed` comes from the pool's `seed=` option.
    """

    def __init__(self, seed: Seed | None) -> None:
        self._seed = seed
        self._sizes: dict[Capture, dict[_History, int]] = {}
        self._turns: dict[_History, int] = {}
        self._calls: collections.Counter[_History] = collections.Counter()

    def take(
        self, chunk: Invocation, capture: Capture, sent: SentVariables, undo: Undo | None
    ) -> list[int]:
        """Returns a number for each call, with which donors reseed lists of random generators.

        This keeps two calls from drawing the same random numbers. 0 means no reseeding, and the
        result is [] if the calls use no list or dictionary of generators.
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
        """Yields a `_History` and a size for each list or dict of random generators in `values`.

        The history records which of the pool's calls could have drawn from that collection.
        Generators that are plain attributes of an object are skipped, since every call reseeds
        those anyway.
        """
        for value in values:
            if len(value.generators) > 1 and find_generators([value.value], ())[1]:
                first, state = value.generators[0]
                history = _history_of(self._seed or captured_seed([first]), state)
                yield history, len(value.generators)

    def _turn(self, history: _History, size: int) -> int:
        """Counts a call, and returns this map's turn at the generators that `history` is for.

        `size` is the list's length. The turn is 0, which causes no reseeding, until an earlier map
        has made `size` calls and so may have used every generator. Later maps get 1, 2 and so on,
        and therefore new draws.
        """
        if history not in self._turns:
            self._turns[history] = history.turns
            history.turns += bool(history.turns)
        self._calls[history] += 1
        if self._calls[history] == size:
            history.turns = history.turns or 1
        return self._turns[history]


def _parts_of(function: object) -> object:
    """Unpacks a `functools.partial` into its function and arguments, to get a stable digest.

    Equal partials can have different pickles once the `__dict__` of one has been read. Any other
    callable is returned unchanged.
    """
    if type(function) is functools.partial:
        return function.func, function.args, function.keywords
    return function
