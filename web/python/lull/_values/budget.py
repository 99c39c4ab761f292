"""Limits the memory and time that decoding a donor's untrusted result may take.

A few bytes could otherwise describe a huge array, or a key that takes hours to hash.
"""

from __future__ import annotations

import dataclasses
import functools
import math
import time
from collections.abc import Iterable
from typing import Any

_KEY_DEPTH_MAX = 2000
_SIMPLE_KEYS = frozenset((type(None), bool, float, str, bytes))
_KEYS_PER_TIME_CHECK = 256
_LABEL_SAMPLE_MIN = 4096
# On macOS, Python 3.9 has no clock for threads.
_cpu_seconds = getattr(time, "thread_time", time.process_time)


def expansion_max(encoded_bytes: int) -> int:
    """Returns how many bytes decoding an untrusted result of this size may allocate or read."""
    # The limit allows any string array of up to 1 GiB whose dtype is as wide as its longest string.
    return min(2**24 + 2**15 * encoded_bytes, 2**31 + 64 * encoded_bytes)


def cpu_seconds_max(encoded_bytes: int) -> float:
    """Returns the CPU time that hashing the keys of a value of this encoded size may take.

    This is many times what honest values need, but keys whose hashes collide take quadratic time.
    """
    return 30 + encoded_bytes / 50_000


class Budget:
    """Limits the memory and CPU time for decoding one untrusted result, by raising ValueError."""

    def __init__(self, limit: float, seconds: float = math.inf) -> None:
        # `limit` counts bytes allocated or read, and `seconds` counts CPU time from the first time
        # check.
        self._left, self._seconds = limit, seconds
        self._deadline: float | None = None
        self._key_count = 0
        # By id: the cost, the depth, and the key itself, so that its id is not reused.
        self._keys: dict[int, tuple[int, int, Any]] = {}
        self._label_sets: dict[int, Any] = {}
        self._range_bytes, self._has_numpy_key = 0, False

    def spend(self, amount: int) -> None:
        self._left -= abs(amount)
        if self._left < 0:
            raise ValueError("it expands to far more than its encoded size")

    def key(self, value: Any) -> Any:
        """Returns a dict key or set element from a donor, but raises if it is too costly to hash.

        With shared references, forty nested pairs can hold 2**40 elements.
        """
        self._key_count += 1
        if self._key_count % _KEYS_PER_TIME_CHECK == 0:
            self._check_time()
        if type(value) not in _SIMPLE_KEYS and type(value) is not int:
            self.spend(self._measure(value)[0])
            # To compare a NumPy scalar with a range, NumPy converts the range to an array.
            if self._has_numpy_key:
                self.spend(self._range_bytes)
                self._range_bytes = 0
        return value

    def labels(self, index: Any) -> None:
        """Charges this budget for hashing the labels of a pandas index in a donor's result.

        It raises ValueError if that exceeds the remaining memory or CPU time.
        """
        # Each index is charged once, because pandas hashes it once however many values share it.
        if id(index) not in self._label_sets:
            self._label_sets[id(index)] = index
            self.spend(8 * len(index))
            for label in index if index.dtype == object else ():
                # Refuses arrays and lists, which pandas would first compare, at any cost.
                hash(self.key(label))
            if self._seconds < math.inf and type(index).__name__ != "RangeIndex":
                self._hash_samples(index)

    def invalidate(self, instance: Any) -> None:
        """Forgets the estimated costs of hashing keys, if the modified `instance` is a key."""
        # In a reference cycle, an instance can be used as a key before it has all its attributes.
        if id(instance) in self._keys:
            self._keys.clear()

    def _hash_samples(self, index: Any) -> None:
        """Hashes ever larger samples of a pandas index, and raises if that takes too long.

        pandas cannot be interrupted, so the samples must show in advance what the whole would cost.
        """
        import numpy as np

        size = _LABEL_SAMPLE_MIN
        while size < len(index):
            self._check_time()
            index.take(np.random.default_rng().integers(len(index), size=size)).unique()
            self._check_time()
            size *= 2

    def _check_time(self) -> None:
        # On a donor, reading a clock would advance a seeded job's time.
        if self._seconds == math.inf:
            return
        if self._deadline is None:
            self._deadline = _cpu_seconds() + self._seconds
        elif _cpu_seconds() > self._deadline:
            raise ValueError("its keys take too long to hash")

    def _measure(self, value: Any) -> tuple[int, int, Any]:
        if id(value) in self._keys:
            return self._keys[id(value)]
        cls: type = type(value)
        if cls is range:
            self._range_bytes += 64 * max(0, (value.stop - value.start) // value.step)
        elif cls is not tuple and cls.__module__ == "numpy":
            self._has_numpy_key = True
        cost, depth = 64, 0
        for part in _hashed_parts(value):
            if type(part) in _SIMPLE_KEYS:
                cost += 8
            elif type(part) is int:
                cost += 8 + part.bit_length() // 8
            else:
                inner_cost, inner_depth, _ = self._measure(part)
                cost, depth = cost + inner_cost, max(depth, inner_depth + 1)
        # Tuples are hashed by recursion in C, without a limit.
        if depth > _KEY_DEPTH_MAX:
            raise ValueError("a key is nested too deeply")
        measured = cost, depth, value
        # Most keys are small tuples, which are quick to measure again.
        if cls is not tuple or cost > 128:
            self._keys[id(value)] = measured
        return measured


def _hashed_parts(value: Any) -> Iterable[Any]:
    """Returns the parts of `value` that hashing it would hash in turn.

    There are none for a class with a handwritten `__hash__`, whose cost is up to its author.
    """
    cls: Any = type(value)
    if cls.__hash__ is tuple.__hash__:
        return tuple.__iter__(value)
    if cls.__hash__ is frozenset.__hash__:
        return frozenset.__iter__(value)
    if cls is slice:
        return value.start, value.stop, value.step
    return [getattr(value, name, None) for name in _hashed_fields(cls)]


@functools.lru_cache(256)
def _hashed_fields(cls: type) -> list[str]:
    code = getattr(cls.__hash__, "__code__", None)
    if code is None or code.co_filename != "<string>" or not dataclasses.is_dataclass(cls):
        return []
    return [field.name for field in dataclasses.fields(cls) if field.name in code.co_names]
