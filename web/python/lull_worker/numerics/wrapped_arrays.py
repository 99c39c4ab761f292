"""The elements of arrays that have wrapped in place, until a mask makes them right.

Their low bits are right, and `x *= a; x &= m` wants no others. So the error waits for the end of
the call. It is due if no mask has followed, or if a wrapped value was used without one.
"""

from __future__ import annotations

from types import FrameType
from typing import Any, NamedTuple

from lull_worker.numerics.native import Native
from lull_worker.numerics.taint import Tainted, TaintTracker


class _Wrap(NamedTuple):
    owner: Any
    address: int
    flags: Any
    """One for each byte of `owner`, so that every view of it has a matching view of them."""


class WrappedArrays:
    def __init__(self, native: Native, awaits_mask: Any) -> None:
        """`awaits_mask` is a slot that is shared with the compiled library."""
        self._numpy, self._awaits_mask = native.numpy, awaits_mask
        self._taint = TaintTracker(native, self._wrap_in, self._note_use, self._try_mask)
        self.clear()

    def clear(self) -> None:
        self._wraps: dict[int, _Wrap] = {}
        # The owners of which nothing has been masked since they wrapped.
        self._unmasked: set[int] = set()
        self._masked: Any = None
        self._is_used = False
        # Names the first wrap, for as long as any matters.
        self.message: str | None = None
        self._awaits_mask.value = 0
        self._taint.stop()

    def take_error(self) -> str | None:
        error = self.message if self._is_used or self._unmasked else None
        if self.message:
            self.clear()
        return error

    def add(self, array: Any, key: Any, message: str | None, user: FrameType | None) -> None:
        if self._is_used:
            return
        self._flag(array, key)
        self._unmasked.add(id(self._owner_of(array)))
        self.message = self.message or message
        self._awaits_mask.value = 1
        self._taint.start(user, array)

    def note_operation(
        self, name: str, a: Any, b: Any, result: Any, user: FrameType | None
    ) -> None:
        """`name` is that of a binary ufunc."""
        if name not in ("bitwise_and", "remainder"):
            return
        taint = self._taint.of_operation(user, a, b)
        if taint is None:
            return
        if self._is_mask(name, a, b, taint.bits):
            self._unmasked -= taint.sources
            self._masked = result
            self._taint.clean_result(user, result)
            self._excuse(result, ..., user)
        elif name == "remainder":
            self._note_use()

    def note_assignment(self, array: Any, key: Any, values: Any, user: FrameType | None) -> None:
        """`x[indexes] *= a` and `x[indexes] &= m` change a copy, and assign that."""
        if values is self._masked:
            self._excuse(array, key, user)
        elif self._is_wrapped(values) and self._owner_of(values) is not self._owner_of(array):
            self.add(array, key, self.message, user)
            self._unmasked.discard(id(self._owner_of(values)))
        elif self._taint.is_computed_from_wraps(values):
            self._flag(array, key)

    def _try_mask(self, name: str, mask: Any, taint: Tainted, user: FrameType) -> bool:
        if is_mask := self._is_mask(name, None, mask, taint.bits):
            self._unmasked -= taint.sources
            self._excuse(None, ..., user)
        return is_mask

    def _flag(self, array: Any, key: Any) -> None:
        owner = self._owner_of(array)
        if id(owner) not in self._wraps:
            low, high = self._numpy.lib.array_utils.byte_bounds(owner)
            self._wraps[id(owner)] = _Wrap(owner, low, self._numpy.zeros(high - low, bool))
        self._flags_of(array)[key] = True

    def _note_use(self) -> None:
        message = self.message
        self.clear()
        self.message, self._is_used = message, message is not None

    def _is_mask(self, name: str, a: Any, b: Any, bits: int) -> bool:
        def keeps_low_bits(mask: Any) -> bool:
            masks = set(self._numpy.ravel(mask).tolist())
            if name == "remainder":
                return masks <= {1 << count for count in range(bits + 1)}
            return all(type(one) is int and 0 <= one < 2**bits for one in masks)

        is_reversed = name != "remainder" and (type(a) is int or self._is_wrapped(b))
        return keeps_low_bits(a if is_reversed else b)

    def _excuse(self, array: Any, key: Any, user: FrameType | None) -> None:
        if self._is_wrapped(array):
            self._flags_of(array)[key] = False
            owner = id(self._owner_of(array))
            if not self._numpy.count_nonzero(self._wraps[owner].flags):
                del self._wraps[owner]
                self._unmasked.discard(owner)
        # Following the code is slow, so it ends as early as it can.
        if not self._unmasked and not self._taint.is_live(user, has_wraps=bool(self._wraps)):
            self.clear()

    def _wrap_in(self, value: Any, key: Any) -> Tainted | None:
        if not self._is_wrapped(value):
            return None
        owner = self._owner_of(value)
        if (value is owner and key is ...) or self._numpy.count_nonzero(self._flags_of(value)[key]):
            return Tainted(32, frozenset([id(owner)]))
        return None

    def _is_wrapped(self, value: Any) -> bool:
        is_array = issubclass(type(value), self._numpy.ndarray)
        return is_array and id(self._owner_of(value)) in self._wraps

    def _owner_of(self, array: Any) -> Any:
        while isinstance(array.base, self._numpy.ndarray):
            array = array.base
        return array

    def _flags_of(self, array: Any) -> Any:
        _, start, flags = self._wraps[id(self._owner_of(array))]
        offset = array.__array_interface__["data"][0] - start
        return self._numpy.ndarray(array.shape, bool, flags, offset, array.strides)
