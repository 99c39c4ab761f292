"""Describes how local workers get the code of the calls that Lull pickles for them."""

from __future__ import annotations

import dataclasses
import itertools
from collections.abc import Mapping
from typing import TYPE_CHECKING

from lull._local.messages import Scope
from lull._shipping.call_bundle import CallBundle

if TYPE_CHECKING:
    from lull._local.task_executor import TaskExecutor

_route_ids = itertools.count(1)


@dataclasses.dataclass(eq=False)
class Route:
    """Describes how local workers get the code for a group of calls.

    If `bundle` is set, they load a copy of the code from it. If `forks` is set, the calls run in
    processes that inherited the code by forking. Otherwise workers just unpickle the calls'
    functions and classes.
    """

    scope: Scope
    # The functions and classes that appear directly in the calls have separate, negative numbers.
    objects: Mapping[int, object] = dataclasses.field(default_factory=dict)
    """The user's classes and functions that workers already have, by the id used in pickles."""
    bundle: CallBundle | None = None
    forks: TaskExecutor | None = None
    """An extra process pool for calls whose code cannot be sent to the usual workers, or None.

    Its processes are newly forked from the script, and so inherit that code.
    """
    id: int = dataclasses.field(default_factory=lambda: next(_route_ids))
