"""Pickles sets in a fixed order, since their usual order depends on hashes that vary by run."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any


def sorted_elements(elements: Iterable[Any]) -> list[Any]:
    return sorted(elements, key=_sort_key)


def _sort_key(value: Any) -> str:
    if isinstance(value, (tuple, frozenset)):
        keys = [_sort_key(part) for part in value]
        return f"({','.join(keys if isinstance(value, tuple) else sorted(keys))})"
    cls: Any = type(value)
    try:
        # The default repr contains a memory address, which varies by run.
        return repr(vars(value) if cls.__repr__ is object.__repr__ else value)
    except Exception:
        # Any order is correct. At worst, the set has a different digest in another run.
        return ""


class _SortedSet:
    def __init__(self, value: set[Any] | frozenset[Any]) -> None:
        self._value = value

    def __reduce__(self) -> tuple[Any, ...]:
        elements = tuple(sorted_elements(self._value))
        if type(self._value) is frozenset:
            return frozenset, (elements,)
        # The set is filled after its creation, since its elements may refer to it.
        return set, (), elements, None, None, set.update


class SortedSets:
    """Provides persistent ids for sets. Each id pickles in sorted order, and loads as the set.

    Picklers use it in `persistent_id`, the only hook that pickle calls for sets.
    """

    def __init__(self) -> None:
        self._substitutes: dict[int, _SortedSet] = {}

    def substitute(self, value: Any) -> object:
        return self._substitutes.setdefault(id(value), _SortedSet(value))
