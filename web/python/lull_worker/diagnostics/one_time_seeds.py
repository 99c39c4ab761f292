"""Notices a seed that items set only once, as in `if not seeded: random.seed(42)`.

Every worker would set it in its first item, and those items would draw the same numbers.
"""

from __future__ import annotations

import dis
import functools
from types import CodeType, FrameType
from typing import Any

from lull._base.generators import generator_state
from lull._base.modules import is_own_module
from lull._random.states import same_state
from lull_worker.diagnostics.snapshot import Snapshot
from lull_worker.notices import log_once

_JUMPS = frozenset((*dis.hasjrel, *dis.hasjabs))
_SEED_REMEDY = "Seed it outside the function, or in every item."
_SUSPECT_NOTICE = (
    "Lull: a random generator seems to be seeded only on first use. If items go on to draw from "
    f"it, donors repeat its numbers. {_SEED_REMEDY}"
)

_CallSite = tuple[tuple[CodeType, int], ...]


class OneTimeSeeds:
    """A seed is suspect if its call can be skipped, and items have changed the job's variables.

    It is confirmed when a later item draws without seeding. `shared` are the generators that have
    a stream for each item, and `engine` the globals of the code that calls the user's function.
    """

    def __init__(self, roots: list[Any], shared: list[Any], engine: dict[str, Any]) -> None:
        self._shared = {id(generator): generator for generator in shared}
        self._engine = engine
        self._loaded = Snapshot(roots)
        self._seeded: dict[int, _CallSite] = {}
        self._seen: set[_CallSite] = set()
        self._suspects: dict[int, _CallSite] = {}
        self._initial: dict[int, Any] = {}

    def begin_item(self) -> None:
        self._seeded.clear()
        self._initial = {key: generator_state(self._shared[key]) for key in self._suspects}

    def record(self, generator: Any, caller: FrameType | None) -> None:
        """The item has seeded a generator. Without a `caller`, it used entropy or a saved state."""
        if id(generator) in self._shared:
            self._seeded[id(generator)] = self._call_site(caller)

    def end_item(self) -> None:
        """Raises if this item relies on a seed that an earlier one set."""
        for key, site in self._seeded.items():
            if self._suspects.get(key) == site:
                del self._suspects[key]
            elif site and site not in self._seen and self._may_run_once(site):
                self._suspects[key] = site
                # A worker may get only one item, and then never sees the confirmation.
                log_once(_SUSPECT_NOTICE)
        self._seen.update(self._seeded.values())
        for key, state in self._initial.items():
            if key not in self._seeded and not same_state(
                generator_state(self._shared[key]), state
            ):
                raise RuntimeError(
                    "This item draws from a random generator that only an earlier item seeded. "
                    f"Each donor sets that seed again, so numbers would repeat. {_SEED_REMEDY}"
                )

    def _call_site(self, frame: FrameType | None) -> _CallSite:
        """The stack from the user's outermost function inwards."""
        stack, depth = [], 0
        while frame is not None and frame.f_globals is not self._engine:
            stack.append((frame.f_code, frame.f_lasti))
            name = frame.f_globals.get("__name__") or "__main__"
            if is_own_module(name) and not name.startswith("lull_worker"):
                depth = len(stack)
            frame = frame.f_back
        return tuple(stack[:depth])

    def _may_run_once(self, site: _CallSite) -> bool:
        if any(code.co_name == "<module>" for code, _ in site):
            return True
        cached = self._loaded.cached_code
        is_skippable = any(code in cached or _is_conditional(code, at) for code, at in site)
        return is_skippable and self._loaded.has_changed()


@functools.cache
def _is_conditional(code: CodeType, offset: int) -> bool:
    """Whether a jump or a return can bypass the instruction at `offset`."""
    earlier = [one for one in dis.get_instructions(code) if one.offset < offset]
    return any(
        one.opname.startswith("RETURN_") and one.opname != "RETURN_GENERATOR"
        if one.opcode not in _JUMPS
        else one.argval > offset and one.opname != "FOR_ITER"
        for one in earlier
    )
