"""Reads a job's results without keeping them, and prints a line for each. See results.ts."""

import sys

import lull

MIB = 2**20


def block(item: int) -> bytes:
    # Distinct, because equal segments are sent only once.
    return item.to_bytes(4, "big") * (MIB // 4)


if __name__ == "__main__":
    for index, value in enumerate(lull.submit(block, range(int(sys.argv[1])))):
        assert value == block(index)
        print(index, flush=True)
