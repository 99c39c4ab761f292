"""Describes how workers get the code of packed calls."""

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
    """The source from which workers get some calls' code: a bundle, new forks, or neither.

    With neither, they need only the pickle of the calls' functions and classes.
    """

    scope: Scope
    objects: Mapping[int, object] = dataclasses.field(default_factory=dict)
    """The objects that the route's calls and results may name by number, besides their roots."""
    bundle: CallBundle | None = None
    forks: TaskExecutor | None = None
    """An executor whose workers were forked for this route, and so have its code and values."""
    id: int = dataclasses.field(default_factory=lambda: next(_route_ids))
