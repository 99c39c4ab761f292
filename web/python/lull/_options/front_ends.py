"""How each front end differs from the others. Released programs depend on all of this."""

from __future__ import annotations

from typing import NamedTuple


class FrontEnd(NamedTuple):
    is_pool: bool = True
    """Its calls may take a day, print here, raise their own exceptions, and show no bar unasked."""
    implies_outputs: bool = False
    """It treats files as if it had `outputs=`."""
    inherits_globals: bool = False
    """It replaces forked processes, which keep the globals that they started with."""
    shares_jobs: bool = False
    """A later use gets the same interpreters."""
    is_daemon: bool = False
    """The script may exit without its results."""
    shares_memory_maps: bool = True
    """Otherwise a call gets a copy."""
    watches_arguments: bool = False
    """The script may expect threads, which share their arguments with it."""
    catches_errors: bool = False
    """Each item has its own outcome, even in a chunk."""
    maps_large_arrays: bool = False
    """Its local workers share large arguments with the script, through memory maps."""
    seed_remedy: str = " With --seed, each call has numbers of its own, and donors can help."
    """What a user of `python -m lull` can do if a seeded generator keeps calls from donors."""


MAP = FrontEnd(is_pool=False)
EXECUTOR = FrontEnd(inherits_globals=True, shares_memory_maps=False)
POOL = EXECUTOR._replace(implies_outputs=True, is_daemon=True)
JOBLIB = FrontEnd(
    shares_jobs=True,
    maps_large_arrays=True,
    seed_remedy=' In parallel_config(backend="lull", local=True), each call has its own numbers.',
)
DASK = FrontEnd(shares_jobs=True, watches_arguments=True)
LOCAL_MAP = FrontEnd(shares_jobs=True, catches_errors=True)
