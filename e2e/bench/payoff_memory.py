"""Prints the peak memory of a spawned worker in MiB. It needs Linux, and does not import Lull."""

import multiprocessing
import pathlib

import numpy

DATA = numpy.ones(32 * 2**20 // 8)


def peak_mebibytes(index: int) -> float:
    assert DATA[index] == 1
    status = pathlib.Path("/proc/self/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) / 1024


if __name__ == "__main__":
    with multiprocessing.get_context("spawn").Pool(1) as pool:
        print(max(pool.map(peak_mebibytes, range(100))))
