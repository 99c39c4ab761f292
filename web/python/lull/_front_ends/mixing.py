"""Turns a `lull.Pool` or `lull.Executor` with `local=True` into an extended standard pool."""

from __future__ import annotations

from typing import Any

from lull._options.options import Options


def become(pool: Any, local: Any, options: Options, *args: Any, **kwargs: Any) -> None:
    """Mixes the class `local` into `pool`, and initializes that part with the arguments.

    The pool stays an instance of its class, which may be the user's subclass with its own methods.
    """
    own = type(pool)
    pool.__class__ = local if issubclass(local, own) else type(own.__name__, (own, local), {})
    pool._options = options
    local.__init__(pool, *args, **kwargs)
