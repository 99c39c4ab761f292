"""Names a variable of the job's code, so that a call can bring a newer value for it."""

from __future__ import annotations

import operator
import sys
from typing import Any, Literal, NamedTuple

UNSET = object()


class Slot(NamedTuple):
    holder: Any
    """A function, a class or an enum's member. For a global, it may be the name of its module."""
    kind: Literal["global", "cell", "attribute"]
    name: str

    def place(self) -> tuple[Any, str]:
        """A dictionary and a key, or an object and an attribute."""
        holder, kind, name = self
        if kind == "cell":
            return holder.__closure__[holder.__code__.co_freevars.index(name)], "cell_contents"
        if kind == "global":
            return vars(sys.modules[holder]) if type(holder) is str else holder.__globals__, name
        return holder, name

    def key(self) -> tuple[int, str]:
        """The same for all slots of one variable."""
        owner, name = self.place()
        return id(owner), name


def read_place(owner: Any, name: Any) -> Any:
    if isinstance(owner, (dict, type)):
        return (owner if isinstance(owner, dict) else vars(owner)).get(name, UNSET)
    try:
        return getattr(owner, name, UNSET)
    except ValueError:
        # An empty cell.
        return UNSET


def write_place(owner: Any, name: Any, value: Any) -> None:
    base: Any = type if isinstance(owner, type) else object
    if value is not UNSET:
        (operator.setitem if isinstance(owner, dict) else base.__setattr__)(owner, name, value)
    elif read_place(owner, name) is not UNSET:
        (operator.delitem if isinstance(owner, dict) else base.__delattr__)(owner, name)
