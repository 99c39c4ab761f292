"""Digests the filled caches and modified libraries that a forked worker inherits from the script.

Donors do not get this state. `resume=` must compare it between runs, since it may come from files
that the script read before any call, when Lull was not yet tracking reads.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from lull._base.digests import digest_of
from lull._shipping.bundle import Bundle
from lull._shipping.captures import Capture
from lull._traces.state import StateReader
from lull._traces.variables import CACHE_WRAPPER, cache_entries
from lull._traces.walk import ValueWalk


def inherited_state(bundle: Bundle, capture: Capture) -> Iterator[tuple[str, str | None]]:
    """Yields `(label, digest)` for state that forked workers get from the script, but donors lack.

    That is each filled `functools` cache, and the values that the script has set in libraries at
    run time, such as monkeypatches, where donors cannot repeat that. The label is shown to the user
    if the digest differs in the next run. The digest is None if a cache cannot be read.
    """
    for cached in capture.definitions:
        if type(cached) is CACHE_WRAPPER and cached.cache_info().currsize:
            yield f"the cache of {cached.__name__}()", _cache_digest(cached)
    if changes := bundle.unsent_settings():
        state = StateReader().read(None, changes)
        yield "a change to a library", digest_of(state.arguments, sorted(state.variables.items()))


def _cache_digest(cached: Any) -> str | None:
    # A key of several arguments is a list that also has its hash, which differs in each run.
    entries = ([[*k] if isinstance(k, list) else k, one] for k, one in [*cache_entries(cached)])
    readings = [ValueWalk((), {}).read(entry) for entry in entries]
    if any(one.digest is None for one in readings):
        return None
    return digest_of(sorted((one.digest, one.generators) for one in readings))
