"""Random uses of the loops that Lull replaces in NumPy. e2e/harness/numpy-cases.ts compares them."""

from __future__ import annotations

import ctypes
import random
import zlib
from typing import Any, Callable, Iterator

import numpy as np

LENGTHS = (0, 1, 2, 7, 8, 15, 16, 17, 31, 32, 33, 64, 100, 129, 257, 1000)
UNUSUAL = (0.0, -0.0, np.inf, -np.inf, 5e-324, 1e-140, 1e-40, 1e38, 1e160, 1.7e308, 0.5, 2.5)
draw = random.Random()
Cases = Iterator[tuple[str, Callable[[], Any]]]


def numbers(code: str, count: int) -> Any:
    """They may repeat, be of any size, or be unusual. Default integers never overflow."""
    dtype, style = np.dtype(code), draw.randrange(4)
    if dtype.kind == "c":
        return numbers(code.lower(), 2 * count).view(code)
    raw = np.frombuffer(bytearray(draw.randbytes(8 * count)), "q")
    if dtype.kind != "f":
        if code == "?":
            # Every byte but 0 is true.
            is_true = raw >> 9 & 255 < draw.choice((0, 3, 128, 253, 256))
            return (is_true * (raw % 3 + 1 if style == 0 else 1)).astype("B").view("?")
        # On donors, `astype` would keep 64 bits for the default integer.
        values = np.empty(count, dtype)
        values[:] = raw % 5 if style == 0 else raw >> 50 if code == "l" else raw
        return values
    values = (raw % 5 - 2.0 if style == 0 else raw / 1e17).astype(code)
    if style == 1:
        values *= (2.0 ** (raw % 141 - 70)).astype(code)
    for _ in range(draw.randrange(4) if count and style > 1 else 0):
        values[draw.randrange(count)] = draw.choice(UNUSUAL)
    for _ in range(draw.randrange(3) if count and style > 2 else 0):
        payload = draw.randrange(2, 2**20)
        values.view(f"i{dtype.itemsize}")[draw.randrange(count)] = -payload
    return values


def strided(memory: Any, count: int, may_repeat: bool = True) -> Any:
    """Views of the same memory may coincide or overlap."""
    step = draw.choice((1, 1, 1, 1, 1, 2, -1, int(not may_repeat)))
    start = draw.choice((0, 0, 1, 3, count))
    if step == 0:
        return np.broadcast_to(memory[start], count)
    return memory[start:][: count * abs(step)][::step]


def operand(code: str, count: int) -> Any:
    return strided(numbers(code, 3 * count + 4), count)


def without_payloads(values: Any, where: Any = True) -> Any:
    """If two NaNs meet in arithmetic, WebAssembly lets the browser choose between them."""
    values = np.array(values, ndmin=1)
    parts = (values.real, values.imag) if values.dtype.kind == "c" else (values,)
    for part in parts if values.dtype.kind in "fc" else ():
        np.putmask(part, np.isnan(part) & where, 7)
    return values


def ufunc_cases(name: str, types: str) -> Cases:
    ufunc, code, count = getattr(np, name), types[0], draw.choice(LENGTHS)
    memory = numbers(code, 3 * count + 4)
    inputs = [
        strided(memory, count) if draw.randrange(2) else operand(code, count)
        for _ in range(ufunc.nin)
    ]
    chooses = name in ("maximum", "minimum")
    may_meet: Any = code == "D"
    if ufunc.nin == 2 and code in "fd" and not chooses:
        may_meet = np.isnan(inputs[0]) & np.isnan(inputs[1])
    yield "call", lambda: without_payloads(ufunc(*inputs), may_meet)
    rows, column = numbers(code, 120).reshape(3, 40)[:, 1:], numbers(code, 3).reshape(3, 1)
    yield "rows", lambda: without_payloads(ufunc(*(rows, column)[: ufunc.nin]))
    if types[-1] != code:
        return
    if ufunc.nin == 2 and (name, code) != ("multiply", "l"):
        yield (
            "reduce",
            lambda: without_payloads(ufunc.reduce(inputs[0], 0, code), not chooses),
        )
        yield "accumulate", lambda: without_payloads(ufunc.accumulate(inputs[0], 0, code))
        for axis in (0, 1):
            yield "axis", lambda axis=axis: without_payloads(ufunc.reduce(rows, axis, code))
    out = strided(memory, count, may_repeat=False)
    yield "out", lambda: (ufunc(*inputs, out=out), without_payloads(memory))[1]


