"""Maps rounds of sleeping calls in one pool, each given as CALLSxSECONDS, and prints their costs."""

from __future__ import annotations

import contextlib
import json
import os
import pathlib
import sys
import time

import lull


def wait(n: int, seconds: float) -> int:
    time.sleep(seconds)
    return 3 * n


def gateway_seconds() -> float:
    """Returns the CPU time of this process's children, or zero outside Linux."""
    ticks = 0
    for stat in pathlib.Path("/proc").glob("[0-9]*/stat"):
        with contextlib.suppress(OSError):
            fields = stat.read_text().rpartition(")")[2].split()
            if int(fields[1]) == os.getpid():
                ticks += int(fields[11]) + int(fields[12])
    return ticks / os.sysconf("SC_CLK_TCK") if ticks else 0


def main() -> None:
    rounds = []
    with lull.Pool(progress=False) as pool:
        for shape in sys.argv[1:]:
            calls, seconds = map(int, shape.split("x"))
            used, began = gateway_seconds(), time.monotonic()
            values = pool.starmap(wait, [(n, seconds) for n in range(calls)])
            assert values == [3 * n for n in range(calls)]
            took, cost = time.monotonic() - began, gateway_seconds() - used
            rounds.append({"seconds": took, "gatewayMsPerCall": 1000 * cost / calls})
    print(json.dumps(rounds))


if __name__ == "__main__":
    main()
