"""Follows overflowed integers through the user's code, and notices uses before they are masked.

A value has wrapped if it overflowed a donor's 32-bit integer, so that only its low bits are right.
A mask, such as `& 0xFFFF`, discards the other bits.

NumPy has no hook for reading an array. So each instruction is mirrored, before it runs, on a shadow
stack that knows which operands come from wrapped values. The opcodes are those of CPython 3.14.
"""

from __future__ import annotations

import dis
import gc
import inspect
import re
import sys
from types import (
    BuiltinMethodType,
    CodeType,
    FrameType,
    FunctionType,
    MemberDescriptorType,
    MethodType,
)
from typing import Any, Callable, NamedTuple

from lull_worker.notices import is_user_code, is_user_frame
from lull_worker.numerics.later_reads import (
    steps_by_offset,
    values_reachable_from,
    values_read_later,
    variable_in,
)
from lull_worker.numerics.low_bits import keeps_low_bits
from lull_worker.numerics.native import Native

# These operations keep low bits right, or may be the mask. A trial judges any other NumPy call.
_TAINTING_OPERATORS = ("+", "-", "*", "**", "^", "|", "<<", ">>", "&", "%")
_TAINTING_UFUNCS = re.compile("add|subtract|multiply|bitwise_(and|x?or)|.*_shift|remainder")
_TAINTING_NAMES = (
    *("asarray", "astype", "copy", "flat", "flatten", "ravel", "reshape", "sum", "T"),
    *("enumerate", "reversed", "zip"),
)
# These names do not look at an array's elements. No checkpoint is saved while a mask is due.
_NON_READING_NAMES = (
    *("dtype", "ndim", "shape", "size", "len", "isinstance", "type", "checkpoint"),
    *("empty_like", "ones_like", "zeros_like", "itemsize", "nbytes"),
)
_TAINTING_OPCODES = ("GET_ITER", "UNARY_INVERT", "UNARY_NEGATIVE", "UNPACK_SEQUENCE")
_NON_READING_OPCODES = re.compile("POP_TOP|IS_OP|POP_JUMP_IF.*NONE")
_RESULTLESS_OPCODES = re.compile("STORE|POP|DELETE|JUMP|NOP|NOT_|EXTENDED|LIST|DICT|MAP|SET_[AU]")
_MASKING_UFUNCS = {"&": "bitwise_and", "%": "remainder"}
# CPython has one object for each of these integers, so its identity cannot carry a taint.
_SHARED_INTEGERS = range(-5, 257)
_CONTAINERS = (tuple, list, dict)
# CPython does not reserve this tool id of `sys.monitoring`.
_MONITORING_TOOL = 4
# A shadow stack holds real values where they can be had without effects, else this or a `Tainted`.
_CLEAN = object()


class Tainted(NamedTuple):
    """Stands for a value that was computed from integers which overflowed 32 bits."""

    bits: int
    """The number of the value's low bits that are right."""
    sources: frozenset[int]
    """The ids of the overflowed arrays that the value comes from."""
    is_converted: bool = False
    """Whether the value may be a Python int, because it has passed through `int()` or `item()`."""


