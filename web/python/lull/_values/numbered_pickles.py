"""Pickles the values that pass between the script and its local workers, or that `resume=` saves.

An object that the reader already has, such as one of the user's functions, is written as a number.
"""

from __future__ import annotations

import inspect
import io
import pickle
import types
from collections.abc import Mapping, Sequence
from typing import Any, Callable

from lull._values.instances import new_instance


def _numbered_object(number: int | str) -> object:
    """A placeholder in pickles for an object that the receiver already has, under `number`.

    `load_numbered` replaces this function with a lookup.
    """


# 0.6.0 saved the second name. The module depends on whether Lull is a package or a single file.
_LOOKUP_NAMES = (_numbered_object.__name__, "_saved_definition")


def reduce_exception(error: BaseException) -> Any:
    """Tells pickle to restore an exception without calling its `__init__`.

    Pickle normally calls the class with `error.args`, which a custom `__init__` may not accept.
    """
    return new_instance, (type(error), error.args), vars(error)


class NumberingPickler(pickle.Pickler):
    """A pickler that writes only a number for each object whose id is a key of `numbers`."""

    def __init__(self, write: Callable[[bytes], object], numbers: Mapping[int, int]) -> None:
        super().__init__(types.SimpleNamespace(write=write))
        self._numbers = numbers

    def reducer_override(self, value: Any) -> Any:
        kind: Any = type(value)
        if id(value) in self._numbers:
            return _numbered_object, (self._numbers[id(value)],)
        if kind.__reduce__ is BaseException.__reduce__ and inspect.isfunction(kind.__init__):
            return reduce_exception(value)
        return NotImplemented


def dump_numbered(value: object, objects: Sequence[object]) -> bytes:
    output = io.BytesIO()
    NumberingPickler(output.write, {id(one): at for at, one in enumerate(objects)}).dump(value)
    return output.getvalue()


class _NumberedUnpickler(pickle.Unpickler):
    objects: Any

    def find_class(self, module: str, name: str) -> Any:
        if name in _LOOKUP_NAMES:
            return self.objects.__getitem__
        return super().find_class(module, name)


def load_numbered(data: bytes, objects: Mapping[Any, object] | Sequence[object]) -> Any:
    """Unpickles data from the script or a local worker, looking numbered objects up in `objects`.

    Never pass it data from a donor, because unpickling can run arbitrary code.
    """
    unpickler = _NumberedUnpickler(io.BytesIO(data))
    unpickler.objects = objects
    return unpickler.load()
