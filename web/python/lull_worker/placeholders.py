"""Stands in for the script's values that cannot be sent, and fails the item that uses one."""

from __future__ import annotations

import contextlib
import os
import sys
import types
from collections.abc import Iterator, Sequence
from typing import Any, Callable, NoReturn

from lull._base.import_hooks import when_imported
from lull._shipping.loader import Loader
from lull_worker.notices import differences
from lull_worker.wide_hash import uses_hash_values

_BINARY_OPERATORS = "add sub mul matmul truediv floordiv mod divmod pow lshift rshift and xor or"
_OTHER_OPERATORS = (
    "setattr delattr dir repr str bytes format fspath buffer bool eq ne lt le gt ge len iter next "
    "reversed contains getitem setitem delitem enter exit aenter aexit await aiter anext neg pos "
    "abs invert int float complex index round trunc floor ceil instancecheck subclasscheck"
)

withheld_variables: dict[bytes, str] = {}
"""The environment variables that the job must not read, each with its message."""
withheld_libraries: dict[str, str] = {}
"""The libraries that the job's own code must not use, each with its message."""
_unreported_uses: list[UnsentValueError] = []
_is_unpickling = False


class UnsentValueError(BaseException):
    """The code has used a value that could not be sent to donors.

    This is not an `Exception`, because a handler would take a path that the script does not take
    locally.
    """


def refuse_use(message: str) -> NoReturn:
    error = UnsentValueError(message)
    if not _is_unpickling and not _unreported_uses:
        _unreported_uses.append(error)
    raise error


def refuse_in_former_job(name: str) -> None:
    """Keeps a job's remaining items from getting other values than its finished ones had."""
    if differences.is_former_job:
        refuse_use(
            f"This job is from Lull 0.6.0 or earlier, where {name} had 32 bits instead of 64. "
            "Rerun its failed items from its page, or submit it again."
        )


def raise_swallowed_use() -> None:
    """Raises an `UnsentValueError` again that the code has swallowed, as with a bare `except`."""
    if _unreported_uses:
        raise _unreported_uses.pop()


def forget_swallowed_use() -> None:
    _unreported_uses.clear()


def _use_placeholder(placeholder: object, /, *_args: object, **_kwargs: object) -> NoReturn:
    refuse_use(object.__getattribute__(placeholder, "_message"))


class _Placeholder:
    """Stands in for a value that was not sent, and raises an `UnsentValueError` on any use.

    Only while it is unpickled may containers hash it, and wrappers look for its metadata.
    """

    __slots__ = ("__weakref__", "_message")

    def __init__(self, message: str) -> None:
        object.__setattr__(self, "_message", message)

    def __getattribute__(self, name: str) -> Any:
        if _is_unpickling and name.startswith("__"):
            return object.__getattribute__(self, name)
        _use_placeholder(self)

    def __hash__(self) -> int:
        return id(self) if _is_unpickling else _use_placeholder(self)


for _operator in _BINARY_OPERATORS.split():
    setattr(_Placeholder, f"__r{_operator}__", _use_placeholder)
for _operator in f"{_BINARY_OPERATORS} {_OTHER_OPERATORS}".split():
    setattr(_Placeholder, f"__{_operator}__", _use_placeholder)


class _CallablePlaceholder(_Placeholder):
    __call__ = _use_placeholder


PLACEHOLDER_CLASSES = (_Placeholder,)


@contextlib.contextmanager
def _while_unpickling() -> Iterator[None]:
    global _is_unpickling
    before, _is_unpickling = _is_unpickling, True
    try:
        yield
    finally:
        _is_unpickling = before


def _stand_in_for_backend(parallel: types.ModuleType) -> None:
    """Makes a joblib loop on a donor run sequentially if it asks for the backend "lull".

    A nested loop in joblib's own processes also runs in place.
    """
    parallel.BACKENDS.setdefault("lull", lambda **_: parallel.SequentialBackend(nesting_level=0))


