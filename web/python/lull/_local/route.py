"""The way in which workers get the code of packed calls."""

from __future__ import annotations

import dataclasses
import itertools
from collections.abc import Mapping
from typing import Any

from lull._local.messages import Scope
from lull._shipping.call_bundle import CallBundle

_route_ids = itertools.count(1)


@dataclasses.dataclass(eq=False)
class Route:
    """With neither a `bundle` nor `forks`, the roots' own pickle is all that workers need."""

    scope: Scope
    objects: Mapping[int, Any] = dataclasses.field(default_factory=dict)
    """What its calls and their results may name by number, besides their roots."""
    bundle: CallBundle | None = None
    forks: Any = None
    """An executor whose workers were forked for it, and so have all of its code and values."""
    id: int = dataclasses.field(default_factory=lambda: next(_route_ids))
