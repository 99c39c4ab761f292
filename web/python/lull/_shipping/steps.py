"""Defines the pickled instructions that tell a donor's loader how to rebuild objects."""

from __future__ import annotations

import operator
from typing import Any, Callable


def _lull_step(name: str, *arguments: Any) -> Any:
    """Stands in a pickle for a call of the `Loader` method `name`, and raises if really called.

    A donor's unpickler recognises this function by its name, and calls the loader instead.
    """
    raise RuntimeError("Only a donor can load this pickle.")


class Step:
    """An instruction for donors, in a job's pickle: unpickling it calls `Loader`'s method `name`.

    For example, `Step("library", "numpy")` unpickles as the imported module.
    """

    def __init__(self, name: str, *arguments: Any) -> None:
        self.call = (name, *arguments)

    def __reduce__(self) -> tuple[Any, ...]:
        return _lull_step, self.call

    def then(self, *steps: Any) -> tuple[Any, ...]:
        """Returns a reduce tuple by which donors create an object, and then complete it.

        `self` is the instruction that creates the object, so the later `steps` may refer back to
        it.
        """
        if not steps:
            return self.__reduce__()
        # Loading the state runs the steps; the state setter has nothing left to do.
        return _lull_step, self.call, steps, None, None, operator.is_


class Lazy:
    """Calls a function when the pickler reaches this object, and pickles the list it returns."""

    def __init__(self, compute: Callable[[], list[Any] | None]) -> None:
        self._compute = compute

    def __reduce__(self) -> tuple[Any, ...]:
        return len, (tuple(self._compute() or ()),)
