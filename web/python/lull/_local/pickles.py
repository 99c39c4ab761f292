"""Pickles the values that pass between the script and its local workers.

An object that both processes already have, such as a function, is written as just a number.
"""

from __future__ import annotations

import contextlib
import importlib
import inspect
import io
import pickle
import sys
import types
from collections.abc import Iterable, Mapping
from typing import Any, Callable

from lull._base.generators import default_generators, is_generator
from lull._base.modules import is_own_module
from lull._shipping.ordering import DEFINITION_TYPES
from lull._shipping.pickler import is_importable
from lull._shipping.session import Session
from lull._shipping.unsendable import refuse_shared_state
from lull._values.numbered_pickles import NumberingPickler, _numbered_object
from lull._values.numpy_values import reduce_mapped_array
from lull._values.registry import UnsupportedValue

# joblib's own default for memory maps.
_LARGE_ARRAY_BYTES = 2**20


def _default_generator(module: str) -> object:
    importlib.import_module(module)
    return default_generators()[module]


def numbered_roots(roots: Iterable[object]) -> dict[int, object]:
    return {-1 - at: root for at, root in enumerate(roots)}


class LocalPickler(NumberingPickler):
    """Also pickles handles such as pipes, which only a running process can take over."""

    def reducer_override(self, value: Any) -> Any:
        reduce = id(value) not in self._numbers and _handle_reducer(type(value))
        return reduce(value) if reduce else super().reducer_override(value)


def _handle_reducer(kind: type) -> Any:
    """Returns multiprocessing's reducer for a handle such as a pipe, if `kind` is one.

    The pickle of a handle can be loaded only once.
    """
    package = (
        "multiprocess" if str(kind.__module__).startswith("multiprocess.") else "multiprocessing"
    )
    reduction = sys.modules.get(f"{package}.reduction")
    is_code = kind.__module__ in ("builtins", "functools")
    return not is_code and reduction and reduction.ForkingPickler._extra_reducers.get(kind)


class CallPickler(LocalPickler):
    """Pickles calls, writing a number in place of each of the user's functions and classes.

    The replaced objects are collected in the attribute `roots`, to be sent separately. The argument
    `roots` lists further objects to replace in the same way.
    """

    def __init__(
        self, write: Callable[[bytes], object], session: Session, roots: Iterable[object]
    ) -> None:
        self.roots, self._session = list(roots), session
        self._root_numbers = {id(one): at for at, one in numbered_roots(self.roots).items()}
        super().__init__(write, self._root_numbers)
        self.generators: list[object] = []
        self.has_handles = False
        self.large_arrays: list[object] | None = None
        """The large NumPy arrays left out of the pickle, so that joblib can memory-map them.

        If this is None, large arrays are pickled like any other value.
        """

    def reducer_override(self, value: Any) -> Any:
        kind = type(value)
        if kind is object or issubclass(kind, DEFINITION_TYPES):
            if id(value) not in self._root_numbers and not _is_of_library(value):
                self.roots.append(value)
                self._root_numbers[id(value)] = -len(self.roots)
        elif is_generator(value):
            for module, generator in default_generators().items():
                if generator is value:
                    return _default_generator, (module,)
            self.generators.append(value)
        elif self._session.options.front_end.shares_memory_maps and reduce_mapped_array(value):
            return _reduce_to_mapping(value)
        elif self.large_arrays is not None and _is_large_array(value):
            self.large_arrays.append(value)
            return _numbered_object, (f"array {len(self.large_arrays) - 1}",)
        self.has_handles |= bool(_handle_reducer(kind))
        return super().reducer_override(value)


def _is_large_array(value: Any) -> bool:
    numpy = sys.modules.get("numpy")
    is_array = numpy is not None and type(value) is numpy.ndarray
    return is_array and value.nbytes > _LARGE_ARRAY_BYTES and not value.dtype.hasobject


def _is_of_library(definition: Any) -> bool:
    module = getattr(definition, "__module__", None)
    if module == "builtins" or definition is _numbered_object:
        return True
    is_named = isinstance(module, str) and hasattr(definition, "__qualname__")
    return is_named and not is_own_module(str(module)) and is_importable(definition)


def _reduce_to_mapping(view: Any) -> Any:
    """Tells pickle to save a memory-mapped array as a reference to its file, as joblib does.

    A call's writes to the array then reach the file.
    """
    whole = view
    while hasattr(whole.base, "base"):
        whole = whole.base
    start = whole.offset + view.ctypes.data - whole.ctypes.data
    return _mapped_view, (type(view), whole.filename, view.shape, view.dtype, start, view.strides)


def _mapped_view(kind: type, path: str, shape: Any, dtype: Any, start: int, strides: Any) -> Any:
    numpy = sys.modules["numpy"]
    return numpy.ndarray(shape, dtype, numpy.memmap(path, mode="r+"), start, strides).view(kind)


def dump_local(
    value: object, numbers: Mapping[int, int], fallback: type[pickle.Pickler] | None = None
) -> bytes:
    """Pickles a value, writing only a number for each object whose id is a key of `numbers`.

    `fallback` is a more capable pickler class, such as cloudpickle's, for all other objects.
    """
    output = io.BytesIO()
    pickler: pickle.Pickler = LocalPickler(output.write, numbers)
    if fallback:
        pickler = _with_override(fallback, pickler.reducer_override)(output)
    pickler.dump(value)
    return output.getvalue()


def offer_pickler(kind: type[pickle.Pickler], output: io.BytesIO) -> pickle.Pickler:
    """Returns a pickler of the class `kind` for calls that will be sent to donors.

    The pickler raises for objects that work only on this machine, such as pipes, shared memory and
    memory maps.
    """

    def refuse_handles(value: object) -> object:
        refuse_shared_state(value)
        if _handle_reducer(type(value)) and not inspect.isroutine(value):
            raise UnsupportedValue("is a handle of this machine")
        if reduce_mapped_array(value):
            raise UnsupportedValue("is a memory map, which donors cannot write to")
        return NotImplemented

    return _with_override(kind, refuse_handles)(output)


def _with_override(kind: Any, override: Callable[[object], object]) -> type[pickle.Pickler]:
    def reducer_override(self: Any, value: Any) -> Any:
        if (reduced := override(value)) is NotImplemented and hasattr(kind, "reducer_override"):
            return kind.reducer_override(self, value)
        return reduced

    return type(kind.__name__, (kind,), {"reducer_override": reducer_override})


def find_cloudpickle() -> types.ModuleType | None:
    """Returns the module cloudpickle or dill, or None if neither is installed.

    joblib, Dask and multiprocess each come with one of them, so their users expect Lull to accept
    whatever it can pickle.
    """
    for name in ("cloudpickle", "joblib.externals.cloudpickle", "dill"):
        with contextlib.suppress(ImportError):
            return importlib.import_module(name)
    return None
