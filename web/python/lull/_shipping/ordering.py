"""Orders a job's pickle so that a donor loads code before data.

Loading an instance can run the user's code, such as `__hash__`, whose globals must be in place by
then.
"""

from __future__ import annotations

import functools
import itertools
import types
from typing import Any, NamedTuple

from lull._base.modules import is_own_module
from lull._shipping.shared_memory import is_partial, views_in
from lull._shipping.steps import Lazy, Step
from lull._values.instances import has_type

CachedFunction = type(functools.cache(len))
DEFINITION_TYPES = (type, types.FunctionType, types.ModuleType, CachedFunction)

# A view follows the other data, because it needs no memory of its own if its base is sent.
_CODE, _PLAIN_DATA, _VIEWS, _INSTANCES = range(4)


class Variable(NamedTuple):
    name: str
    module: str | None
    """The name of the module in which the variable is a global, or None if it is not a global."""
    value: Any


class LoadOrder:
    def __init__(self) -> None:
        self.trail: list[Variable] = []
        """The variables that lead to the value being pickled, for error messages."""
        self._queues: list[list[Any]] | None = None

    def define(self, skeleton: Step, *state: Any) -> tuple[Any, ...]:
        if self._queues is not None:
            return skeleton.then(*state)
        # The outermost function or class collects the remaining steps, and emits those for code
        # first.
        self._queues = [[], [], [], []]
        return skeleton.then(*state, Lazy(self._drain))

    def defer(self, value: Any, step: Any) -> Lazy:
        """Moves `step`, an instruction for donors that involves `value`, later in the job's pickle.

        Donors must load code first, then plain data, and then instances of the user's classes.
        """

        def enqueue() -> list[Any]:
            if self._queues is None:
                return [step]
            self._queues[_rank(value)] += [self._restore_trail(), step]
            return []

        return Lazy(enqueue)

    def enter(self, variable: Variable) -> None:
        self.trail = [*self.trail, variable]

    def leave(self) -> None:
        self.trail = self.trail[:-1]

    def _restore_trail(self) -> Lazy:
        return Lazy(functools.partial(setattr, self, "trail", self.trail))

    def _drain(self) -> list[Any]:
        assert self._queues is not None
        code, plain, views, instances = self._queues
        if code:
            self._queues[_CODE] = []
            return [*code, self._restore_trail(), Lazy(self._drain)]
        self._queues = None
        return [*plain, *views, *instances, self._restore_trail()]


def _rank(value: Any, depth: int = 3) -> int:
    if has_type(value, (*DEFINITION_TYPES, classmethod, staticmethod, property)):
        return _CODE
    if is_own_module(str(type(value).__module__)):
        return _INSTANCES
    if any(map(is_partial, views_in(value))):
        return _VIEWS
    if depth == 0 or not isinstance(value, (list, tuple, set, frozenset, dict)):
        return _PLAIN_DATA
    sample = itertools.islice(value.items() if isinstance(value, dict) else value, 8)
    return max([_PLAIN_DATA, *(_rank(part, depth - 1) for part in sample)])
