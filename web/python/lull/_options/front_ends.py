"""Describes how `lull.map`, the pools, joblib and Dask differ in their behaviour.

Released programs depend on all of it.
"""

from __future__ import annotations

from typing import NamedTuple


class FrontEnd(NamedTuple):
    """The defaults and traits of one interface, such as `lull.map`, `Pool` or joblib's backend."""

    is_pool: bool = True
    """Whether calls behave as in a process pool.

    Such calls may take a day, print on this machine, raise their own exceptions, and show a
    progress bar only on request.
    """
    implies_outputs: bool = False
    """Whether files are treated as if `outputs=` had been given."""
    inherits_globals: bool = False
    """Whether this interface stands in for forked workers, which keep their first globals."""
    shares_jobs: bool = False
    """Whether later loops or graphs reuse the same jobs, and so the same interpreters on donors."""
    is_daemon: bool = False
    """Whether the script may exit without waiting for the results of its calls."""
    shares_memory_maps: bool = True
    """Whether a call shares a memory-mapped array with the script, instead of getting a copy."""
    watches_arguments: bool = False
    """Whether calls are watched for changes to their arguments.

    The script may expect threads, which would share those arguments with it.
    """
    catches_errors: bool = False
    """Whether each item has its own result or error, even within a chunk."""
    maps_large_arrays: bool = False
    """Whether local workers share large arguments with the script, through memory maps."""
    seed_remedy: str = " With --seed, each call has numbers of its own, and donors can help."
    """The advice for a user of `python -m lull` whose seeded generator keeps calls from donors."""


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
