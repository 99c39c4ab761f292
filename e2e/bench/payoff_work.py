"""Times one local process and one donor against one process of multiprocessing.

A shared machine's speed drifts between runs, so ratios are corrected by the CPU time of the calls
that ran natively in each. Arguments select rows by their labels.
"""

from __future__ import annotations

import contextlib
import functools
import multiprocessing
import os
import pathlib
import random
import statistics
import subprocess
import sys
import time
from typing import Any, Callable, NamedTuple

import lull
import numpy
import pandas

POOLS = multiprocessing.Pool, functools.partial(lull.Pool, local=True)


class Run(NamedTuple):
    results: list[Any]
    seconds: float
    mebibytes: float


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


def timed(work: Callable[[int], float], seed: int) -> dict[str, float]:
    """Runs the work, and returns its value with the CPU time that it took natively.

    A log of the times would be a trace. Lull's check stays on, and skips the times because they are
    named like those of scikit-learn's fits.
    """
    began = time.process_time()
    value = work(seed)
    seconds = 0 if sys.platform == "emscripten" else time.process_time() - began
    return {"value": value, "fit_time": seconds, "score_time": 0}


def family_mebibytes() -> float:
    """Returns the proportional set size of this process and its children, or zero outside Linux."""
    kibibytes = 0
    for folder in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError, IndexError):
            parent = (folder / "stat").read_text().rpartition(")")[2].split()[1]
            if str(os.getpid()) in (folder.name, parent):
                kibibytes += int((folder / "smaps_rollup").read_text().split("Pss:")[1].split()[0])
    return kibibytes / 1024


def run_pools(create: Any, method: str, function: Any, batches: list[range]) -> Run:
    results, seconds, before, memory = [], 0.0, family_mebibytes(), 0.0
    for batch in batches:
        began = time.monotonic()
        with create(1) as pool:
            results += getattr(pool, method)(function, batch)
            paused = time.monotonic()
            memory = max(memory, family_mebibytes() - before)
            began += time.monotonic() - paused
        seconds += time.monotonic() - began
    return Run(results, seconds, memory)


def describe(ratio: float, native: Run, ours: Run) -> str:
    return (
        f"{ratio:.2f} of the time ({ours.seconds:.2f} s against {native.seconds:.2f} s), "
        f"and {ours.mebibytes - native.mebibytes:.0f} MiB more"
    )


def computing(work: Callable[[int], float], seconds: int, pools: int = 1) -> str:
    began = time.process_time()
    work(0)
    size = round(seconds / pools / (time.process_time() - began))
    batches = [range(start, start + size) for start in range(0, pools * size, size)]
    runs = [run_pools(create, "map", functools.partial(timed, work), batches) for create in POOLS]
    expected, values = ([result["value"] for result in run.results] for run in runs)
    assert values == expected, "The answers differ."
    native_calls, calls = (
        [one["fit_time"] for one in run.results if one["fit_time"]] for run in runs
    )
    native, ours = runs
    ratio = ours.seconds / native.seconds * statistics.mean(native_calls) / statistics.mean(calls)
    return f"{describe(ratio, native, ours)}; the donor took {1 - len(calls) / len(values):.0%}"


def trivial(method: str, repeats: int) -> str:
    """Times both pools in turns on trivial calls, and reports the fastest run of each."""
    turns = [
        [run_pools(create, method, abs, [range(100_000)]) for create in POOLS]
        for _ in range(repeats)
    ]
    native, ours = (min(runs, key=lambda run: run.seconds) for runs in zip(*turns))
    assert ours.results == native.results, "The answers differ."
    return describe(ours.seconds / native.seconds, native, ours)


def after_a_draw(function: Callable[[int], object]) -> str:
    """Times quick calls that each get random streams, against the same calls without streams."""
    numpy.random.random()
    pools = [functools.partial(POOLS[1], streams=False), POOLS[1]]
    turns = [[run_pools(one, "map", function, [range(100_000)]) for one in pools] for _ in range(3)]
    plain, ours = (min(runs, key=lambda run: run.seconds) for runs in zip(*turns))
    return describe(ours.seconds / plain.seconds, plain, ours)


def worker_memory() -> str:
    script = pathlib.Path(__file__).with_name("payoff_memory.py")
    native, ours = (
        float(subprocess.check_output([sys.executable, *flags, script], stderr=subprocess.DEVNULL))
        for flags in ([], ["-m", "lull"])
    )
    return f"{ours / native:.2f} times ({ours:.0f} MiB against {native:.0f} MiB)"


ROWS: dict[str, Callable[[], str]] = {
    "10 s of Python": lambda: computing(walk, 10),
    "10 s of NumPy": lambda: computing(spectra, 10),
    "10 s of pandas": lambda: computing(groups, 10),
    "a minute of Python": lambda: computing(walk, 60),
    "the same in twenty pools": lambda: computing(walk, 60, pools=20),
    "100 000 trivial items by map": lambda: trivial("map", repeats=5),
    "100 000 trivial items by imap": lambda: trivial("imap", repeats=2),
    "abs after a draw, against streams=False": lambda: after_a_draw(abs),
    "numpy.abs after a draw, likewise": lambda: after_a_draw(numpy.abs),
    "a spawned worker's memory": worker_memory,
}


def main(selection: list[str]) -> None:
    if len(selection) == 1 and selection[0] in ROWS:
        # The gateway then shares the script's core, as on a machine whose cores are all busy.
        if hasattr(os, "sched_setaffinity"):
            os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
        print(f"{selection[0]}: {ROWS[selection[0]]()}")
        return
    # Work counts across the pools of a script, so each row needs a script of its own.
    for label in ROWS:
        if not selection or any(word in label for word in selection):
            subprocess.run([sys.executable, __file__, label], check=True)


if __name__ == "__main__":
    main(sys.argv[1:])
