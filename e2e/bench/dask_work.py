"""Times each work through the system in argv[1], checks its results, and prints JSON. See dask.ts."""

import contextlib
import json
import os
import random
import statistics
import sys
import time

MIB = 2**20


def increment(n):
    return n + 1


def arithmetic(seed):
    x = seed
    for _ in range(1_000_000):
        x = (x * 1103515245 + 12345) % 2147483647
    return x


def noise(seed):
    return random.Random(seed).randbytes(MIB)


def start(system, stack):
    """Returns its `map`. Importing is part of the start."""
    if system == "Dask":
        import distributed

        client = distributed.Client(n_workers=1, threads_per_worker=1, dashboard_address=None)
        stack.enter_context(client)
        return lambda function, items: client.gather(client.map(function, items, pure=False))
    import lull

    return lull.map if system == "lull.map" else stack.enter_context(lull.Executor()).map


def cpu_seconds(system):
    """Lull's site and donor are children of the benchmark, which is this process's parent."""
    import psutil  # Not at the top: plain Pyodide imports this module too.

    root = psutil.Process(os.getpid() if system == "Dask" else os.getppid())
    total = 0.0
    for process in [root, *root.children(recursive=True)]:
        with contextlib.suppress(psutil.NoSuchProcess):
            total += sum(process.cpu_times()[:4])
    return total


def main(system):
    with contextlib.ExitStack() as stack:
        started = []

        def measure(function, items, repeats=1, pause=0):
            expected = [function(item) for item in items]
            cpu_before, walls = cpu_seconds(system), []
            for _ in range(repeats):
                time.sleep(pause)
                began = time.perf_counter()
                started[:] = started or [start(system, stack)]
                results = list(started[0](function, items))
                walls.append(time.perf_counter() - began)
                assert results == expected
            cpu = (cpu_seconds(system) - cpu_before) / repeats
            return {"wall": statistics.median(walls), "cpu": cpu}

        times = {
            "start to first result": measure(increment, range(1)),
            "another map of 10 items": measure(increment, range(10), repeats=9),
            "the same after a pause": measure(increment, range(10), repeats=3, pause=1.5),
            "5 000 trivial items": measure(increment, range(5000)),
            "pure Python arithmetic": measure(arithmetic, range(32)),
            "32 results of 1 MiB": measure(noise, range(32)),
        }
    print(json.dumps(times))


if __name__ == "__main__":
    main(sys.argv[1])
