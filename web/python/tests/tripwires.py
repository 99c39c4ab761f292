"""A job whose functions and classes record every call that a result causes."""

from __future__ import annotations

import collections
import dataclasses
import enum
from typing import Any, Callable

calls: collections.Counter[str] = collections.Counter()
CALLS_MAX = 10**6

# What docs/operating/security.md says may run.
PERMITTED = {"__hash__", "__eq__", "__lt__", "__gt__", "__getattr__", "_missing_ with a scalar"}
# NumPy converts what its scalars are compared with.
PERMITTED_BESIDE_NUMPY_KEYS = {
    *("__array__", "__buffer__", "__len__", "__getitem__", "__iter__"),
    *("__int__", "__float__", "__str__"),
}

_SPECIAL_METHODS = """new init init_subclass call setattr setstate reduce reduce_ex copy deepcopy
    repr str format bytes fspath buffer bool int index float complex len iter next contains getitem
    setitem missing lt le gt ge add radd sub rsub mul rmul and array"""
_METHODS = "get keys items values copy encode split startswith rpartition tolist utcoffset read"


class Runaway(BaseException):
    """Ends work that would take for ever, without a clock."""


def trip(name: str) -> None:
    calls[name] += 1
    if calls[name] > CALLS_MAX:
        raise Runaway(name)


def function(*_: Any, **__: Any) -> None:
    trip("function")


def method(self: Any, *_: Any, **__: Any) -> None:
    trip("method")


def _tripwire(name: str, error: type[Exception] = TypeError) -> Callable[..., Any]:
    def wire(*_: Any, **__: Any) -> None:
        trip(name)
        raise error(name)

    return wire


def _hash(_: Any) -> int:
    trip("__hash__")
    return 1


def _equals(one: Any, other: Any) -> bool:
    trip("__eq__")
    return one is other


class _Metaclass(type):
    def __init__(cls, *_: Any) -> None:
        trip("metaclass")


def _wired(base: type) -> type:
    names = [*(f"__{name}__" for name in _SPECIAL_METHODS.split()), *_METHODS.split()]
    members: dict[str, Any] = {name: _tripwire(name) for name in names}
    members.update(__hash__=_hash, __eq__=_equals, __module__=__name__)
    members["__getattr__"] = _tripwire("__getattr__", AttributeError)
    return _Metaclass(f"Wired_{base.__name__}", (base,), members)


class OpenEnum(enum.Enum):
    ONE = 1

    @classmethod
    def _missing_(cls, value: Any) -> None:
        parts = value if type(value) is tuple else [value]
        is_scalar = all(type(p) in (type(None), bool, int, float, str, bytes) for p in parts)
        trip("_missing_ with a scalar" if is_scalar else "_missing_")


@dataclasses.dataclass(frozen=True)
class Pair:
    left: Any
    right: Any


WIRED = {
    base: _wired(base) for base in (object, int, float, str, bytes, list, tuple, dict, OSError)
}
OBJECTS = dict(
    enumerate([function, method, object.__new__(WIRED[object]), OpenEnum, Pair, *WIRED.values()])
)
NUMBERS = {id(value): number for number, value in OBJECTS.items()}
