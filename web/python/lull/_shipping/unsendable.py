"""Recognises values that cannot be sent to donors, before any part of them is pickled."""

from __future__ import annotations

import copyreg
import functools
import inspect
import os
import pickle
import threading
import types
from typing import Any, Callable

from lull._base.errors import LullError, is_lull_module
from lull._shipping.ordering import DEFINITION_TYPES
from lull._shipping.steps import Step
from lull._shipping.wrappers import reduce_wrapper
from lull._values.instances import has_type
from lull._values.registry import UnsupportedValue, with_article
from lull._values.result_pickles import PICKLE_PROTOCOL, UNSTABLE_PICKLES

CONTAINER_MODULES = ("argparse", "builtins", "collections", "functools", "types")
LOCKS = {type(threading.Lock()): "Lock", type(threading.RLock()): "RLock"}
"""These guard only the threads of one process, so a new lock serves a donor equally well."""
_SHARED_STATE = {
    "multiprocessing.connection": "a pipe",
    "multiprocessing.managers": "a manager's object",
    "multiprocessing.queues": "a queue",
    "multiprocessing.shared_memory": "shared memory",
    "multiprocessing.sharedctypes": "shared memory",
    "multiprocessing.synchronize": "a lock or an event",
}


class StaysLocal(UnsupportedValue):
    """Raised with `local=True` for a value that keeps the function that uses it off donors.

    The function then runs only in local processes, so donors need no placeholder for the value.
    """


def refuse_shared_state(value: object) -> None:
    """Raises `UnsupportedValue` for multiprocessing's shared memory, queues, locks and the like."""
    # The package multiprocess is a copy of multiprocessing.
    kinds = type(value).__mro__
    modules = [str(cls.__module__).replace("multiprocess.", "multiprocessing.") for cls in kinds]
    if "_ctypes" in modules and hasattr(value, "_wrapper"):
        # The value is a RawValue or a RawArray.
        modules = ["multiprocessing.sharedctypes"]
    if kind := next((_SHARED_STATE[name] for name in modules if name in _SHARED_STATE), None):
        raise UnsupportedValue(
            f"is {kind}, which donors cannot share. Pass and return plain values"
        )


def refuse_environment(value: dict[Any, Any]) -> None:
    if "PATH" in value and len(value.keys() & os.environ.keys()) > max(len(os.environ) / 2, 3):
        raise UnsupportedValue("has a copy of your environment. Pass only the values that it needs")


def default_reduction(value: Any) -> Any:
    """Returns a value's `__reduce__` result, obtained in the same way as pickle does.

    A value that cannot be reduced raises here, where the caller can catch the error, rather than in
    the middle of pickling.
    """
    reducer = copyreg.dispatch_table.get(type(value))
    reduced = reducer(value) if reducer else value.__reduce_ex__(PICKLE_PROTOCOL)
    if isinstance(reduced, str):
        # This fails if the name does not lead back to the value.
        pickle.dumps(value, PICKLE_PROTOCOL)
    return reduced


def needs_processes(value: object) -> bool:
    """Whether a value belongs to Lull, `multiprocessing` or `concurrent.futures`, as a pool does.

    Such an object can neither be sent to donors nor be created there.
    """
    module = str(type(value.__self__ if type(value) is types.MethodType else value).__module__)
    return is_lull_module(module) or module.partition(".")[0] in ("multiprocessing", "concurrent")


def placeholder_step(name: str, value: object, error: Exception, is_passive: bool) -> Step:
    """Returns an object that donors unpickle as a placeholder for a value that cannot be sent.

    Using the placeholder raises an error that explains why. The message quotes `error` only if Lull
    raised it, since other errors may contain secrets, or memory addresses that vary between runs.
    """
    if isinstance(error, (Warning, RecursionError, MemoryError, StaysLocal)):
        raise error
    kind = with_article(type(value).__name__)
    if isinstance(error, LullError):
        reason = "has changed in its file since the import. Reload the module, or restart Python"
    elif needs_processes(value):
        reason = f"is {kind} that works only on your machine. Use it outside the function"
    elif isinstance(error, UnsupportedValue):
        reason = error.reason
    elif is_passive:
        # Donors run no initializer for a passive bundle.
        reason = f"is {kind}. Create it in the function, or pass its data"
    else:
        reason = f"is {kind}. Create it in the function or a pool's initializer, or pass its data"
    return Step("placeholder", f"{name} was not sent to donors: it {reason}.", callable(value))


class TrialPickler(pickle.Pickler):
    """Pickles a library's object without keeping the bytes, to find out whether it can be sent.

    Such an object is sent whole or not at all: a database connection without its socket is useless,
    and may hold a password.
    """

    def __init__(self, is_separate: Callable[[object], bool]) -> None:
        super().__init__(types.SimpleNamespace(write=lambda _: None), PICKLE_PROTOCOL)
        self._is_separate = is_separate

    def check(self, value: object) -> None:
        # Containers, code and objects for which `is_separate` is true are not tested, because their
        # unsendable parts can be replaced one by one with placeholders.
        if type(value).__module__ in CONTAINER_MODULES or has_type(value, (dict, list, tuple)):
            return
        try:
            if not self._skips(value):
                self.dump(value)
        except Exception:
            # The memo must have only objects that have passed.
            self.clear_memo()
            raise

    def reducer_override(self, value: object) -> object:
        if self._skips(value):
            return NotImplemented if value is int else (int, ())
        refuse_shared_state(value)
        return reduce_wrapper(value) or NotImplemented

    def _skips(self, value: object) -> bool:
        module = str(type(value).__module__)
        return (
            is_lull_module(module)
            or module.partition(".")[0] in UNSTABLE_PICKLES
            or self._is_separate(value)
            or isinstance(value, (*DEFINITION_TYPES, functools.partial))
            or inspect.isroutine(value)
        )
