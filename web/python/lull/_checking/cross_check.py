"""Computes a few items with this Python, and compares them with the results of donors.

All donors run the same 32-bit Python, so they agree even where it differs from the user's.
"""

from __future__ import annotations

import cmath
import copy
import inspect
import numbers
import pathlib
import random
import sys
import time
import types
from collections import deque
from collections.abc import Iterator, Mapping
from typing import Any, Callable

from lull._base.errors import warn
from lull._shipping.bundle import needs_task
from lull._values.instances import attributes_of

# Wide enough for float32, and for sums in another order.
_RELATIVE_TOLERANCE = 1e-5
_ABSOLUTE_TOLERANCE = 1e-12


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
        return random.SystemRandom().random()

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
    """Loads a job's module as donors do."""
    module = sys.modules["job"] = types.ModuleType("job")
    module.__file__ = file
    exec(compile(source, file, "exec", dont_inherit=True), vars(module))
    run: LocalRun = module.run
    try:
        inspect.signature(run).bind(None, None)
    except TypeError:
        return lambda item, _: module.run(item)
    return run


def local_run(function: Callable[..., Any] | str) -> LocalRun:
    if isinstance(function, str):
        return run_of_module(function)
    return function if needs_task(function) else lambda item, _: function(item)


def spread(size: int, count: int) -> list[int]:
    """Evenly spaced positions from the last to the first: overflow is likeliest at the ends."""
    steps = max(min(count, size) - 1, 1)
    return sorted({size - 1 - (size - 1) * step // steps for step in range(min(count, size))})


def mismatches(run: LocalRun, args: Any, cases: Mapping[int, tuple[Any, Any]]) -> list[str]:
    """`cases` has an item and its result for each index. Returns a sentence for each mismatch."""
    found = []
    for index, (item, remote) in cases.items():
        try:
            local = _compute_locally(run, index, item, args)
            differences = list(_differences(remote, local, _is_close))
            again = _compute_locally(run, index, item, args) if differences else local
        except Exception as error:
            found.append(f"Item {index} has a result on donors, but here it raises {error!r:.200}.")
            continue
        varying = tuple(path for path, _, _ in _differences(again, local, _is_same))
        stable = (one for one in differences if not one[0].startswith(varying))
        if difference := next(stable, None):
            path, there, here = difference
            found.append(f"Item {index}: {path} is {there!r:.80} on donors, but {here!r:.80} here.")
        elif differences:
            warn(f"Item {index}: {varying[0]} changes from run to run, so it cannot be compared.")
    return found


def _compute_locally(run: LocalRun, index: int, item: Any, args: Any) -> Any:
    value = run(copy.deepcopy(item), LocalTask(index, args))
    if not inspect.iscoroutine(value):
        return value
    import asyncio
    import concurrent.futures

    # A notebook's thread already runs an event loop.
    with concurrent.futures.ThreadPoolExecutor(1) as thread:
        return thread.submit(asyncio.run, value).result()


def _differences(
    first: Any, second: Any, agree: Callable[[Any, Any], bool]
) -> Iterator[tuple[str, Any, Any]]:
    """Compares values, not types: the same array is int32 there and int64 here."""
    # Holding the values keeps their ids from being reused.
    seen: dict[tuple[int, int], Any] = {}

    def walk(one: Any, other: Any, path: str) -> Iterator[tuple[str, Any, Any]]:
        if one is other or (id(one), id(other)) in seen:
            return
        left, right = _comparable(one), _comparable(other)
        keys: Any
        if isinstance(left, dict) and isinstance(right, dict) and set(left) == set(right):
            keys = left
        elif isinstance(left, list) and isinstance(right, list) and len(left) == len(right):
            keys = range(len(left))
        else:
            if isinstance(left, (dict, list)) or not agree(left, right):
                yield path, left, right
            return
        seen[id(one), id(other)] = one, other
        for key in keys:
            yield from walk(left[key], right[key], f"{path}[{key!r}]")

    return walk(first, second, "result")


def _comparable(value: Any) -> Any:
    if type(value) in (int, float, str) or isinstance(value, (dict, type)):
        return value
    # Methods come from the class, since a donor chooses the attributes of the instance.
    cls: Any = type(value)
    if hasattr(cls, "iloc") and hasattr(cls, "columns"):
        cells = cls.to_numpy(value, object)
        return {"index": value.index, "columns": value.columns, "values": cells}
    if hasattr(cls, "iloc"):
        return {"index": value.index, "values": cls.tolist(value)}
    if hasattr(cls, "tolist"):
        elements = cls.tolist(value)
        return _comparable(elements) if getattr(value, "ndim", 1) == 0 else elements
    if isinstance(value, (list, tuple, deque)):
        return list(value)
    if isinstance(value, BaseException):
        return repr(value)
    # Their classes may be missing here, or compare arrays with ==.
    is_record = isinstance(value, types.SimpleNamespace) or hasattr(value, "__dataclass_fields__")
    if is_record or not any("__eq__" in vars(cls) for cls in type(value).__mro__[:-1]):
        return attributes_of(value) or value
    return value


def _is_same(one: Any, other: Any) -> bool:
    return (one == other) is True or all((value != value) is True for value in (one, other))


def _is_close(one: Any, other: Any) -> bool:
    pair = one, other
    is_inexact = any(isinstance(value, (float, complex)) for value in pair)
    if is_inexact and all(isinstance(value, numbers.Complex) for value in pair):
        tolerances = {"rel_tol": _RELATIVE_TOLERANCE, "abs_tol": _ABSOLUTE_TOLERANCE}
        return cmath.isclose(*pair, **tolerances) or _is_same(*pair)
    return _is_same(*pair)
