"""Pickles instances of compiled types for donors, whose pointers and indexes have only 32 bits.

An instance's state may contain arrays of numbers and records. Cython checks their types on loading,
so a donor can detect and narrow the indexes. Raw memory has no type to check, and is refused.
"""

from __future__ import annotations

import copyreg
import functools
import importlib.machinery
import operator
import sys
from collections.abc import Iterator
from typing import Any

from lull._base.modules import is_standard_module
from lull._shipping.narrowed_state import kd_node_layout
from lull._shipping.steps import Step
from lull._values.registry import Reduced, UnsupportedValue, with_article
from lull._values.result_pickles import PICKLE_PROTOCOL, UNSTABLE_PICKLES
from lull._values.scipy_values import reduce_function_object


def import_name(module: str) -> str:
    """Returns the name by which a module can be imported.

    A Cython module may call itself `_loss` although only `sklearn._loss._loss` imports it.
    """
    return str(vars(sys.modules[module])["__spec__"].name) if _is_compiled(module) else module


def reduce_compiled(value: Any) -> tuple[Any, ...] | None:
    """Returns a reduce tuple for a library object whose state may not load on a 32-bit donor.

    Returns None if the object needs no special handling.
    """
    cls: type = type(value)
    if str(cls.__module__).startswith("pandas.") and "_cache" in getattr(value, "__dict__", ()):
        return _without_cache(value)
    if spline := _reduce_spline(value):
        return Step("value", *spline).then()
    owner = _compiled_base(cls)
    if owner is None or cls in copyreg.dispatch_table or "numpy" not in sys.modules:
        return None
    reduced = value.__reduce_ex__(PICKLE_PROTOCOL)
    if not isinstance(reduced, tuple):
        return None
    create, arguments, state, elements, entries, setter = (*reduced, *[None] * 4)[:6]
    if owner.__name__ == "cKDTree" and (step := _kd_tree_step(value, state)):
        return create, arguments, step, elements, entries, operator.is_
    dtypes = [array.dtype for array in _arrays_in(state)]
    if any(dtype.str == "|S1" or (dtype.kind == "V" and not dtype.names) for dtype in dtypes):
        raise UnsupportedValue(
            f"is {with_article(cls.__name__)}, whose state is raw memory that donors' 32-bit "
            "Python would misread. Pass its data, and create it in the function or an initializer"
        )
    if setter is not None or not any(dtype.names or dtype.str == "<i8" for dtype in dtypes):
        return reduced
    return create, arguments, Step("compiled_state", value, state), elements, entries, operator.is_


def _is_compiled(module: str) -> bool:
    spec = getattr(sys.modules.get(module), "__spec__", None)
    is_extension = isinstance(
        getattr(spec, "loader", None), importlib.machinery.ExtensionFileLoader
    )
    return is_extension and not is_standard_module(module)


@functools.lru_cache(256)
def _compiled_base(cls: type) -> type | None:
    """Returns the class or base class whose compiled `__setstate__` restores an instance, or None.

    Classes of NumPy and pandas give None, because their values are sent in a portable form.
    """
    for base in cls.__mro__:
        module = str(base.__module__)
        if "__setstate__" in vars(base) and _is_compiled(module):
            return None if module.partition(".")[0] in UNSTABLE_PICKLES else base
    return None


def _arrays_in(state: Any) -> Iterator[Any]:
    parts = state.values() if type(state) is dict else state if type(state) is tuple else [state]
    return (part for part in parts if type(part) is sys.modules["numpy"].ndarray)


def _without_cache(value: Any) -> tuple[Any, ...]:
    """Returns a reduce tuple for a pandas object that leaves out its `_cache` attribute.

    A groupby that has been used caches index arrays of this machine's width there.
    """
    create, arguments, state = (*value.__reduce_ex__(PICKLE_PROTOCOL), None)[:3]
    if type(state) is dict:
        state = {name: part for name, part in state.items() if name != "_cache"}
    return create, arguments, state


def _reduce_spline(value: Any) -> Reduced | None:
    """Reduces a SciPy spline to the data that defines it, or returns None for other values.

    A spline's ordinary pickle does not load in another release of SciPy.
    """
    if not hasattr(type(value), "construct_fast"):
        return None
    added = {name for name in getattr(value, "__dict__", ()) if not name.startswith("_")}
    return (
        None
        if added - {"axis", "c", "extrapolate", "k", "t", "x"}
        else reduce_function_object(value)
    )


def _kd_tree_step(tree: Any, state: Any) -> Step | None:
    """Returns an instruction for donors to restore a `cKDTree`, or None if its layout is unknown.

    The tree's nodes are sent, because a tree rebuilt from its points would break ties differently.
    """
    layout = kd_node_layout()
    if type(state) is not tuple or len(state) != 10 or len(state[0]) != tree.size * layout.itemsize:
        return None
    nodes = state[0].view(layout)
    # Loading sets the pointers `less` and `greater` from the indexes `_less` and `_greater`.
    columns = {name: nodes[name] for name in layout.names if name not in ("less", "greater")}
    return Step("kd_tree_state", tree, columns, state[1:])
