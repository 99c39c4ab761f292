"""Tells cheaply whether calls have changed a job's variables."""

from __future__ import annotations

import types
from typing import Any

from lull._random.discovery import job_variables, reachable
from lull._traces.variables import CACHE_WRAPPER

_SNAPSHOT_OBJECTS = 5_000
_FUNCTIONS = (types.FunctionType, types.MethodType)


class Snapshot:
    """A shallow snapshot of a job's variables, to detect later whether a call has changed them."""

    def __init__(self, roots: list[Any]) -> None:
        nearest = reachable(roots, _SNAPSHOT_OBJECTS, job_variables)
        self._parts = [(one, _parts(one)) for one in nearest]
        cached = [one.__wrapped__ for one, _ in self._parts if type(one) is CACHE_WRAPPER]
        self.cached_code = {one.__code__ for one in cached if type(one) in _FUNCTIONS}

    def has_changed(self) -> bool:
        for value, (size, children) in self._parts:
            new_size, new_children = _parts(value)
            if new_size != size or [id(c) for c in new_children] != [id(c) for c in children]:
                return True
        return False


def _parts(value: Any) -> tuple[int, list[Any]]:
    if type(value) is CACHE_WRAPPER:
        return value.cache_info().currsize, []
    size = len(value) if type(value) in (list, tuple, dict, set) else 0
    return size, job_variables(value)
