"""Pickles the values that local processes return, for `resume=` to save.

A pickle refers to the user's functions and classes by their positions in a list, not by name.
"""

from __future__ import annotations

import inspect
import io
import pickle
from collections.abc import Sequence
from typing import Any

from lull._values.instances import new_instance


def _saved_definition(position: int) -> object:
    """A placeholder that a pickle calls to get the user's function or class at index `position`.

    It never runs, because `load_value` replaces it with a real lookup.
    """


# 0.5.0 used the second name. The module depends on whether Lull is a package or a single file.
_LOOKUP_NAMES = (_saved_definition.__name__, "_numbered_object")


def dump_value(value: object, definitions: Sequence[object]) -> bytes:
    positions = {id(definition): at for at, definition in enumerate(definitions)}

    class ValuePickler(pickle.Pickler):
        def reducer_override(self, part: Any) -> object:
            kind: Any = type(part)
            if id(part) in positions:
                return _saved_definition, (positions[id(part)],)
            if kind.__reduce__ is BaseException.__reduce__ and inspect.isfunction(kind.__init__):
                # Pickle would call the constructor with `args`, which it may not accept.
                return new_instance, (kind, part.args), vars(part)
            return NotImplemented

    ValuePickler(output := io.BytesIO()).dump(value)
    return output.getvalue()


def load_value(data: bytes, definitions: Sequence[object]) -> object:
    """Unpickles a result of `dump_value`.

    This can run any code, so it must never get bytes that a donor has sent.
    """

    class ValueUnpickler(pickle.Unpickler):
        def find_class(self, module: str, name: str) -> Any:
            if name in _LOOKUP_NAMES:
                return definitions.__getitem__
            return super().find_class(module, name)

    return ValueUnpickler(io.BytesIO(data)).load()
