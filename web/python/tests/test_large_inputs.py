"""Large files and folders reach a donor through the real gateway."""

import os
import pathlib
from collections.abc import Callable
from types import ModuleType

import pytest

import lull

pytestmark = pytest.mark.usefixtures("open_gateway")

SCRIPT = """
import hashlib, os, pathlib

def digest(path):
    return hashlib.sha256(path.read_bytes()).hexdigest()

def double(path):
    pathlib.Path("out", os.path.basename(path)).write_text(2 * pathlib.Path(path).read_text())
    print("doubled")
"""


@pytest.mark.soak_only
def test_files_may_be_as_large_as_the_memory_allows(script: Callable[..., ModuleType]) -> None:
    digest = script(SCRIPT).digest
    paths = [pathlib.Path(name) for name in ("small", "large", "medium")]
    for path, size in zip(paths, (9, 17 * 2**20, 5000)):
        path.write_bytes(os.urandom(size))
    # Donors do not find a file by its absolute path, so each item brings its own.
    paths = [path.absolute() for path in paths]
    with lull.Executor(shared=paths) as pool:
        assert list(pool.map(digest, paths)) == list(map(digest, paths))
    refusal = pytest.raises(lull.LullError, match="limit for one item is 16 MiB")
    with lull.Executor(limits={"memoryMiB": 64}, shared=paths) as pool, refusal:
        pool.submit(digest, paths[1]).result()
    assert lull.map(digest, paths[::2], shared=paths[::2]) == list(map(digest, paths[::2]))


def test_a_pool_reads_a_packed_folder(
    script: Callable[..., ModuleType], capsys: pytest.CaptureFixture[str]
) -> None:
    double = script(SCRIPT, {f"data/{n}": str(n) for n in range(600)}).double
    os.mkdir("out")
    with lull.Pool(shared=["data"], outputs=["out"]) as pool:
        pool.map(double, ["data/7", os.path.abspath("data/599")])
    assert sorted(path.read_text() for path in pathlib.Path("out").iterdir()) == ["599599", "77"]
    assert capsys.readouterr().out == "doubled\ndoubled\n"