def cast_cases(types: str) -> Cases:
    count = draw.choice(LENGTHS)
    source, memory = operand(types[0], count), numbers(types[-1], 3 * count + 4)
    yield "convert", lambda: np.array(source, types[-1])
    yield "assign", lambda: (np.copyto(strided(memory, count, False), source), memory)[1]
    unaligned = np.ndarray(count, memory.dtype, bytearray(8 * count + 1), 1)
    yield "unaligned", lambda: (np.copyto(unaligned, source), unaligned)[1]


def assigned(array: Any, key: Any, values: Any) -> Any:
    array[key] = values
    return array


def indexing_cases(code: str) -> Cases:
    count = draw.choice(LENGTHS)
    memory = numbers(code, 3 * count + 4)
    array, mask = strided(memory, count), operand("?", count)
    if count % 2 == 0 and draw.randrange(2):
        array, mask = (one.reshape(2, -1, order=draw.choice("CCF")) for one in (array, mask))
    yield "mask", lambda: array[mask]
    yield "short mask", lambda: array[mask[1:]]
    chosen = np.count_nonzero(mask)
    for values in (3, [1], "x", memory[0], memory[1:][:chosen], np.ones(chosen + 2, memory.dtype)):
        yield "assign", lambda values=values: assigned(array, mask, values)
    for values in (operand(code, chosen), operand("B", chosen), np.ones((1, 1), memory.dtype)):
        yield "assign array", lambda values=values: assigned(array, mask, values)
    yield "assign to the mask", lambda: assigned(mask, mask, False)
    low, high = draw.choice(((0, count), (0, count), (-count, count), (0, count + 1)))
    indexes = [draw.randrange(low, high or 1) for _ in range(draw.choice((0, 2, 50)))]
    for kind in ("l", "i", "q", "h", ">i4"):
        key = np.array(indexes, kind).reshape(draw.choice(((-1,), (2, -1))))
        yield f"index {kind}", lambda key=key: array[key]
        yield f"take {kind}", lambda key=key: array.take(key, draw.choice((None, 0)))
    yield "far index", lambda: array[np.array([2**20], "q")]
    yield (
        "copy",
        lambda: (np.copyto(strided(memory, count, False), strided(memory, count)), memory)[1],
    )


def sorting_cases(code: str) -> Cases:
    values = numbers(code, draw.choice((*LENGTHS, 5000)))
    yield "sort", lambda: np.sort(values)
    ordered = np.sort(values, kind="stable")
    for pattern in (
        ordered,
        ordered[::-1],
        np.append(ordered, ordered[::-1]),
        np.tile(values[:9], 40),
    ):
        yield "pattern", lambda pattern=pattern: np.sort(pattern)
    yield "median", lambda: without_payloads(np.median(values[:-1])) if len(values) > 1 else 0


def random_cases(kind: str) -> Cases:
    bits = getattr(np.random, kind)(draw.randrange(2**32))
    for source in (np.random.Generator(bits), np.random.RandomState(bits)):
        integers = getattr(source, "integers", None) or source.randint
        for size in (None, draw.choice(LENGTHS), (3, 211)):
            yield "random", lambda: source.random(size)
            yield "integers", lambda: integers(0, 1000, size, np.int16)
            yield "wide integers", lambda: integers(0, 2**50, size, np.int64)
            yield "normal", lambda: source.normal(1.0, 2.0, size)
            for bounds in ((-1, 2.3), (1.0, 1.0), (2, 1), ([0.5], 4), (0, np.inf)):
                yield "uniform", lambda: source.uniform(*bounds, size)
            yield "bytes", lambda: np.frombuffer(source.bytes(4), "B")


def outcome(case: Callable[[], Any]) -> str:
    try:
        result = np.asarray(case())
    except (IndexError, OverflowError, TypeError, ValueError) as error:
        return repr(error)
    return f"{result.shape} {result.flags.c_contiguous} {zlib.crc32(result.flatten())}"


def is_replaced() -> bool:
    """Whether the data of a ufunc's first loop is a former loop."""
    data = ctypes.c_uint32.from_address(id(np.logical_and) + 28).value
    return ctypes.c_uint32.from_address(data).value != 0


def outcomes(seed: int, rounds: int, loops: list[list[str]]) -> str:
    groups = [
        *(
            (cast_cases, types) if name == "cast" else (ufunc_cases, name, types)
            for name, types, _ in loops
        ),
        *((indexing_cases, code) for code in "?BhilqfdFD"),
        *((sorting_cases, code) for code in "ilqfd"),
        *((random_cases, kind) for kind in ("PCG64", "MT19937", "Philox")),
    ]
    draw.seed(seed)
    np.seterr(all="ignore")
    return "\n".join(
        f"{arguments} {name}: {outcome(case)}"
        for cases, *arguments in groups * rounds
        for name, case in cases(*arguments)
    )
