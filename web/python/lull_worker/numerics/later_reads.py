"""Estimates from bytecode which values the user's running functions may still read."""

from __future__ import annotations

import dis
import functools
import gc
import re
from collections.abc import Iterator
from types import CodeType, FrameType, FunctionType, ModuleType
from typing import Any

from lull_worker.notices import is_user_code, is_user_frame

# A value is still found if it is this many references away from a variable.
_REFERENCE_DEPTH_MAX = 4
_NO_FALL_THROUGH = ("RETURN_VALUE", "RERAISE", "RAISE_VARARGS", "JUMP_FORWARD", "JUMP_BACKWARD")


def values_read_later(frame: FrameType | None) -> Iterator[object]:
    while frame is not None:
        if is_user_frame(frame):
            names = _live_variables(frame.f_code, frame.f_lasti)
            yield from (variable_in(frame, name) for name in names)
        frame = frame.f_back


def values_reachable_from(values: list[object]) -> Iterator[object]:
    """Yields the values, their elements and attributes, and the variables their functions read."""
    for _ in range(_REFERENCE_DEPTH_MAX):
        yield from values
        values = list({id(part): part for one in values for part in _referents_of(one)}.values())
    yield from values


def _referents_of(value: Any) -> list[object]:
    if type(value) is FunctionType and is_user_code(value.__code__):
        named = map(value.__globals__.get, value.__code__.co_names)
        return [*named, *gc.get_referents(*value.__closure__ or ())]
    if issubclass(type(value), type):
        return [one for one in vars(value).values() if type(one) is FunctionType]
    is_shared = issubclass(type(value), (FunctionType, ModuleType))
    return [] if is_shared else gc.get_referents(value)


def variable_in(frame: FrameType, name: str) -> object:
    return frame.f_locals.get(name, frame.f_globals.get(name, frame.f_builtins.get(name)))


@functools.cache
def steps_by_offset(code: CodeType) -> dict[int, tuple[Any, list[tuple[str, str]]]]:
    """Maps each bytecode offset to its instruction, and the variables that it reads or assigns.

    Those are pairs such as `("LOAD", "x")` and `("STORE", "y")`.
    """

    def accesses(step: dis.Instruction) -> list[tuple[str, str]]:
        kinds = re.findall("(LOAD|STORE)_(?:FAST|DEREF|GLOBAL|NAME)", step.opname)
        return list(zip(kinds, step.argval if type(step.argval) is tuple else [step.argval]))

    return {step.offset: (step, accesses(step)) for step in dis.get_instructions(code)}


@functools.cache
def _live_variables(code: CodeType, offset: int) -> set[str]:
    """Returns the variables that some path from an instruction reads before it assigns them."""
    steps = steps_by_offset(code)
    following = dict(zip(steps, list(steps)[1:]))
    handlers = vars(dis.Bytecode(code))["exception_entries"]
    live: set[str] = set()
    # This maps an offset to the variables that every path so far has assigned on its way there.
    seen: dict[int, set[str]] = {}
    paths: list[tuple[int, set[str]]] = [(max(at for at in steps if at <= offset), set())]
    while paths:
        at, assigned = paths.pop()
        if at in seen and seen[at] <= assigned:
            continue
        assigned = seen[at] = seen.get(at, assigned) & assigned
        paths += [(one.target, assigned) for one in handlers if one.start <= at < one.end]
        step, accesses = steps[at]
        for access, name in accesses:
            if access == "STORE":
                assigned = assigned | {name}
            elif name not in assigned:
                live.add(name)
        if step.opcode in dis.hasjrel:
            paths.append((step.argval, assigned))
        if not step.opname.startswith(_NO_FALL_THROUGH):
            paths.append((following[at], assigned))
    return live
