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
    """The way in which local workers get the code of some calls.

    They load it by value from `bundle`, or were forked with it (`forks`). With neither, they need
    only a pickle of the calls' functions and classes.
    """

    scope: Scope
    objects: Mapping[int, object] = dataclasses.field(default_factory=dict)
    """Objects that the script and the workers both have, by the numbers that pickles use for them.

    The calls' own functions and classes are numbered separately.
    """
    bundle: CallBundle | None = None
    forks: TaskExecutor | None = None
    """An executor whose workers were forked for these calls, and so have their code and values."""
    id: int = dataclasses.field(default_factory=lambda: next(_route_ids))
