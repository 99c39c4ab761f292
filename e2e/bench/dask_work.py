"""Times each work through the system in argv[1], checks its results, and prints JSON. See dask.ts."""

import contextlib
import functools
import itertools
import json
import os
import random
import statistics
import sys
import time

with contextlib.suppress(ImportError):  # Plain Pyodide imports this module too.
    import numpy as np

MIB = 2**20


def increment(n):
    return n + 1


def norm(n):
    return float(np.linalg.norm(np.array([3.0, 4.0]) * n))


def arithmetic(seed):
    x = seed
    for _ in range(1_000_000):
        x = (x * 1103515245 + 12345) % 2147483647
    return x


def noise(seed):
    return random.Random(seed).randbytes(MIB)


def start(system, stack):
    """Returns its `map`, and what opens another pool. Importing is part of the start."""
    if system == "Dask":
        import distributed

        client = distributed.Client(n_workers=1, threads_per_worker=1, dashboard_address=None)
        stack.enter_context(client)
        return (
            lambda function, items: client.gather(client.map(function, items, pure=False)),
            lambda: client.get_executor(pure=False),
        )
    import lull

    if system == "lull.map":
        return lull.map, None
    return stack.enter_context(lull.Executor()).map, lull.Executor


def cpu_seconds(system):
    """Lull's site and donor are children of the benchmark, which is this process's parent."""
    import psutil  # Not at the top: plain Pyodide imports this module too.

    root = psutil.Process(os.getpid() if system == "Dask" else os.getppid())
    total = 0.0
    for process in [root, *root.children(recursive=True)]:
        with contextlib.suppress(psutil.NoSuchProcess):
            total += sum(process.cpu_times()[:4])
    return total


def measure(system, run, function, items, repeats=1, pause=0):
    expected = [function(item) for item in items]
    cpu_before, walls = cpu_seconds(system), []
    for _ in range(repeats):
        time.sleep(pause)
        began = time.perf_counter()
        results = list(run(function, items))
        walls.append(time.perf_counter() - began)
        assert results == expected
    return {"wall": statistics.median(walls), "cpu": (cpu_seconds(system) - cpu_before) / repeats}


def map_in(new_pool, function, items):
    with new_pool() as pool:
        return list(pool.map(function, items))


def numpy_times(timed, run, new_pool):
    times = {"the first map with NumPy": timed(run, norm, [1])}
    times["another map with NumPy"] = timed(run, norm, range(10), repeats=5)
    if new_pool:
        in_new_pool = functools.partial(map_in, new_pool)
        times["a new pool with NumPy"] = timed(in_new_pool, norm, range(10), repeats=5)
    return times


def pool_times(timed, new_pool):
    def call_in_turn(*pools):
        for pool in pools:
            pool.submit(increment, 0).result()
        turns = itertools.cycle(pools)
        return timed(lambda *call: next(turns).map(*call), increment, range(1), repeats=10)

    in_new_pool = functools.partial(map_in, new_pool)
    times = {"a new pool for 10 items": timed(in_new_pool, increment, range(10), repeats=5)}
    with new_pool() as first, new_pool() as second:
        times["a call, on one executor"] = call_in_turn(first)
        times["a call, on two executors in turn"] = call_in_turn(first, second)
    return times


def main(system):
    timed = functools.partial(measure, system)
    with contextlib.ExitStack() as stack:
        started = functools.cache(lambda: start(system, stack))
        times = {"start to first result": timed(lambda *call: started()[0](*call), increment, [0])}
        run, new_pool = started()
        times["another map of 10 items"] = timed(run, increment, range(10), repeats=9)
        times["the same after a pause"] = timed(run, increment, range(10), repeats=3, pause=1.5)
        if new_pool:
            times.update(pool_times(timed, new_pool))
        times.update(numpy_times(timed, run, new_pool))
        if not os.environ.get("ONLY_SMALL"):
            times["5 000 trivial items"] = timed(run, increment, range(5000))
            times["pure Python arithmetic"] = timed(run, arithmetic, range(32))
            times["32 results of 1 MiB"] = timed(run, noise, range(32))
    print(json.dumps(times))


if __name__ == "__main__":
    main(sys.argv[1])
