"""Defines the pickled instructions that tell a donor's loader how to rebuild objects."""

from __future__ import annotations

import operator
from typing import Any, Callable


def _lull_step(name: str, *arguments: Any) -> Any:
    """Marks a call of a loader's method in a pickle. The loader substitutes its own dispatcher."""
    raise RuntimeError("Only a donor can load this pickle.")


class Step:
    """An instruction that unpickles as the result of calling the loader's method `name`."""

    def __init__(self, name: str, *arguments: Any) -> None:
        self.call = (name, *arguments)

    def __reduce__(self) -> tuple[Any, ...]:
        return _lull_step, self.call

    def then(self, *steps: Any) -> tuple[Any, ...]:
        """Returns a reduce tuple that creates an object with this step, and then runs `steps`.

        The object exists by then, so `steps` may refer back to it.
        """
        if not steps:
            return self.__reduce__()
        # Loading the state runs the steps; the state setter has nothing left to do.
        return _lull_step, self.call, steps, None, None, operator.is_


class Lazy:
    """A list of steps that is computed only when the pickler reaches this object."""

    def __init__(self, compute: Callable[[], list[Any] | None]) -> None:
        self._compute = compute

    def __reduce__(self) -> tuple[Any, ...]:
        return len, (tuple(self._compute() or ()),)
