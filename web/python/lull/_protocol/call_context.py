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
ITEM_TASK = "lull:task"
"""The only key of an argument that stands for a task of `lull.map`. It has `index` and `args`."""


class CallContext(NamedTuple):
    code: bytes
    """A packed list of increments."""
    changes: list[bytes]
    """Each is a pickled list of values, followed by their slots and the caches they outdate."""
    generators: list[str]
    """The digests of the captured generators. Their positions tell their streams apart."""
    streams: tuple[list[bytes], int]

    @property
    def keys(self) -> list[bytes]:
        """For each source, a key for each call of the chunk. With none, it follows the entropy."""
        return self.streams[0]

    @property
    def repetition(self) -> int:
        """How many equal calls came before it, if it reaches a collection of generators."""
        return self.streams[1]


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
