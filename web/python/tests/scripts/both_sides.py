"""Runs a pool that real donors help, with default settings.

Start it as `python -m lull --outputs out both_sides.py count`. A native call takes a second until
donors have written `count` files, however slow the machine is.
"""

import multiprocessing
import os
import pathlib
import random
import sys
import time

CALLS = 400


def walk(seed):
    draw = random.Random(seed).random
    return sum(1 if draw() < 0.5 else -1 for _ in range(20_000))


def is_waiting(count):
    late = sum(name.isdigit() and int(name) >= CALLS // 2 for name in os.listdir("out"))
    return late < count


def work(seed, count):
    position, until = walk(seed), time.monotonic() + 1
    while sys.platform != "emscripten" and is_waiting(count) and time.monotonic() < until:
        walk(seed)
    pathlib.Path(f"out/{seed}").write_text(str(position))
    print(seed)
    return position


if __name__ == "__main__":
    os.makedirs("out", exist_ok=True)
    expected = [walk(seed) for seed in range(CALLS)]
    with multiprocessing.Pool(1) as pool:
        assert pool.starmap(work, [(n, int(sys.argv[1])) for n in range(CALLS)], 1) == expected
    assert [int(pathlib.Path(f"out/{n}").read_text()) for n in range(CALLS)] == expected
