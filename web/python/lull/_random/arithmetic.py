"""Recognises calls that only compute with numbers, and so need no random seeds.

Seeding takes far longer than such a call. It cannot wait for a call's first draw, because
compiled code reads a generator's state without notice.
"""

from __future__ import annotations

import builtins
import dis
import functools
import itertools
import math
import types
from collections.abc import Iterable
from typing import Any

_NUMBER_TYPES = {int, float, complex, bool}
_PURE = (abs, all, any, divmod, enumerate, len, max, min, pow, range, round, sorted, sum, zip)
_PLAIN_CLASSES = (*_NUMBER_TYPES, str, list, tuple, set, dict)
_HARMLESS_IDS = {
    id(one) for one in (*_PURE, *_PLAIN_CLASSES, math, *filter(callable, vars(math).values()))
}
_PLAIN_ATTRIBUTES = {
    name for one in (*_PLAIN_CLASSES, math) for name in dir(one) if not name.startswith("_")
}


def is_arithmetic(function: object, rows: Iterable[Iterable[object]]) -> bool:
    """Whether calling `function` with each of `rows` provably reaches no random generator."""
    kinds = map(type, itertools.chain.from_iterable(rows))
    return _is_closed(function, set()) and _NUMBER_TYPES.issuperset(kinds)


def _is_closed(value: Any, seen: set[int]) -> bool:
    if type(value) in _NUMBER_TYPES or id(value) in _HARMLESS_IDS or id(value) in seen:
        return True
    if type(value) is functools.partial:
        parts = [value.func, *value.args, *value.keywords.values()]
    elif type(value) is types.FunctionType and not value.__closure__:
        if (names := _globals_of(value.__code__)) is None:
            return False
        parts = [value.__globals__.get(name, vars(builtins).get(name)) for name in names]
        parts += [*(value.__defaults__ or ()), *(value.__kwdefaults__ or {}).values()]
    else:
        return False
    seen.add(id(value))
    return all(_is_closed(part, seen) for part in parts)


@functools.lru_cache(64)
def _globals_of(code: types.CodeType) -> set[str] | None:
    """Returns the globals that code reads, or None if it has other ways to reach an object."""
    names = set()
    for step in dis.get_instructions(code):
        if step.opname == "LOAD_GLOBAL":
            names.add(step.argval)
        elif isinstance(step.argval, types.CodeType):
            if (inner := _globals_of(step.argval)) is None:
                return None
            names |= inner
        elif step.opcode in dis.hasname and not _reads_plain_attribute(step):
            return None
    return names


def _reads_plain_attribute(step: dis.Instruction) -> bool:
    return step.opname in ("LOAD_ATTR", "LOAD_METHOD") and step.argval in _PLAIN_ATTRIBUTES
