"""Computes finished items again in this process, and compares them with the results of donors.

All donors run the same 32-bit Python, so they agree even where it differs from the user's.
"""

from __future__ import annotations

import copy
import inspect
import pathlib
import sys
import time
import types
from collections.abc import Iterator, Mapping
from typing import Any, Callable

from lull._base.errors import notify, printable
from lull._checking.comparison import Comparison
from lull._random.entropy import task_random


class LocalTask:
    restored = None

    def __init__(self, index: int, args: Any) -> None:
        self.index, self.args = index, args

    def progress(self, fraction: float) -> None:
        pass

    def log(self, *parts: Any) -> None:
        print(*parts, file=sys.stderr)

    def now(self) -> float:
        return time.time() * 1000

    def random(self) -> float:
        return task_random()

    def checkpoint(self, state: Any) -> Any:
        return self

    def __await__(self) -> Iterator[None]:
        return iter(())

    def read(self, path: str) -> bytes:
        return pathlib.Path(path).read_bytes()

    def text(self, path: str, encoding: str = "utf-8-sig") -> str:
        return self.read(path).decode(encoding)


LocalRun = Callable[[Any, LocalTask], Any]


def run_of_module(source: str, file: str = "job.py") -> LocalRun:
    """Runs the source of a job's module as donors do, and returns its `run` function.

    The returned function always takes both an item and a task.
    """
    module = sys.modules["job"] = types.ModuleType("job")
    module.__file__ = file
    exec(compile(source, file, "exec", dont_inherit=True), vars(module))
    run: LocalRun = module.run
    try:
        inspect.signature(run).bind(None, None)
    except TypeError:
        return lambda item, _: module.run(item)
    return run


def mismatches(run: LocalRun, args: Any, cases: Mapping[int, tuple[Any, Any]]) -> list[str]:
    """Recomputes items here, and returns a message for each result that differs from a donor's.

    `cases` maps an index to the item and the donor's result.
    """
    found = []
    for index, (item, remote) in cases.items():
        try:
            local = _compute_locally(run, index, item, args)
            if (comparison := Comparison(remote, local)).difference:
                comparison = Comparison(remote, local, _compute_locally(run, index, item, args))
        except Exception as error:
            found.append(f"Item {index} has a result on donors, but here it raises {error!r:.200}.")
            continue
        if comparison.difference:
            found.append(printable(f"Item {index}: {comparison.difference}"))
        for reason, path in comparison.omissions.items():
            notify(printable(f"the cross-check did not compare {path} of item {index}: {reason}."))
    return found


def _compute_locally(run: LocalRun, index: int, item: Any, args: Any) -> Any:
    return awaited(run(copy.deepcopy(item), LocalTask(index, args)))


def awaited(value: Any) -> Any:
    if not inspect.iscoroutine(value):
        return value
    import asyncio
    import concurrent.futures

    if asyncio._get_running_loop() is None:
        return asyncio.run(value)
    # In a notebook, this thread already runs an event loop.
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(asyncio.run, value).result()
