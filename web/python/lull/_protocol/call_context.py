"""Defines the data that is sent to a donor with a pool's call, besides function and arguments."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Collection, Sequence
from typing import Any, Callable, NamedTuple

from lull._protocol.effects import has_only

ENTROPY, CAPTURED = "entropy", "captured"
RANDOM_SOURCES = ("random", "numpy.random", ENTROPY, CAPTURED)
"""The names of the sources from which a call can get random numbers.

They are the global generators of `random` and `numpy.random`, the system's entropy, and the
generator objects in the script's variables.
"""
STREAM_KEY_BYTES = 8
UNNAMED_FOLLOW = "unnamed"
"""A separator in the list of random generators that a local worker sends to donors with a call.

Those before it get the call's seed for the script's generators (`CAPTURED`), those after it get the
seed for unseeded ones (`ENTROPY`), and unlisted ones are not reseeded.
"""
UNDECIDED, BOUND = "undecided", "bound"
"""Flags that follow the digests of a call's generators, if the user has not chosen `streams`.

`BOUND` says that the first generator is seeded, and belongs to the mapped function itself.
"""
UNKNOWN_REPETITION = -1
"""A value of `RowKeys.repetition` that makes a donor refuse the call, so that it runs locally.

A local worker sends it if the call may use a list or dictionary of random generators, and the
states that the donor gets for them would give other numbers than the call would draw locally.
"""
ITEM_TASK = "lull:task"
"""Marks the placeholder that is sent for `task` when `lull.map` calls `fn(item, task)`.

The real object is built from the placeholder, which is `{ITEM_TASK: (index, args)}`.
"""

# The list has an entry for each of `RANDOM_SOURCES`, with the calls' seeds concatenated. An empty
# entry means that the seeds of `ENTROPY` apply. The number is the `RowKeys.repetition` of all the
# calls, unless a further entry gives one for each call. If the pool has an initializer, a last
# entry has a tag for each call, which `InitializerSeeds` replaces.
PackedKeys = tuple[list[bytes], int]
"""The random seeds of a chunk of calls, in the compact form that is sent to donors."""


class RowKeys(NamedTuple):
    """The bytes from which the random generators of one call in a chunk are seeded."""

    own: dict[str, bytes]
    """Maps each source of random numbers that the script has seeded to this call's seed for it.

    A source is a name such as "numpy.random".
    """
    entropy: bytes
    """The call's seed for all random generators that the script has not seeded.

    If it is empty, those generators continue from where the previous call left them.
    """
    repetition: int
    """A number that tells this call from earlier ones that may use the same listed generator.

    It keeps two calls that both draw from `generators[3]`, say, from getting the same numbers. It
    is 0 for a first use, and random generators in lists or dictionaries then draw what they would
    in a plain loop. Any other value, as when an equal call came before, is used to reseed them.
    """

    def of(self, source: str) -> bytes:
        return self.own.get(source, self.entropy)


def keyed_rows(packed: PackedKeys) -> int:
    """Returns how many calls at the start of a chunk are sent with their own random seeds."""
    # Any further calls need no seeds, and continue drawing where the previous call stopped.
    return max(len(keys) for keys in packed[0]) // STREAM_KEY_BYTES


def row_keys(packed: PackedKeys, row: int) -> RowKeys:
    lists, repetition = packed
    parts = [keys[row * STREAM_KEY_BYTES : (row + 1) * STREAM_KEY_BYTES] for keys in lists]
    own = {source: key for source, key in zip(RANDOM_SOURCES, parts) if key}
    if len(parts) > len(RANDOM_SOURCES) and (count := parts[len(RANDOM_SOURCES)]):
        repetition = int.from_bytes(count, "little")
    entropy = own.pop(ENTROPY, b"")
    return RowKeys(own, entropy, repetition)


class CallContext(NamedTuple):
    """The extra code, changed variables and random seeds that are sent with a pool's call."""

    code: bytes
    """The code that this call needs and that was not sent with the job, in encoded form."""
    # Each entry is a pickled list: the new values, then the addresses of their variables, and then
    # the cached functions whose caches must be cleared.
    changes: list[bytes]
    """The script's variables whose values have changed since they were sent with the job."""
    generators: list[str]
    """Digests that identify the random generators in the variables that the call uses.

    A generator's position in this list goes into its seed, so that each draws different numbers.
    """
    streams: PackedKeys


def lacks_task(
    function: Callable[..., object], args: Sequence[object], kwargs: Collection[str] = ()
) -> bool:
    """Whether `function` has a required `task` parameter, and the call omits only that argument."""
    inner = function
    while isinstance(inner, functools.partial):
        inner = inner.func
    try:
        # Reading a signature takes longer than many calls.
        if "task" not in inspect.unwrap(inner).__code__.co_varnames:
            return False
        signature = inspect.signature(function, follow_wrapped=False)
        signature.bind(*args, **dict.fromkeys(kwargs), task=None)
        return signature.parameters["task"].default is signature.empty
    except Exception:
        return False


def has_item_task(args: Sequence[object]) -> bool:
    return len(args) == 2 and has_only(args[1], ITEM_TASK)


def with_item_task(
    function: Callable[..., Any], args: Sequence[object], create: Callable[[int, Any], object]
) -> Callable[..., Any]:
    """Wraps `fn(item, task)` so that it gets a real `task`, not the placeholder that was sent.

    `task` is the optional second argument of a function passed to `lull.map`. The placeholder holds
    only the item's index and the map's `args=`. `create(index, args)` builds the real object, with
    methods such as `progress()` and `log()`.

    If `args` has no placeholder, the function is returned unchanged.
    """
    if has_item_task(args):
        return lambda item, task: function(item, create(*task[ITEM_TASK]))
    return function
