"""Estimates from bytecode which variables a function still reads, other than under a mask."""

from __future__ import annotations

import dis
import functools
import re
from types import CodeType, FrameType
from typing import Any

_LAYOUT_ATTRIBUTES = ("dtype", "ndim", "shape", "size")


def values_read_later(frame: FrameType) -> list[Any]:
    names = _names_read_later(frame.f_code, frame.f_lasti)
    return [frame.f_locals.get(name, frame.f_globals.get(name)) for name in names]


@functools.cache
def _names_read_later(code: CodeType, offset: int) -> set[str]:
    """From that instruction's line on, until they are assigned or the function returns."""
    steps: list[Any] = list(dis.get_instructions(code))
    steps = [step for step in steps if None not in step.positions]
    current = [step for step in steps if step.offset <= offset][-1]
    masks = [s for s in steps if s.argrepr == "&" or (s.argrepr == "%" and s.offset < offset)]

    def is_masked(step: Any) -> bool:
        return any(_encloses(mask.positions, step.positions) for mask in (current, *masks))

    read: set[str] = set()
    assigned: set[str] | None = set()
    # The target of each jump so far, and what has been assigned on that way there.
    jumps: list[tuple[int, set[str]]] = []
    for before, step, after in zip(steps, steps[1:], steps[2:]):
        for target, on_the_way in jumps:
            if before.offset < target <= step.offset:
                assigned = on_the_way if assigned is None else assigned & on_the_way
        if assigned is None or step.positions.lineno < current.positions.lineno:
            continue
        is_past = step.offset <= offset
        if step.opcode in dis.hasjrel and not is_past:
            jumps.append((step.argval, set(assigned)))
        if step.opname in ("RETURN_VALUE", "JUMP_FORWARD") and not is_past:
            assigned = None
            continue
        is_harmless = (
            (after.opname in ("GET_ITER", "FOR_ITER") and is_past)
            or (after.opname == "LOAD_ATTR" and after.argval in _LAYOUT_ATTRIBUTES)
            or (after.opname == "CALL" and before.argval == "len")
        )
        # Some instructions access two variables, and have the position of the first.
        names = step.argval if type(step.argval) is tuple else (step.argval,)
        accesses = re.findall("(LOAD|STORE)_(?:FAST|DEREF|GLOBAL|NAME)", step.opname)
        for access, name, place in zip(accesses, names, (step, after)):
            if access == "STORE" and is_past:
                read.discard(name)
            elif access == "STORE":
                assigned.add(name)
            elif name not in assigned and not is_harmless and not is_masked(place):
                read.add(name)
    return read


def _encloses(outer: Any, inner: Any) -> bool:
    start, end = (outer.lineno, outer.col_offset), (outer.end_lineno, outer.end_col_offset)
    return bool(start <= (inner.lineno, inner.col_offset) < end)
