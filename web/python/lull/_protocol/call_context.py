"""What a pool's call brings besides its function and arguments."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Collection, Sequence
from typing import Any, Callable, NamedTuple

from lull._protocol.effects import has_only

ENTROPY, CAPTURED = "entropy", "captured"
RANDOM_SOURCES = ("random", "numpy.random", ENTROPY, CAPTURED)
"""The default generators, the system's entropy, and the generators in the code's variables."""
STREAM_KEY_BYTES = 8
UNNAMED_FOLLOW = "unnamed"
"""In the digests that a local worker sends, this precedes the generators that follow the entropy.
A donor then leaves any generator alone that is not listed."""
UNKNOWN_REPETITION = -1
"""The generators in collections cannot be given the states that the call needs."""
ITEM_TASK = "lull:task"
"""The only key of an argument that stands for a task of `lull.map`. It has `index` and `args`."""

PackedKeys = tuple[list[bytes], int]
"""For each source, a key for each call of the chunk. A source without any follows the entropy.

The number is the chunk's repetition. If a further entry follows the sources, it has each call's.
"""


class RowKeys(NamedTuple):
    """What the streams of one call of a chunk follow from."""

    own: dict[str, bytes]
    """The keys of the sources that the script has seeded."""
    entropy: bytes
    """If this is empty, the other sources continue the streams of the call before."""
    repetition: int
    """Tells it from the earlier calls that may have drawn from the same `generators[n]`."""

    def of(self, source: str) -> bytes:
        return self.own.get(source, self.entropy)


def keyed_rows(packed: PackedKeys) -> int:
    """Unseeded calls of a chunk need no keys of their own, and continue the first's streams."""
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
    code: bytes
    """A packed list of increments."""
    changes: list[bytes]
    """Each is a pickled list of values, followed by their slots and the caches they outdate."""
    generators: list[str]
    """The digests of the captured generators. Their positions tell their streams apart."""
    streams: PackedKeys


def lacks_task(function: Any, args: Sequence[Any], kwargs: Collection[str] = ()) -> bool:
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


def has_item_task(args: Sequence[Any]) -> bool:
    return len(args) == 2 and has_only(args[1], ITEM_TASK)


def with_item_task(function: Any, args: Sequence[Any], create: Callable[[int, Any], Any]) -> Any:
    if has_item_task(args):
        return lambda item, task: function(item, create(*task[ITEM_TASK]))
    return function
