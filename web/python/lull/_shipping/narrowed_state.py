"""Restores a compiled object that a machine with wider indexes has pickled."""

from __future__ import annotations

import sys
from typing import Any

from lull._errors import LullError


def set_compiled_state(instance: Any, state: Any) -> None:
    """Only the object knows whether an int64 is an index. If so, it refuses the type."""
    try:
        instance.__setstate__(state)
    except (TypeError, ValueError):
        try:
            instance.__setstate__(_with_narrow_indexes(state))
        except (TypeError, ValueError) as error:
            raise LullError(
                f"Donors' 32-bit Python cannot restore this {type(instance).__name__} ({error}). "
                "Pass its data, and create it in the function or an initializer."
            ) from None


def _with_narrow_indexes(state: Any) -> Any:
    if type(state) is dict:
        return {name: _narrowed_array(part) for name, part in state.items()}
    if type(state) is tuple:
        return tuple(_narrowed_array(part) for part in state)
    return _narrowed_array(state)


def _narrowed_array(value: Any) -> Any:
    numpy = sys.modules["numpy"]
    if type(value) is not numpy.ndarray:
        return value
    if names := value.dtype.names:
        fields = {name: _narrowed_array(value[name]) for name in names}
        layout = [(name, field.dtype, field.shape[value.ndim :]) for name, field in fields.items()]
        records = numpy.zeros(value.shape, numpy.dtype(layout, align=True))
        for name, field in fields.items():
            records[name] = field
        return records
    if value.dtype.str != "<i8":
        return value
    narrow = value.astype(numpy.intc)
    if (narrow != value).any():
        raise ValueError("an integer does not fit")
    return narrow
