"""Defines what a pool's call brings to a donor besides its function and arguments."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Collection, Sequence
from typing import Any, Callable, NamedTuple

from lull._protocol.effects import has_only

ENTROPY, CAPTURED = "entropy", "captured"
RANDOM_SOURCES = ("random", "numpy.random", ENTROPY, CAPTURED)
"""The sources of a call's random numbers.

They are the two default generators, the system's entropy, and the generators in the code's
variables.
"""
STREAM_KEY_BYTES = 8
UNNAMED_FOLLOW = "unnamed"
"""A separator in the list of random generators that a local worker sends with a call.

A donor seeds the generators after it from the call's general key, the one for unseeded numbers. If
a list has this separator, a donor leaves alone every generator that is not listed.
"""
UNKNOWN_REPETITION = -1
"""Marks a call for which a donor cannot get the states of generators in lists or dictionaries.

It takes the place of `RowKeys.repetition`, and makes the call fail on the donor.
"""
ITEM_TASK = "lull:task"
"""The only key of a dictionary that stands for the `task` argument of an item of `lull.map`.

Its value holds the task's `index` and `args`.
"""

PackedKeys = tuple[list[bytes], int]
"""The keys that seed the random generators for a chunk of calls, and a `RowKeys.repetition`.

The list has an entry for each of `RANDOM_SOURCES`, which joins the keys of the chunk's calls. A
source whose entry is empty uses the keys of `ENTROPY`. If a further entry follows the sources, it
has a repetition for each call.
"""


class RowKeys(NamedTuple):
    """The bytes from which the random generators of one call in a chunk are seeded."""

    own: dict[str, bytes]
    """The key of each source of randomness that the script has seeded, such as "numpy.random"."""
    entropy: bytes
    """The key for all unseeded random generators. If it is empty, they go on from the last call."""
    repetition: int
    """Tells the call from earlier ones that may have used the same generator in a collection.

    Two calls that draw from `generators[3]`, say, then get different numbers.
    """

    def of(self, source: str) -> bytes:
        return self.own.get(source, self.entropy)


def keyed_rows(packed: PackedKeys) -> int:
    """Returns how many calls of a chunk have keys of their own to seed random generators with.

    Unseeded calls need none, and go on drawing where the previous call stopped.
    """
    return max(len(keys) for keys in packed[0]) // STREAM_KEY_BYTES


def row_keys(packed: PackedKeys, row: int) -> RowKeys:
    lists, repetition = packed
    parts = [keys[row * STREAM_KEY_BYTES : (row + 1) * STREAM_KEY_BYTES] for keys in lists]
    own = {source: key for source, key in zip(RANDOM_SOURCES, parts) if key}
    if len(parts) > len(RANDOM_SOURCES):
        repetition = int.from_bytes(parts[-1], "little")
    entropy = own.pop(ENTROPY, b"")
    return RowKeys(own, entropy, repetition)


class CallContext(NamedTuple):
    """The code, variables and random keys that travel with a pool's call."""

    code: bytes
    """The code that this call needs and the job does not have yet, as an encoded list of parts."""
    changes: list[bytes]
    """The variables whose values have changed since they were sent with the job.

    Each entry is a pickled list of values, followed by the variables that they belong in and the
    caches that they make stale.
    """
    generators: list[str]
    """Digests that identify the random generators in the code's variables.

    Each generator's position in this list gives it numbers of its own.
    """
    streams: PackedKeys


def lacks_task(
    function: Callable[..., object], args: Sequence[object], kwargs: Collection[str] = ()
) -> bool:
    """Whether `task` is a required parameter, and the only one that the call leaves out."""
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
    """Wraps an item's function so that it gets a real `task` argument, made by `create`.

    That replaces the dictionary which stands for it in `args`. Without one, nothing is wrapped.
    """
    if has_item_task(args):
        return lambda item, task: function(item, create(*task[ITEM_TASK]))
    return function
