"""Runs as many rounds as each line of input asks for, and prints their times in ms.

optimiser-rounds.ts starts this script, and has the same rounds in JavaScript.
"""

from __future__ import annotations

import json
import sys
import time

import lull

CALLS = 8


def square(x: int) -> int:
    return x * x


def main() -> None:
    first = 0
    with lull.Pool(progress=False) as pool:
        for line in sys.stdin:
            took_ms = []
            for _ in range(int(line)):
                items, first = range(first, first + CALLS), first + CALLS
                began = time.perf_counter()
                assert pool.map(square, items) == [x * x for x in items]
                took_ms.append(1000 * (time.perf_counter() - began))
            print(json.dumps(took_ms), flush=True)


if __name__ == "__main__":
    main()
