"""What a call writes to a memory-mapped file arrives, or the write fails."""

import pathlib

import joblib
import numpy as np
import pytest

import lull

WRITER = """
import mmap, os
import numpy as np

def write(how):
    path = f"made/{how}.npy"
    table = np.lib.format.open_memmap(path, "w+", float, (3,))
    table[:] = 7
    if how == "flushed beside another file":
        with open("made/notes.txt", "w") as notes:
            table.flush()
            notes.write("done")
    elif how == "kept":
        vars(np)["kept"] = table
    elif how == "read back":
        return np.load(path).tolist()
    elif how == "mapped twice":
        other = np.load(path, mmap_mode="r+")
        table[0], other[2] = 1, 3
    elif how == "private":
        np.load(path, mmap_mode="c")[:] = 0
    elif how == "returned":
        return np.load(path, mmap_mode="r")[1:]
    elif how == "descriptors":
        before = len(os.listdir("/proc/self/fd"))
        with open(path, "r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
            mapped[-8:] = bytes(8)
        np.load(path, mmap_mode="r+")
        return len(os.listdir("/proc/self/fd")) - before
"""
CASES = {
    "dropped": ([7, 7, 7], None),
    "flushed beside another file": ([7, 7, 7], None),
    "kept": ([7, 7, 7], None),
    "read back": ([7, 7, 7], [7, 7, 7]),
    "mapped twice": ([1, 7, 3], None),
    "private": ([7, 7, 7], None),
    "returned": ([7, 7, 7], [7, 7]),
    "descriptors": ([7, 7, 0], 0),
}


@pytest.mark.filterwarnings("error::lull.LullWarning")
def test_mapped_outputs_arrive(scientific_gateway, script):
    write = script(WRITER).write
    pathlib.Path("made").mkdir()
    with lull.Pool(outputs=["made"]) as pool:
        results = pool.map(write, CASES, chunksize=1)
    files = [np.load(f"made/{how}.npy").tolist() for how in CASES]
    assert dict(zip(CASES, zip(files, (np.asarray(one).tolist() for one in results)))) == CASES
    assert pathlib.Path("made/notes.txt").read_text() == "done"


def store(cells, place):
    if place is not None:
        cells[place] = 1
    return cells.sum()


@pytest.fixture
def cells(tmp_path):
    return np.memmap(tmp_path / "cells", float, "w+", shape=4)


def test_joblib_cannot_write_to_a_mapped_argument(scientific_gateway, cells):
    def run(*args):
        return joblib.Parallel(2, backend="lull")([joblib.delayed(store)(*args)])

    assert run(cells, None) == [0]
    assert run(cells.copy(), 0) == run(np.memmap(cells.filename, float, "c"), 0) == [1]
    for view in cells, np.asarray(cells)[1:]:
        with pytest.raises(ValueError, match="(?s)read-only.*Return the values instead"):
            run(view, 0)


def test_a_pool_copies_a_mapped_argument_but_cannot_write_to_a_global(scientific_gateway, cells):
    def write(argument):
        return store(cells if argument is None else argument, 0)

    with lull.Pool() as pool:
        assert pool.apply(write, [cells]) == 1
        with pytest.raises(ValueError, match="read-only"):
            pool.apply(write, [None])
