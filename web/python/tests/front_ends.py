"""Puts the five front ends behind one interface: a context manager that yields a `map`."""

import concurrent.futures
import contextlib
import multiprocessing

import lull


@contextlib.contextmanager
def lull_map(**options):
    yield lambda function, items: list(lull.map(function, items, **options))


@contextlib.contextmanager
def pool(**options):
    with lull.Pool(**options) as opened:
        yield opened.map


@contextlib.contextmanager
def executor(**options):
    with lull.Executor(**options) as opened:
        yield lambda function, items: list(opened.map(function, items))


@contextlib.contextmanager
def joblib_loops(**options):
    from joblib import Parallel, delayed, parallel_config

    with parallel_config(backend="lull", **options):
        yield lambda function, items: Parallel(2)(map(delayed(function), items))


@contextlib.contextmanager
def dask_graphs(**options):
    from dask import compute, delayed

    yield lambda function, items: list(
        compute(*map(delayed(function), items), scheduler="lull", **options)
    )


FRONT_ENDS = [lull_map, pool, executor, joblib_loops, dask_graphs]


@contextlib.contextmanager
def loop():
    yield lambda function, items: list(map(function, items))


@contextlib.contextmanager
def standard_pool():
    with multiprocessing.Pool(1) as opened:
        yield opened.map


@contextlib.contextmanager
def standard_executor():
    with concurrent.futures.ProcessPoolExecutor(1) as opened:
        yield lambda function, items: list(opened.map(function, items))


# With one process, joblib and Dask run a plain loop.
STANDARD_POOLS = {
    **dict.fromkeys(FRONT_ENDS, loop),
    pool: standard_pool,
    executor: standard_executor,
}


def restart():
    """Forgets what only this process knows, as if it had been killed."""
    from lull._resume import saved_results
    from lull._transport import gateway

    saved_results._resume_folders.clear()
    gateway._gateways.clear()
