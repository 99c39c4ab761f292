"""Lists the globals, class attributes and cache entries that a call could change."""

from __future__ import annotations

import functools
import gc
import sys
import types
from collections.abc import Hashable, Iterator
from typing import Any, NamedTuple

from lull._traces.code_names import names_in_code
from lull._traces.contents import qualified_name
from lull._traces.ownership import (
    canonical_module_name,
    class_attribute,
    is_own_module_object,
    module_namespace,
)

ALL_NAMES = "*"
"""The suffix of a pseudo-variable, such as `Model.*`, that holds all names in a class or module.

Its digest changes when an attribute is added or deleted.
"""
CACHE_WRAPPER: Any = type(functools.cache(len))

# Python keeps these for itself. Some appear on first use, and others depend on the start method.
BOOKKEEPING_NAMES = {
    *("__name__", "__file__", "__cached__", "__loader__", "__spec__", "__package__", "__path__"),
    *("__builtins__", "__warningregistry__", "__doc__", "__module__", "__dict__", "__weakref__"),
    *("__annotations__", "__annotate__", "__annotate_func__", "__annotations_cache__"),
    *("__conditional_annotations__", "__firstlineno__", "__static_attributes__", "__slotnames__"),
    *("_abc_impl", "_value2member_map_"),
}


class StateVariable(NamedTuple):
    """A named place that holds state, such as a global, a class attribute or a cache's entry."""

    name: str
    place: Hashable
    """A key that distinguishes variables with the same name, such as the id of their class."""
    values: tuple[object, ...]
    """Usually `(value,)`, or `()` if the variable is not defined.

    An entry that stands for several things, such as a function's defaults and closure, has them
    all.
    """
    is_cache_entry: bool = False


def short_name(qualified: str) -> str:
    return qualified.removeprefix("__main__.")


def own_modules() -> list[types.ModuleType]:
    return [module for module in list(sys.modules.values()) if is_own_module_object(module)]


def module_variable(module: object) -> StateVariable:
    name = canonical_module_name(module_namespace(module).get("__name__"))
    return StateVariable(f"the module {name}", id(module), (module,))


def namespace_variables(namespace: dict[str, Any]) -> Iterator[StateVariable]:
    module = canonical_module_name(namespace.get("__name__"))
    names = []
    for name, value in list(namespace.items()):
        if module_namespace(value).get("__name__") == f"{module}.{name}":
            # The import of a submodule adds it to its package, which is no change.
            yield module_variable(value)
        elif type(name) is str and name not in BOOKKEEPING_NAMES:
            names.append(name)
            yield global_variable(namespace, name)
    yield StateVariable(short_name(f"{module}.{ALL_NAMES}"), id(namespace), (sorted(names),))


def class_variables(cls: type) -> Iterator[StateVariable]:
    prefix, members = short_name(qualified_name(cls)), class_attribute(cls, "__dict__")
    names = sorted(name for name in members if type(name) is str and name not in BOOKKEEPING_NAMES)
    for name in names:
        yield StateVariable(f"{prefix}.{name}", id(cls), (members[name],))
    header = names, class_attribute(cls, "__bases__"), type(cls)
    yield StateVariable(f"{prefix}.{ALL_NAMES}", id(cls), header)


def variables_named_by(function: types.FunctionType) -> Iterator[StateVariable]:
    names, namespace = names_in_code(function.__code__), function.__globals__
    for name in names.variables - BOOKKEEPING_NAMES:
        yield global_variable(namespace, name)
    if names.reaches_any_variable:
        yield from namespace_variables(namespace)
    own_package = str(namespace.get("__package__") or namespace.get("__name__")).partition(".")[0]
    imported = {name: sys.modules.get(name or own_package) for name in names.packages}
    modules = (
        own_modules()
        if names.reaches_any_module
        else filter(is_own_module_object, imported.values())
    )
    yield from map(module_variable, modules)
    for owner, name in names.assigned_attributes:
        yield from _library_attribute(imported.get(owner, namespace.get(owner)), name)


def is_python_cache(value: object) -> bool:
    """Whether this is an `lru_cache` written in Python, which recursive functions get on donors."""
    if type(value) is not types.FunctionType or "cache_info" not in vars(value):
        return False
    return bool(value.__globals__.get("__name__") == "functools")


def cache_entries(wrapper: object) -> Iterator[tuple[object, object]]:
    """Yields the keys and results of an `lru_cache`, which only the garbage collector can see."""
    referents = [one for one in gc.get_referents(wrapper) if not _is_cache_class(one)]
    if CACHE_WRAPPER.cache_info(wrapper).maxsize is None:
        yield from next(one for one in referents if type(one) is dict).items()
    else:
        entries = referents[: 2 * CACHE_WRAPPER.cache_info(wrapper).currsize]
        yield from zip(entries[::2], entries[1::2])


def _is_cache_class(value: object) -> bool:
    return type(value) is type and qualified_name(value).startswith("functools._lru_")


def _library_attribute(owner: Any, name: str) -> Iterator[StateVariable]:
    """Yields the attribute `name` of a module or class as a variable to check for changes.

    A library's attributes are checked only if the user's code assigns to them, as in `math.tau =
    6`.
    """
    if module_namespace(owner):
        yield global_variable(module_namespace(owner), name)
    elif issubclass(type(owner), type):
        yield class_variable(owner, name)


def class_variable(cls: type, name: str) -> StateVariable:
    members = class_attribute(cls, "__dict__")
    values = (members[name],) if name in members else ()
    return StateVariable(f"{short_name(qualified_name(cls))}.{name}", id(cls), values)


def global_variable(namespace: dict[str, Any], name: str) -> StateVariable:
    module = canonical_module_name(namespace.get("__name__"))
    values = (namespace[name],) if name in namespace else ()
    return StateVariable(short_name(f"{module}.{name}"), id(namespace), values)