class TaintTracker:
    """Follows overflowed integers through the user's bytecode, and calls `on_use` if one matters.

    It does not matter if a mask, such as `& 0xFFFF`, discards its wrong high bits first.
    `wrap_in(value, key)` is None unless `value[key]` has overflowed elements. `try_mask(ufunc_name,
    operand, taint, frame)` tells whether an operation is such a mask.
    """

    def __init__(
        self,
        native: Native,
        wrap_in: Callable[[Any, Any], Tainted | None],
        on_use: Callable[[], None],
        try_mask: Callable[[str, Any, Tainted, FrameType], bool],
    ) -> None:
        self._native, self._numpy = native, native.numpy
        self._wrap_in, self._on_use, self._try_mask = wrap_in, on_use, try_mask
        self._monitoring = vars(sys)["monitoring"]
        self._event = self._monitoring.events.INSTRUCTION
        self._monitoring.use_tool_id(_MONITORING_TOOL, "lull")
        self._monitoring.register_callback(_MONITORING_TOOL, self._event, self._on_instruction)
        self.stop()

    def start(self, frame: FrameType | None, array: object) -> None:
        # As in `np.add(x, y, out=x)`, a call may return the array that it has made wrap.
        if frame and dis.opname[frame.f_code.co_code[frame.f_lasti]].startswith("CALL"):
            self._stacks.setdefault(frame, [])[-1:] = [array]
        self._monitoring.set_events(_MONITORING_TOOL, self._event)

    def stop(self) -> None:
        self._monitoring.set_events(_MONITORING_TOOL, 0)
        self._stacks: dict[FrameType, list[Any]] = {}
        # This holds, by id, values computed from wrapped ones. Masking those does not change them.
        self._copies: dict[int, tuple[Any, Tainted]] = {}
        # These are the shadows of variables whose values appear at their code's next instruction.
        self._assigned: dict[CodeType, dict[str, Any]] = {}
        # A pending store to an attribute or element has a getter, an owner, a key and a shadow.
        self._stored: list[tuple[Any, ...]] = []
        # What NumPy does inside a call that has passed its trial is neither a mask nor a use.
        self._is_call_tried = False

    def of_operation(self, frame: Any, *operands: Any) -> Tainted | None:
        """Returns how an overflow affects the value that the frame is computing, or None."""
        if self._is_call_tried:
            return None
        return self._taint_of(self._derive(*self._stacks.get(frame, [])[-1:], *operands))

    def clean_result(self, frame: Any, result: object) -> None:
        self._stacks.get(frame, [])[-1:] = [_CLEAN]
        self._copies.pop(id(result), None)

    def is_computed_from_wraps(self, value: object) -> bool:
        return id(value) in self._copies

    def is_live(self, frame: FrameType | None, has_wraps: bool) -> bool:
        """Whether the code may still read a value that comes from overflowed integers."""
        values = [value for stack in self._stacks.values() for value in stack]
        if has_wraps or self._copies:
            return self._reaches_taint([*values, *values_read_later(frame)])
        return any(map(self._taint_of, values))

    def _reaches_taint(self, values: list[Any]) -> bool:
        return any(map(self._taint_of, values_reachable_from(values)))

    def _taint_of(self, value: object) -> Tainted | None:
        if type(value) is Tainted:
            return value
        if id(value) in self._copies:
            return self._copies[id(value)][1]
        return self._wrap_in(value, ...)

    def _derive(self, *operands: Any) -> Any:
        values = parts = list(operands)
        for _ in range(2):
            parts = gc.get_referents(*[one for one in parts if issubclass(type(one), _CONTAINERS)])
            values += parts
        taints = list(filter(None, map(self._taint_of, values)))
        if len(taints) < 2:
            return taints[0] if taints else _CLEAN
        bits, sources, conversions = zip(*taints)
        return Tainted(min(bits), frozenset().union(*sources), any(conversions))

    def _use(self, *operands: Any) -> Any:
        if self._derive(*operands) is not _CLEAN:
            self._on_use()
        return _CLEAN

    def _keep(self, *shadows: Any) -> None:
        """Counts an overflowed value as used if it is stored where it cannot be followed.

        `shadows` are real values, which are recognised wherever they are kept, or `Tainted` markers
        in their place, whose trail would end.
        """
        self._use(*(one for one in shadows if type(one) is Tainted))

    def _mark(self, value: Any, shadow: Any) -> None:
        if type(value) is int and type(shadow) is Tainted:
            # Without a conversion, the int is a count, such as the index from `enumerate(x)`.
            if not shadow.is_converted:
                return
            if value in _SHARED_INTEGERS:
                return self._on_use()
        if type(shadow) is Tainted and shadow != self._wrap_in(value, ...):
            # The code has dropped the values that only this table and `getrefcount` refer to.
            kept = self._copies.items()
            self._copies = {key: copy for key, copy in kept if sys.getrefcount(copy[0]) > 2}
            self._copies[id(value)] = value, shadow

    def _on_instruction(self, code: CodeType, offset: int) -> Any:
        frame = sys._getframe(1)
        if not is_user_frame(frame):
            return self._monitoring.DISABLE
        self._is_call_tried = False
        for name, shadow in self._assigned.pop(code, {}).items():
            self._mark(variable_in(frame, name), shadow)
        if self._stored:
            get, owner, key, shadow = self._stored.pop()
            value = get(owner, key)
            if isinstance(value, (self._numpy.ndarray, self._numpy.generic)):
                self._mark(value, shadow)
            else:
                self._on_use()
        step, accesses = steps_by_offset(code)[offset]
        stack = self._stacks.setdefault(frame, [])
        stored = self._assigned[code] = {}
        for access, name in accesses:
            if access == "LOAD":
                stack.append(stored[name] if name in stored else variable_in(frame, name))
            else:
                [stored[name]] = _pop_operands(stack, 1)
        if not accesses:
            self._mirror(step, stack, frame)
        elif step.opname == "LOAD_GLOBAL" and step.arg & 1:
            stack.append(None)
        return None

    def _mirror(self, step: Any, stack: list[Any], frame: FrameType) -> None:
        name, effect = step.opname, dis.stack_effect(step.opcode, step.arg)
        if name in ("LOAD_CONST", "LOAD_SMALL_INT", "PUSH_NULL"):
            stack.append(step.argval)
        elif name in ("COPY", "SWAP"):
            first, *rest = _pop_operands(stack, step.arg)
            stack += [first, *rest, first] if name == "COPY" else [rest[-1], *rest[:-1], first]
        elif name == "DICT_MERGE":
            stack.append(tuple(_pop_operands(stack, 2)))
        elif name == "FOR_ITER":
            stack.append(self._derive(*stack[-1:]))
        elif name == "POP_ITER":
            # This also drops the element that the last FOR_ITER did not produce.
            del stack[-2:]
        elif name == "LOAD_ATTR":
            [owner] = _pop_operands(stack, 1)
            if effect and self._taint_of(owner) and step.argval not in _TAINTING_NAMES:
                # Whether this is a use is decided when the method is called.
                stack += [_CLEAN, owner]
            else:
                stack += [self._attribute(owner, step.argval), *[None] * effect]
        elif name in _TAINTING_OPCODES:
            stack += [self._derive(*_pop_operands(stack, 1))] * (1 + effect)
        elif name == "RETURN_VALUE":
            self._return(_pop_operands(self._stacks.pop(frame), 1)[0], frame.f_back)
        elif name != "END_FOR":
            results = 0 if _RESULTLESS_OPCODES.match(name) else max(1, effect)
            operands = _pop_operands(stack, results - effect)
            stack += [self._result(step, operands, frame)] * results

    def _real_operands(self, frame: FrameType, shadows: list[Any]) -> list[Any]:
        """Returns the real values on top of a frame's stack, which the tracker knows as `shadows`.

        If a shadow is a `Tainted`, the marker of an overflow, a NumPy value is recorded as
        affected. Any other value is replaced by that marker.
        """
        values = self._native.operands(frame, len(shadows))
        for at, (value, shadow) in enumerate(zip(values, shadows)):
            if isinstance(value, (self._numpy.ndarray, self._numpy.generic)):
                self._mark(value, shadow)
            elif type(shadow) is Tainted:
                values[at] = shadow
        return values

    def _try(self, taint: Tainted, keywords: tuple[str, ...], function: Any, *args: Any) -> Any:
        is_conversion = function is int or function is self._numpy.generic.item
        if is_conversion and len(args) == 1 and isinstance(args[0], (int, self._numpy.integer)):
            return taint._replace(is_converted=True)
        self._is_call_tried = True
        if keeps_low_bits(self._numpy, function, list(args), keywords, self._taint_of, taint.bits):
            return taint
        return self._use(taint)

    def _result(self, step: Any, operands: list[Any], frame: FrameType) -> Any:
        name = step.opname
        if name in ("CALL", "CALL_KW"):
            keywords, count = operands[-1] if name == "CALL_KW" else (), 2 + step.arg

            def try_call(taint: Tainted) -> Any:
                function, receiver, *args = self._real_operands(frame, operands)[:count]
                args = args if receiver is None else [receiver, *args]
                return self._try(taint, keywords, function, *args)

            return self._call(try_call, keywords, *operands[:count])
        if name == "CALL_FUNCTION_EX" and type(operands[0]) in (FunctionType, MethodType, CodeType):
            return self._call(self._use, (), *operands)
        if name == "BINARY_OP" and step.argrepr == "@":
            if (taint := self._derive(*operands)) is _CLEAN:
                return _CLEAN
            return self._try(taint, (), self._numpy.matmul, *self._real_operands(frame, operands))
        if name in ("MAKE_FUNCTION", "SET_FUNCTION_ATTRIBUTE"):
            return operands[-1]
        if name == "BINARY_SLICE":
            return self._element(operands[0], self._use(*operands[1:]))
        if name == "BINARY_OP" and step.argrepr == "[]":
            return self._element(*operands)
        if name == "BINARY_OP" and self._masks_scalar(step.argrepr.rstrip("="), operands, frame):
            return _CLEAN
        if name == "BINARY_OP" and step.argrepr.rstrip("=") in _TAINTING_OPERATORS:
            if step.argrepr.rstrip("=") in ("**", "<<", ">>"):
                # All bits of an exponent matter.
                self._use(operands[1])
            out = operands[0] if step.argrepr.endswith("=") else None
            return self._operate(">>" in step.argrepr, operands[0], operands[1], out)
        if name in ("STORE_SUBSCR", "STORE_SLICE") and type(operands[1]) not in (list, dict):
            value, array, key = operands[:3]
            target = self._element(array, key if name == "STORE_SUBSCR" else _CLEAN)
            # An assigned array takes its flags along, and `x[0] += 1` leaves them as they are.
            is_flagged = self._wrap_in(value, ...) or self._derive(value) == self._derive(target)
            is_followed = self._carries_flags(frame, operands) or is_flagged
            return _CLEAN if is_followed else self._use(value)
        if name in ("STORE_ATTR", "STORE_SUBSCR") and type(operands[0]) is Tainted:
            shadow, owner, key = [*operands, step.argval][:3]
            get = self._attribute if name == "STORE_ATTR" else self._element
            self._stored.append((get, owner, key, shadow))
            return _CLEAN
        if name in ("BUILD_LIST", "BUILD_TUPLE") and Tainted in map(type, operands):
            operands = self._real_operands(frame, operands)
        if name.startswith(("BUILD", "STORE")):
            self._keep(*operands)
            return tuple(operands)
        return _CLEAN if _NON_READING_OPCODES.match(name) else self._use(*operands)

    def _masks_scalar(self, operator: str, shadows: list[Any], frame: FrameType) -> bool:
        """Whether an `&` or `%` on Python's or 64-bit integers discards the bits that overflowed.

        This is needed because only arrays and scalars of 32 bits report such masks themselves.
        """
        if operator not in _MASKING_UFUNCS or (taint := self._derive(*shadows)) is _CLEAN:
            return False
        values = self._native.operands(frame, 2)
        if not {*map(type, values)} <= {int, self._numpy.int64, self._numpy.uint64}:
            return False
        at = 0 if operator == "&" and self._derive(shadows[0]) is _CLEAN else 1
        is_clean = self._derive(shadows[at]) is _CLEAN
        if is_clean and self._try_mask(_MASKING_UFUNCS[operator], values[at], taint, frame):
            return True
        if operator == "%":
            self._on_use()
        return False

    def _carries_flags(self, frame: FrameType, shadows: list[Any]) -> bool:
        """Whether an array that is assigned an overflowed value will itself mark those elements."""
        if self._derive(shadows[0]) is _CLEAN:
            return False
        value, array = self._real_operands(frame, shadows)[:2]
        if not (isinstance(array, self._numpy.ndarray) and self.is_computed_from_wraps(value)):
            return False
        is_wide = array.dtype.kind in "iu" and array.itemsize >= 4
        return is_wide and self._derive(value).bits == 32

    def _operate(self, shifts_right: bool, a: Any, b: Any, out: Any = None) -> Any:
        taint = self._derive(a, b)
        if shifts_right and taint is not _CLEAN:
            is_known = isinstance(b, (int, self._numpy.integer))
            taint = taint._replace(bits=taint.bits - int(b) if is_known else 0)
        if not isinstance(out, self._numpy.ndarray):
            return taint
        self._mark(out, taint)
        return out

    def _attribute(self, owner: Any, name: str) -> Any:
        if (taint := self._taint_of(owner)) and name not in _NON_READING_NAMES:
            return taint if name in _TAINTING_NAMES else self._use(owner)
        is_access = name in ("get", "items", "pop", "values") or isinstance(owner, tuple)
        if is_access and isinstance(owner, _CONTAINERS):
            return self._derive(owner)
        value = inspect.getattr_static(owner, name, _CLEAN)
        is_of_class = value is inspect.getattr_static(type(owner), name, None)
        if is_of_class and isinstance(value, (FunctionType, MemberDescriptorType)):
            return getattr(owner, name, _CLEAN)
        return value

    def _element(self, owner: Any, key: Any) -> Any:
        self._use(key)
        indexes = key if type(key) is tuple else (key,)
        if all(isinstance(one, (int, str, slice, self._numpy.integer)) for one in indexes):
            try:
                if self._wrap_in(owner, ...) and id(owner) not in self._copies:
                    return self._wrap_in(owner, key) or _CLEAN
                if type(owner) in _CONTAINERS:
                    return owner[key]
            except (LookupError, TypeError):
                pass
        return self._derive(owner)

    def _call(
        self,
        otherwise: Callable[[Tainted], Any],
        keywords: tuple[str, ...],
        function: Any,
        receiver: Any,
        *args: Any,
    ) -> Any:
        """Returns the tracker's stand-in for a call's result: a `Tainted` if it has overflowed.

        `otherwise` gives the result if an overflowed value goes to a function that is not known.
        """
        if type(function) is MethodType:
            function, receiver = function.__func__, function.__self__
        args = args if receiver is None else (receiver, *args)
        code = function.__code__ if type(function) is FunctionType else function
        if type(code) is CodeType and is_user_code(code):
            positional = code.co_varnames[: code.co_argcount][: len(args) - len(keywords)]
            self._assigned[code] = dict([*zip(positional, args), *zip(keywords[::-1], args[::-1])])
            self._keep(*args[len(positional) : len(args) - len(keywords)])
            return _CLEAN
        if function is list.append:
            self._keep(*args)
            return _CLEAN
        # A library may also read the attributes of its arguments, and what a method is bound to.
        held = gc.get_referents(function) if type(function) is BuiltinMethodType else []
        held += gc.get_referents(
            *(one for one in args if not (callable(one) or inspect.isgenerator(one)))
        )
        if (taint := self._derive(function, *args, *held)) is _CLEAN:
            return _CLEAN
        name = getattr(function, "__name__", "")
        if type(function) is self._numpy.ufunc and _TAINTING_UFUNCS.fullmatch(name):
            return self._operate(name == "right_shift", *args[:3])
        if type(function) is Tainted or name in _TAINTING_NAMES:
            return taint
        if name == "at" and _TAINTING_UFUNCS.fullmatch(getattr(receiver, "__name__", "")):
            return self._use(*args[2:])
        return _CLEAN if name in _NON_READING_NAMES else otherwise(taint)

    def _return(self, value: Any, caller: FrameType | None) -> None:
        if caller is not None and is_user_frame(caller):
            self._stacks.setdefault(caller, [])[-1:] = [value]
        elif self._reaches_taint([value]):
            self._on_use()


def _pop_operands(stack: list[Any], count: int) -> list[Any]:
    """Pops `count` entries from the tracker's copy of a frame's stack.

    Those from before the overflow are missing, and count as unaffected by it.
    """
    return [stack.pop() if stack else _CLEAN for _ in range(count)][::-1]
