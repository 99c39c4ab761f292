"""Refuses the objects through which local processes communicate."""

from __future__ import annotations

from typing import Any

from lull._values.registry import UnsupportedValue

_SHARED_STATE = {
    "multiprocessing.connection": "a pipe",
    "multiprocessing.managers": "a manager's object",
    "multiprocessing.queues": "a queue",
    "multiprocessing.shared_memory": "shared memory",
    "multiprocessing.sharedctypes": "shared memory",
    "multiprocessing.synchronize": "a lock or an event",
}


def refuse_shared_state(value: Any) -> None:
    modules = [cls.__module__ for cls in type(value).__mro__]
    if "_ctypes" in modules and hasattr(value, "_wrapper"):
        # A RawValue or a RawArray.
        modules = ["multiprocessing.sharedctypes"]
    if kind := next((_SHARED_STATE[name] for name in modules if name in _SHARED_STATE), None):
        raise UnsupportedValue(
            f"is {kind}, which donors cannot share. Pass and return plain values"
        )
