"""Finds the random generators that a job's code can reach once it has loaded."""

from __future__ import annotations

import functools
import gc
import itertools
import types
from collections.abc import Container, Iterable, Iterator
from typing import Any, Callable

from lull._base.errors import is_lull_module
from lull._base.generators import is_generator
from lull._base.modules import is_own_module
from lull._values.instances import attributes_of

# A collection whose first elements lead to no generator is taken to be plain data.
_SAMPLE = 32
_NEAREST = 200
_Edges = Callable[[Any], Iterable[Any]]
_ATOMS = frozenset((int, float, str, bytes, bool, type(None)))
_COLLECTIONS = (list, tuple, dict)
_OPAQUE_HOLDERS = (
    *(types.CellType, types.MethodType, types.BuiltinMethodType, types.GeneratorType),
    *(property, type(functools.cache(len))),
)


def find_generators(
    roots: list[Any], ignored: Container[int], limit: int | None = None
) -> tuple[list[Any], list[Any]]:
    """Finds the random generators that can be reached from `roots`, and returns two lists.

    The first list has the generators that all of a job's items share. The second has those that are
    stored with others in a collection, as in `generators[item]`. `ignored` has the ids of
    generators to skip. The search is breadth-first, and stops after `limit` objects.
    """

    def generators(values: Iterable[Any]) -> dict[int, Any]:
        return {id(one): one for one in values if is_generator(one) and id(one) not in ignored}

    found = generators(reachable(roots, limit, _state, _scope, _sample))
    indexed: dict[int, Any] = {}
    for value in reachable(roots if found else [], limit, _state, _scope):
        if generators(reachable(_sample(value), limit, _state, _sample)):
            inside = generators(reachable([value], limit, _state, _contents))
            if len(inside) > 1:
                indexed.update(inside)
    return [one for key, one in found.items() if key not in indexed], list(indexed.values())


def generators_in(value: Any) -> list[Any]:
    """Returns the random generators that a value contains or refers to.

    It runs whenever a job saves a checkpoint, so it visits only the first `_NEAREST` objects.
    """
    return [one for one in reachable([value], _NEAREST, _state, _sample) if is_generator(one)]


def job_variables(value: Any) -> list[Any]:
    """Returns the objects that a value refers to, or an empty list if it is one of Lull's objects.

    Those are skipped because they hold the worker's bookkeeping, which every call changes.
    """
    owner = value if type(value) is types.FunctionType else type(value)
    if is_lull_module(str(owner.__module__)):
        return []
    return [*_state(value), *_scope(value), *_sample(value)]


def reachable(start: Iterable[Any], limit: int | None, *edges: _Edges) -> Iterator[Any]:
    queue, seen = list(start), set[int]()
    for value in queue:
        if type(value) not in _ATOMS and id(value) not in seen:
            seen.add(id(value))
            yield value
            if len(seen) == limit:
                return
            queue += [one for edge in edges for one in edge(value) if type(one) not in _ATOMS]


def _contents(value: Any) -> Any:
    if not issubclass(type(value), _COLLECTIONS):
        return ()
    return dict.values(value) if isinstance(value, dict) else value


def _sample(value: Any) -> Iterable[Any]:
    return itertools.islice(_contents(value), _SAMPLE)


def _state(value: Any) -> Iterable[Any]:
    """Returns what an object itself holds, such as its attributes, closure or defaults."""
    kind = type(value)
    if kind in _COLLECTIONS or issubclass(kind, (type, types.ModuleType)):
        return ()
    # The worker's own bookkeeping would pass for a collection of all generators.
    if is_lull_module(str(kind.__module__)):
        return ()
    if kind is types.FunctionType:
        defaults = [*(value.__defaults__ or ()), *(value.__kwdefaults__ or {}).values()]
        return [*(value.__closure__ or ()), *defaults, *vars(value).values()]
    if kind is functools.partial:
        return [value.func, *value.args, *value.keywords.values()]
    if kind in _OPAQUE_HOLDERS:
        return gc.get_referents(value)
    if kind in (classmethod, staticmethod):
        return [value.__func__]
    return attributes_of(value).values()


def _scope(value: Any) -> Iterable[Any]:
    """Returns an object's class or globals, where the search for random generators continues.

    For one of the user's classes, it returns the attributes and bases.
    """
    kind = type(value)
    if issubclass(kind, type):
        return [*vars(value).values(), *value.__bases__] if is_own_module(value.__module__) else ()
    if kind is not types.FunctionType and not issubclass(kind, types.ModuleType):
        return [kind]
    variables = value.__globals__ if kind is types.FunctionType else vars(value)
    if not is_own_module(variables.get("__name__") or "__main__"):
        return ()
    return [inner for name, inner in variables.items() if not name.endswith("__")]
