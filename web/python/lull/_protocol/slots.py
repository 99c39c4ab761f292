"""Defines picklable addresses of variables, so that a call can update a variable on a donor."""

from __future__ import annotations

import operator
import sys
from typing import Any, Literal, NamedTuple

UNSET = object()


class Slot(NamedTuple):
    """The address of a global, a closure's cell or an attribute, in a form that can be pickled."""

    holder: Any
    """The function, class or enum member through which the variable is found.

    For a global, this may be the name of its module instead.
    """
    kind: Literal["global", "cell", "attribute"]
    name: str

    def place(self) -> tuple[Any, str]:
        """Returns where the value is stored: a dictionary and a key, or an object and a name."""
        holder, kind, name = self
        if kind == "cell":
            return holder.__closure__[holder.__code__.co_freevars.index(name)], "cell_contents"
        if kind == "global":
            return vars(sys.modules[holder]) if type(holder) is str else holder.__globals__, name
        return holder, name

    def key(self) -> tuple[int, str]:
        """Returns a key that is equal for all slots that refer to the same variable.

        For example, `Slot(f, "global", "x")` and `Slot(g, "global", "x")` have the same key if the
        functions `f` and `g` are defined in the same module.
        """
        owner, name = self.place()
        return id(owner), name


def read_place(owner: Any, name: Any) -> Any:
    if isinstance(owner, (dict, type)):
        return (owner if isinstance(owner, dict) else vars(owner)).get(name, UNSET)
    try:
        return getattr(owner, name, UNSET)
    except ValueError:
        # Reading an empty cell raises this error.
        return UNSET


def write_place(owner: Any, name: Any, value: object) -> None:
    base: Any = type if isinstance(owner, type) else object
    if value is not UNSET:
        (operator.setitem if isinstance(owner, dict) else base.__setattr__)(owner, name, value)
    elif read_place(owner, name) is not UNSET:
        (operator.delitem if isinstance(owner, dict) else base.__delattr__)(owner, name)