class DonorLoader(Loader):
    """Loads a job's code on a donor, with placeholders for the values and modules that it lacks."""

    def __init__(self) -> None:
        super().__init__()
        when_imported("joblib.parallel", _stand_in_for_backend)
        self.hash: Callable[[object], int] | None = None
        """Replaces the built-in function for code that uses its values."""
        self.skipped = b""
        """A byte for each item, nonzero if an earlier run has its result and donors skip it."""
        self.uses_getstate = False
        """Whether donors call `__getstate__` on the objects that they return as results.

        They do for a pool, as `multiprocessing` would, but not for a map that replaces a loop.
        """
        self.pickles_results = False

    def reset(self) -> None:
        """Forgets the job's functions, classes and modules. Libraries stay imported."""
        for name in self.modules.keys() - {"__main__"}:
            sys.modules.pop(name, None)
        for loaded in (self.objects, self.numbers, self.modules, self._reimports):
            loaded.clear()
        self.sources, self.first_lines, self._job_stream = [], (), None

    def function(self, code: types.CodeType, variables: dict[str, Any], *rest: Any) -> Any:
        if self.hash and uses_hash_values(code):
            variables.setdefault("hash", self.hash)
        return super().function(code, variables, *rest)

    def extend(self, sources: Sequence[str], data: bytes, first_lines: Sequence[int]) -> None:
        with _while_unpickling():
            super().extend(sources, data, first_lines)

    def unpickle(self, data: bytes) -> Any:
        with _while_unpickling():
            return super().unpickle(data)

    def placeholder(self, message: str, is_callable: bool) -> Any:
        return (_CallablePlaceholder if is_callable else _Placeholder)(message)

    def withhold(self, name: str, message: str) -> None:
        """Only stored jobs have this step."""
        if name == "sys.argv":
            sys.argv = self.placeholder(message, False)
        elif os.fsencode(name) not in withheld_variables:
            os.environ.pop(name, None)
            withheld_variables[os.fsencode(name)] = message

    def library(self, name: str) -> Any:
        """Imports a library, with placeholders for the modules that browsers lack.

        They lack some standard modules, and compiled packages that libraries import.
        """
        try:
            return stand_in_for_library(name) or super().library(name)
        except ImportError as error:
            top, missing = name.partition(".")[0], error.name or name
            message = f"Donors cannot import {missing}. Use it outside the function."
            # lull/_shipping/requirements.py declares this variable.
            unavailable = getattr(sys.modules.get("job"), "_unavailable", ())
            if top in (*sys.stdlib_module_names, "test", *unavailable):
                return _CallablePlaceholder(message)
            if missing.partition(".")[0] == top or missing in sys.modules:
                raise
            # The stand-in comes only now, because a library with a fallback must see the
            # ImportError.
            sys.modules[missing] = _module_of_placeholders(missing, message)
            try:
                return self.library(name)
            except (Exception, UnsentValueError):
                raise error from None
            finally:
                del sys.modules[missing]

    def library_attribute(self, module: str, name: str) -> Any:
        if type(library := self.library(module)) is _CallablePlaceholder:
            return library
        return super().library_attribute(module, name)


def stand_in_for_library(name: str) -> types.ModuleType | None:
    """Returns a module of placeholders if `name` is in a withheld library, and otherwise None."""
    message = withheld_libraries.get(name.partition(".")[0])
    return _module_of_placeholders(name, message, is_lazy=True) if message else None


def _module_of_placeholders(name: str, message: str, is_lazy: bool = False) -> types.ModuleType:
    def attribute(key: str) -> Any:
        if key.startswith("__"):
            raise AttributeError(key)
        return _CallablePlaceholder(message) if is_lazy or _is_unpickling else refuse_use(message)

    module = types.ModuleType(name)
    vars(module).update(__getattr__=attribute, __path__=[])
    return module
