"""Cleans up after local pools that the script has dropped without closing them.

As in `subprocess`, that waits until another pool is created or the script exits. A finalizer must
not do it, because the garbage collector runs in any thread, whatever locks that thread holds.
"""

from __future__ import annotations

import atexit
import functools
import weakref

from lull._local.local_side import LocalSide, end_side


@functools.cache
def open_sides() -> dict[LocalSide, weakref.ref[object]]:
    """Returns Lull's state for each pool that awaits cleanup, with a weak reference to the pool."""
    atexit.register(end_open_sides)
    return {}


def end_open_sides(only_dropped: bool = False) -> None:
    """Cleans up after the pools with `local=True` that the script has not closed.

    `only_dropped=True` limits this to pools that have been garbage-collected.
    """
    sides = open_sides()
    for side, pool in sides.copy().items():
        if not (only_dropped and pool()) and sides.pop(side, None) is not None:
            end_side(side)
