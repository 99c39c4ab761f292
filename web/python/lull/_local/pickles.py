"""Pickles between the script and its own processes, which know some objects by number."""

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
from lull._values.instances import new_instance
from lull._values.numpy_values import reduce_mapped_array


def _numbered_object(number: int) -> Any:
    """Pickles refer to this name, and `load_local` substitutes its own lookup."""


def _default_generator(module: str) -> Any:
    importlib.import_module(module)
    return default_generators()[module]


def numbered_roots(roots: Iterable[Any]) -> dict[int, Any]:
    return {-1 - at: root for at, root in enumerate(roots)}


class LocalPickler(pickle.Pickler):
    """`numbers` are by id."""

    def __init__(self, write: Callable[[Any], Any], numbers: Mapping[int, int]) -> None:
        super().__init__(types.SimpleNamespace(write=write))
        self._numbers = numbers

    def reducer_override(self, value: Any) -> Any:
        kind: Any = type(value)
        if id(value) in self._numbers:
            return _numbered_object, (self._numbers[id(value)],)
        if kind.__reduce__ is BaseException.__reduce__ and inspect.isfunction(kind.__init__):
            # Pickle would call the constructor with `args`, which it may not accept.
            return new_instance, (kind, value.args), vars(value)
        reduce = _handle_reducer(kind)
        return reduce(value) if reduce else NotImplemented


def _handle_reducer(kind: type) -> Any:
    """For what multiprocessing passes on as a handle, such as a pipe. That loads only once."""
    package = (
        "multiprocess" if str(kind.__module__).startswith("multiprocess.") else "multiprocessing"
    )
    reduction = sys.modules.get(f"{package}.reduction")
    is_code = kind.__module__ in ("builtins", "functools")
    return not is_code and reduction and reduction.ForkingPickler._extra_reducers.get(kind)


class CallPickler(LocalPickler):
    """Takes the user's functions and classes out of a call. `roots` starts with further objects."""

    def __init__(self, write: Callable[[Any], Any], session: Session, roots: Iterable[Any]) -> None:
        self.roots, self._session = list(roots), session
        self._root_numbers = {id(one): at for at, one in numbered_roots(self.roots).items()}
        super().__init__(write, self._root_numbers)
        self.generators: list[Any] = []
        self.has_handles = False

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
        self.has_handles |= bool(_handle_reducer(kind))
        return super().reducer_override(value)


def _is_of_library(definition: Any) -> bool:
    module = getattr(definition, "__module__", None)
    if module == "builtins" or definition is _numbered_object:
        return True
    is_named = isinstance(module, str) and hasattr(definition, "__qualname__")
    return is_named and not is_own_module(str(module)) and is_importable(definition)


def _reduce_to_mapping(view: Any) -> Any:
    """As joblib does, so that what a call writes to it reaches the file."""
    whole = view
    while hasattr(whole.base, "base"):
        whole = whole.base
    start = whole.offset + view.ctypes.data - whole.ctypes.data
    return _mapped_view, (type(view), whole.filename, view.shape, view.dtype, start, view.strides)


def _mapped_view(kind: type, path: str, shape: Any, dtype: Any, start: int, strides: Any) -> Any:
    numpy = sys.modules["numpy"]
    return numpy.ndarray(shape, dtype, numpy.memmap(path, mode="r+"), start, strides).view(kind)


class _LocalUnpickler(pickle.Unpickler):
    objects: Mapping[int, Any]

    def find_class(self, module: str, name: str) -> Any:
        if (module, name) == (__name__, _numbered_object.__name__):
            return self.objects.__getitem__
        return super().find_class(module, name)


def load_local(data: bytes, objects: Mapping[int, Any]) -> Any:
    """Never for what a donor has sent."""
    unpickler = _LocalUnpickler(io.BytesIO(data))
    unpickler.objects = objects
    return unpickler.load()


def dump_local(value: Any, numbers: Mapping[int, int]) -> bytes:
    LocalPickler((output := io.BytesIO()).write, numbers).dump(value)
    return output.getvalue()


def find_cloudpickle() -> Any:
    """joblib, Dask and multiprocess bring one, and their own processes accept all that it does."""
    for name in ("cloudpickle", "joblib.externals.cloudpickle", "dill"):
        with contextlib.suppress(ImportError):
            return importlib.import_module(name)
    return None
