"""The elements of arrays that have wrapped in place, until a mask makes them right.

Their low bits are right, and `x *= a; x &= m` wants no others. So the error waits for the end of
the call.
"""

from __future__ import annotations

import gc
from types import FrameType
from typing import Any, NamedTuple

from lull_worker.notices import is_user_frame
from lull_worker.numerics.later_reads import values_read_later

# No bit of their results depends on a higher bit of an operand.
_LOW_BIT_UFUNCS = ("add", "subtract", "multiply", "bitwise_xor", "bitwise_or", "left_shift")
# An array of smaller numbers, such as indexes, is not taken for a copy of wrapped ones.
_SMALL_BITS = 16


class _Wrap(NamedTuple):
    owner: Any
    flags: Any
    """One for each byte of `owner`, so that every view of it has a matching view of them."""
    message: str


class WrappedArrays:
    def __init__(self, numpy: Any, awaits_mask: Any) -> None:
        """`awaits_mask` is a slot that is shared with the compiled library."""
        self._numpy, self._awaits_mask = numpy, awaits_mask
        self._wraps: dict[int, _Wrap] = {}
        self._masked: Any = None
        # The latest array that was computed from a wrapped one, that one, and its right bits.
        self._derived: tuple[Any, Any, int] = (None, None, 0)

    def add(self, array: Any, key: Any, message: str) -> None:
        owner = self._owner_of(array)
        if id(owner) not in self._wraps:
            low, high = self._numpy.lib.array_utils.byte_bounds(owner)
            self._wraps[id(owner)] = _Wrap(owner, self._numpy.zeros(high - low, bool), message)
        self._flags_of(array)[key] = True
        self._awaits_mask.value = 1

    def messages(self) -> list[str]:
        return [wrap.message for wrap in self._wraps.values()]

    def clear(self) -> None:
        self._wraps, self._masked, self._derived = {}, None, (None, None, 0)
        self._awaits_mask.value = 0

    def note_operation(
        self, name: str, a: Any, b: Any, result: Any, user: FrameType | None
    ) -> None:
        """`name` is that of a binary ufunc."""
        if name != "remainder" and "shift" not in name and self._source_of(a)[0] is None:
            a, b = b, a
        source, bits = self._source_of(a)
        if name in _LOW_BIT_UFUNCS and source is not None:
            self._derived = result, source, bits
        elif name == "right_shift" and source is not None and type(b) is int:
            self._derived = result, source, bits - b
        elif name in ("bitwise_and", "remainder") and self._is_mask(name, a, b, bits):
            self._masked = result
            if source is not None and (result is source or not _is_read_again(source, user)):
                self._excuse(source, ...)
            if user is not None and (source is not None or self._may_be_copy(a, b)):
                self._excuse_unused(user)

    def note_assignment(self, array: Any, key: Any, values: Any, user: FrameType | None) -> None:
        """`x[indexes] *= a` and `x[indexes] &= m` change a copy, and assign that."""
        if values is self._masked:
            self._excuse(array, key)
        elif self._is_wrapped(values) and self._owner_of(values) is not self._owner_of(array):
            self.add(array, key, self._wraps[id(self._owner_of(values))].message)
            if not _is_read_again(values, user):
                self._excuse(values, ...)

    def _may_be_copy(self, *operands: Any) -> bool:
        """`x[0]` and `x[indexes]` do not tell which array they came from."""
        arrays = [one for one in operands if isinstance(one, self._numpy.ndarray)]
        values = (value for array in arrays for value in self._numpy.ravel(array).tolist())
        return not arrays or any(type(value) is int and value >> _SMALL_BITS for value in values)

    def _excuse_unused(self, frame: FrameType | None) -> None:
        """After `x[0] & m`, the other elements do not matter unless something reads them."""
        unused = set(self._wraps)
        while frame is not None and unused:
            values = values_read_later(frame) if is_user_frame(frame) else []
            # Such as `total = x.sum()`, which no mask covers.
            numbers = (one for one in values if issubclass(type(one), self._numpy.number))
            if any(abs(number.item()) >= 2**_SMALL_BITS for number in numbers):
                return
            # An array may also be an element or an attribute.
            for _ in range(3):
                unused -= {id(self._owner_of(one)) for one in values if self._is_wrapped(one)}
                values = gc.get_referents(*(one for one in values if unused and not callable(one)))
            frame = frame.f_back
        for key in unused:
            del self._wraps[key]
        if not self._wraps:
            self.clear()

    def _is_mask(self, name: str, a: Any, b: Any, bits: int) -> bool:
        def keeps_low_bits(mask: Any) -> bool:
            masks = set(self._numpy.ravel(mask).tolist())
            if name == "remainder":
                return masks <= {1 << count for count in range(bits + 1)}
            return all(type(one) is int and 0 <= one < 2**bits for one in masks)

        return keeps_low_bits(b) or (type(a) is int and name != "remainder" and keeps_low_bits(a))

    def _source_of(self, value: Any) -> tuple[Any, int]:
        if value is self._derived[0]:
            return self._derived[1:]
        return value if self._is_wrapped(value) else None, 32

    def _is_wrapped(self, value: Any) -> bool:
        return isinstance(value, self._numpy.ndarray) and id(self._owner_of(value)) in self._wraps

    def _excuse(self, array: Any, key: Any) -> None:
        owner = id(self._owner_of(array))
        if owner in self._wraps:
            self._flags_of(array)[key] = False
            if not self._numpy.count_nonzero(self._wraps[owner].flags):
                del self._wraps[owner]
        if not self._wraps:
            self.clear()

    def _owner_of(self, array: Any) -> Any:
        while isinstance(array.base, self._numpy.ndarray):
            array = array.base
        return array

    def _flags_of(self, array: Any) -> Any:
        owner, flags, _ = self._wraps[id(self._owner_of(array))]
        start = self._numpy.lib.array_utils.byte_bounds(owner)[0]
        offset = array.__array_interface__["data"][0] - start
        return self._numpy.ndarray(array.shape, bool, flags, offset, array.strides)


def _is_read_again(array: Any, frame: FrameType | None) -> bool:
    """A masked copy, as in `x[x % 2 == 0]`, leaves the array itself wrong."""
    return frame is None or any(value is array for value in values_read_later(frame))
