"""Pickles code and values for spawned workers, with references to the objects that they have."""

from __future__ import annotations

import types
from collections.abc import Iterable, Sequence
from typing import Any

from lull._base.errors import LullError, held_warnings
from lull._local.origin import OriginMatcher
from lull._shipping.namespaces import Namespaces
from lull._shipping.pickler import JobPickler

_CONTAINER_TYPES = (dict, list, set)


class _PatchNamespaces(Namespaces):
    """Sends only the globals that are asked for, instead of all that a function names."""

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self.is_passive = True
        self._wanted: set[tuple[int, str]] = set()

    def want(self, variables: dict[str, Any], name: str) -> None:
        self._wanted.add((id(variables), name))
        self._bound.discard((id(variables), name))

    def is_bound(self, variables: dict[str, Any], name: str) -> bool:
        return (id(variables), name) not in self._wanted or super().is_bound(variables, name)


class PatchPickler(JobPickler):
    """Pickles by value what spawned workers lack, and writes an address for what they have."""

    namespaces: _PatchNamespaces

    def __init__(self, origin: OriginMatcher, wheels: Sequence[str]) -> None:
        super().__init__(wheels, is_passive=True)
        self.namespaces = _PatchNamespaces(self.requirements, self.order, wheels, self._named)
        self._addresses, self._appended = origin.addresses, 0

    def has(self, value: object) -> bool:
        """Whether workers have this object, because they have imported it or were sent it."""
        return id(value) in self._addresses or id(value) in self.visited

    def is_copied(self, value: object) -> bool:
        """Whether workers were sent a copy of this object, which others must go on sharing."""
        if id(value) not in self.visited or id(value) in self._addresses:
            return False
        # A library's object, such as a logger, may have been pickled as just its name.
        kind: Any = type(value)
        is_data = kind in (object, *_CONTAINER_TYPES) or kind.__hash__ is None
        return is_data or self.has_copy_of(value) or self.namespaces.is_own(kind.__module__)

    def assign_globals(self, places: Iterable[tuple[dict[str, Any], str]]) -> list[object]:
        """Returns the instructions that give workers the script's values of these globals."""
        steps: list[object] = []
        for variables, name in places:
            self.namespaces.want(variables, name)
            steps += self.namespaces.bind(variables, [name])
        return steps

    def assign_attribute(self, cls: type, name: str, value: object) -> list[object]:
        return self._assign(cls, {name: value})

    def append(self, steps: Sequence[object]) -> None:
        """Pickles the steps, and any objects that have been numbered.

        If one of them cannot be sent, it restores the earlier pickle and raises `LullError`. The
        pickler is then of no further use.
        """
        size = self.output.tell()
        try:
            with held_warnings([]):
                if steps:
                    self.dump(steps)
                self.finish([])
            if self.substitutes:
                raise LullError("It reaches a value that cannot be sent.")
        except BaseException as error:
            self.output.seek(size)
            self.output.truncate()
            raise LullError(str(error)) if isinstance(error, Exception) else error from None
        for number in range(self._appended, len(self.objects)):
            if type(one := self.objects[number]) is types.FunctionType:
                self.sent_cells.update(map(id, one.__closure__ or ()))
        self._appended = len(self.objects)

    def persistent_id(self, value: Any) -> object:
        if id(value) in self._addresses:
            return self._addresses[id(value)][0]
        # Pickle does not pass these to `reducer_override`, which notes all other objects.
        if type(value) in _CONTAINER_TYPES:
            self.visited.add(id(value))
        return super().persistent_id(value)

    def _looked_up(self, items: list[Any]) -> list[Any]:
        return []
