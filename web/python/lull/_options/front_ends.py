"""Describes how `lull.map`, the pools, joblib and Dask differ, as what they replace does."""

from __future__ import annotations

from typing import NamedTuple

from lull._protocol.guard_rules import Counterpart


class FrontEnd(NamedTuple):
    """The defaults and traits of one interface, such as `lull.map`, `Pool` or joblib's backend."""

    is_pool: bool = True
    """Whether calls behave as in a process pool, rather than as the items of `lull.map` do.

    A pool's calls have a time limit of one day, print on this machine, raise their original
    exceptions, and show a progress bar only on request.
    """
    implies_outputs: bool = False
    """Whether `mirror=` is on by default, as it otherwise is with `outputs=`."""
    inherits_globals: bool = False
    """Whether calls see the globals as they were at the first call, as forked workers do."""
    shares_jobs: bool = False
    """Whether successive maps, joblib loops or Dask graphs reuse the same jobs.

    Their calls then run in the same Python interpreters on donors.
    """
    is_daemon: bool = False
    """Whether the script may exit without waiting for the results of its calls."""
    shares_memory_maps: bool = True
    """Whether the script expects to see a call's writes to a memory-mapped array argument."""
    counterpart: Counterpart = "processes"
    """How the calls would run without Lull, which decides whether their changes would last."""
    catches_errors: bool = False
    """Whether the other calls of a chunk still return their results when one call raises."""
    maps_large_arrays: bool = False
    """Whether local workers share large arguments with the script, through memory maps."""
    seed_remedy: str = " With --seed, each call has numbers of its own, and donors can help."
    """The advice that `python -m lull` prints when a seeded random generator keeps calls local."""


MAP = FrontEnd(is_pool=False, counterpart="loop")
EXECUTOR = FrontEnd(inherits_globals=True, shares_memory_maps=False)
POOL = EXECUTOR._replace(implies_outputs=True, is_daemon=True)
JOBLIB = FrontEnd(
    shares_jobs=True,
    maps_large_arrays=True,
    seed_remedy=' In parallel_config(backend="lull", local=True), each call has its own numbers.',
)
DASK = FrontEnd(shares_jobs=True, counterpart="threads")
LOCAL_MAP = FrontEnd(shares_jobs=True, catches_errors=True)
