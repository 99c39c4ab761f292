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
"""A separator in the list of generators' digests that a local worker sends.

The generators after it are seeded from the call's entropy key. If a list has this separator, a
donor leaves alone every generator that is not listed.
"""
UNKNOWN_REPETITION = -1
"""The repetition of a call whose generators in collections cannot be given the states it needs."""
ITEM_TASK = "lull:task"
"""The only key of a dictionary that stands for the `task` argument of an item of `lull.map`.

Its value holds the task's `index` and `args`.
"""

PackedKeys = tuple[list[bytes], int]
"""The stream keys of a chunk, and its repetition.

The list has an entry for each of `RANDOM_SOURCES`, which joins the keys of the chunk's calls. A
source whose entry is empty uses the entropy's keys. If a further entry follows the sources, it has
the repetition of each call.
"""


class RowKeys(NamedTuple):
    """The keys from which the random streams of one call in a chunk are derived."""

    own: dict[str, bytes]
    """The keys of the sources that the script has seeded."""
    entropy: bytes
    """The key of all other sources. If it is empty, they continue the previous call's streams."""
    repetition: int
    """A number that tells the call from earlier ones that may have used the same `generators[n]`.
    """

    def of(self, source: str) -> bytes:
        return self.own.get(source, self.entropy)


def keyed_rows(packed: PackedKeys) -> int:
    """Returns how many calls of a chunk have keys of their own.

    Unseeded calls need none, and continue the streams of the chunk's first call.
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
    """The code that the job does not have yet, as a packed list of increments."""
    changes: list[bytes]
    """The variables whose values differ from the job's.

    Each entry is a pickled list of values, followed by their slots and the caches that they
    outdate.
    """
    generators: list[str]
    """The digests of the captured generators. Their positions tell their streams apart."""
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
    """Wraps the function so that a real task from `create` replaces an `ITEM_TASK` argument."""
    if has_item_task(args):
        return lambda item, task: function(item, create(*task[ITEM_TASK]))
    return function
