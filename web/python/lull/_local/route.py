"""Describes how local workers get the code of the calls that Lull pickles for them."""

from __future__ import annotations

import dataclasses
import itertools
from collections.abc import Container, Mapping
from concurrent.futures import Future
from typing import Any, Protocol

from lull._local.messages import Scope
from lull._local.patch import Patch
from lull._shipping.call_bundle import CallBundle

_route_ids = itertools.count(1)


class ExtraPool(Protocol):
    """Runs the tasks that a pool's own workers pass on."""

    def start(self, task: Any) -> Future[object]: ...
    def kill(self, tasks: Container[int]) -> None: ...


@dataclasses.dataclass(eq=False)
class Route:
    """Describes how local workers get the code for a group of calls.

    If `code` is set, they load it first: a bundle as a copy, or a patch into their own modules.
    Otherwise they just unpickle the calls' functions and classes.
    """

    scope: Scope
    # The functions and classes that appear directly in the calls have separate, negative numbers.
    objects: Mapping[int, object] = dataclasses.field(default_factory=dict)
    """The user's classes and functions that workers already have, by the id used in pickles."""
    code: CallBundle | Patch | None = None
    helpers: ExtraPool | None = None
    """An extra process pool for calls that the usual workers cannot run, or None.

    Its processes either inherit the code by forking, or load a copy and run the initializer for it.
    """
    id: int = dataclasses.field(default_factory=lambda: next(_route_ids))
