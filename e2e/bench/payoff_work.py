"""Times one local process and one donor against one process of multiprocessing.

A shared machine's speed drifts between runs, so ratios are corrected by the CPU time of the calls
that ran natively in each.
"""

from __future__ import annotations

import contextlib
import functools
import multiprocessing
import os
import pathlib
import random
import statistics
import sys
import time
from typing import Any, Callable

import lull
import numpy
import pandas


def walk(seed: int) -> float:
    draw, position, farthest = random.Random(seed).random, 0, 0
    for _ in range(1_500_000):
        position += 1 if draw() < 0.5 else -1
        farthest = max(farthest, position)
    return farthest


def spectra(seed: int) -> float:
    rng = numpy.random.default_rng(seed)
    return sum(int(abs(numpy.fft.rfft(rng.normal(size=8192))).argmax()) for _ in range(800))


def groups(seed: int) -> float:
    table = pandas.DataFrame(numpy.random.default_rng(seed).integers(50, size=(8000, 2)))
    samples = (table.sample(frac=0.5, random_state=n) for n in range(200))
    return sum(int(sample.groupby(0)[1].sum().max()) for sample in samples)


def timed(work: Callable[[int], float], log: str, seed: int) -> float:
    began = time.process_time()
    value = work(seed)
    if sys.platform != "emscripten":
        with open(log, "a") as file:
            print(time.process_time() - began, file=file)
    return value


def family_mebibytes() -> float:
    """The proportional set size of this process and its children. Zero except on Linux."""
    kibibytes = 0
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, IndexError):
            parent = (folder / "stat").read_text().rpartition(")")[2].split()[1]
            if str(os.getpid()) in (folder.name, parent):
                kibibytes += int((folder / "smaps_rollup").read_text().split("Pss:")[1].split()[0])
    return kibibytes / 1024


def compare(label: str, function: Any, count: int, log: pathlib.Path) -> None:
    runs = []
    for create in (multiprocessing.Pool, functools.partial(lull.Pool, local=True)):
        log.write_text("")
        before, began = family_mebibytes(), time.monotonic()
        with create(1) as pool:
            values = pool.map(function, range(count))
            paused = time.monotonic()
            memory = family_mebibytes() - before
            began += time.monotonic() - paused
        seconds, calls = time.monotonic() - began, log.read_text().split()
        runs.append((values, seconds, statistics.mean(map(float, calls or ["1"])), memory))
    (expected, native, native_call, native_memory), (values, seconds, call, memory) = runs
    assert values == expected, f"{label}: the answers differ"
    ratio = seconds / native * native_call / call
    print(
        f"{label}: {ratio:.2f} of the time ({seconds:.2f} s against {native:.2f} s), "
        f"and {memory - native_memory:.0f} MiB more",
        flush=True,
    )


def main() -> None:
    # The gateway then shares the script's core, as on a machine whose cores are all busy.
    if hasattr(os, "sched_setaffinity"):
        os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
    log = pathlib.Path(sys.argv[1], "native-seconds")
    cases = ("Python", walk, 10), ("NumPy", spectra, 10), ("pandas", groups, 10)
    for name, work, seconds in (*cases, ("Python", walk, 60)):
        began = time.process_time()
        work(0)
        count = round(seconds / (time.process_time() - began))
        compare(f"{seconds} s of {name}", functools.partial(timed, work, str(log)), count, log)
    compare("100 000 trivial items", abs, 100_000, log)


if __name__ == "__main__":
    main()
