"""Turns a `lull.Pool` or `lull.Executor` with `local=True` into a standard process pool.

The standard pool's class is extended, so that donors can help.
"""

from __future__ import annotations

from typing import Any

from lull._options.options import Options


def become(pool: Any, local: Any, options: Options, *args: Any, **kwargs: Any) -> None:
    """Changes the class of `pool` to inherit from `local`, and calls `local.__init__` on it.

    The pool remains an instance of its original class, which may be the user's subclass with its
    own methods.
    """
    own = type(pool)
    pool.__class__ = local if issubclass(local, own) else type(own.__name__, (own, local), {})
    pool._options = options
    local.__init__(pool, *args, **kwargs)
