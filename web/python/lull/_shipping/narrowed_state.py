"""Restores on a 32-bit donor an extension type's instance that a 64-bit machine pickled."""

from __future__ import annotations

import sys
from typing import Any

from lull._base.errors import LullError


def set_compiled_state(instance: Any, state: Any) -> None:
    """Calls `__setstate__`, and retries with 32-bit integers if the object rejects the state.

    Only the object knows whether an int64 array holds indexes, in which case it rejects that type.
    """
    try:
        instance.__setstate__(state)
    except (TypeError, ValueError):
        try:
            instance.__setstate__(_with_narrow_indexes(state))
        except (TypeError, ValueError) as error:
            raise _unrestorable(instance, error) from None


def kd_node_layout() -> Any:
    """Returns the NumPy dtype that matches SciPy's `ckdtreenode` struct on this machine."""
    numpy = sys.modules["numpy"]
    names = "split_dim children split start_idx end_idx less greater _less _greater"
    fields = [(name, float if name == "split" else numpy.intp) for name in names.split()]
    return numpy.dtype(fields, align=True)


def set_kd_tree_state(tree: Any, columns: dict[str, Any], state: tuple[Any, ...]) -> None:
    numpy, layout = sys.modules["numpy"], kd_node_layout()
    leaf = sys.modules["scipy.spatial"].cKDTree([[0.0]]).__getstate__()[0]
    if len(leaf) != layout.itemsize:
        raise _unrestorable(tree, "its nodes have another layout")
    nodes = numpy.zeros(len(columns["split"]), layout)
    for name, column in columns.items():
        nodes[name] = column
    *parameters, indices, box, box_data = state
    tree.__setstate__((nodes.view("S1"), *parameters, indices.astype(numpy.intp), box, box_data))


def _unrestorable(instance: Any, reason: object) -> LullError:
    return LullError(
        f"Donors' 32-bit Python cannot restore this {type(instance).__name__} ({reason}). "
        "Pass its data, and create it in the function or an initializer."
    )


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
