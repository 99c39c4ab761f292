"""Checks pools with local=True on Windows, where they cannot fork."""

import os
import pathlib
import threading
from concurrent.futures.process import BrokenProcessPool

import lull

LOCK = threading.Lock()


def locked(n):
    with LOCK:
        return n * n


def log(n):
    with open("log", "a") as file:
        print(n, file=file)


if __name__ == "__main__":
    with lull.Pool(2, local=True) as pool:
        for scale in (1, 2):
            assert pool.map(lambda n: n * scale, range(3)) == [0, scale, 2 * scale]  # noqa: B023
        assert pool.map(locked, range(3)) == [0, 1, 4]
    with lull.Executor(1, local=True) as pool:
        assert type(pool.submit(os._exit, 3).exception()) is BrokenProcessPool
        assert pool.submit(locked, 3).result() == 9
    assert lull.map(log, range(3), local=True, processes=1, resume="saved") == [None] * 3
    assert pathlib.Path("log").read_text().split() == ["0", "1", "2"]
    print("all agree")
