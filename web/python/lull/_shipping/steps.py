"""The vocabulary in which the client tells a donor's loader how to rebuild objects."""

from __future__ import annotations

import operator
from typing import Any, Callable


def _lull_step(name: str, *arguments: Any) -> Any:
    """Pickles refer to this name, and the loader substitutes its own dispatcher."""
    raise RuntimeError("Only a donor can load this pickle.")


class Step:
    """Unpickles as the result of the loader's method `name`."""

    def __init__(self, name: str, *arguments: Any) -> None:
        self.call = (name, *arguments)

    def __reduce__(self) -> tuple[Any, ...]:
        return _lull_step, self.call

    def then(self, *steps: Any) -> tuple[Any, ...]:
        """A reduction whose `steps` run after the object exists, so they may refer back to it."""
        if not steps:
            return self.__reduce__()
        # Loading the state runs the steps; the state setter has nothing left to do.
        return _lull_step, self.call, steps, None, None, operator.is_


class Lazy:
    """Steps that are computed only when the pickler reaches this point of the stream."""

    def __init__(self, compute: Callable[[], list[Any] | None]) -> None:
        self._compute = compute

    def __reduce__(self) -> tuple[Any, ...]:
        return len, (tuple(self._compute() or ()),)
