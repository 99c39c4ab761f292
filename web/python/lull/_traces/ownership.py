"""Tells the user's modules and classes from those of libraries.

Only the user's are checked for changes that a call makes.
"""

from __future__ import annotations

import os
import sys
import types
from types import FrameType
from typing import Any

from lull._base.errors import is_lull_module
from lull._base.modules import SCRIPT_MODULES, is_own_path


def canonical_module_name(name: object) -> str:
    """Returns a module's name, with "__mp_main__" replaced by "__main__".

    A spawned `multiprocessing` worker imports the script under the former name.
    """
    return "__main__" if type(name) is not str or name in SCRIPT_MODULES else name


def module_namespace(module: object) -> dict[str, Any]:
    """Returns a module's variables. Unlike `vars`, this does not make a lazy module load."""
    if not issubclass(type(module), types.ModuleType):
        return {}
    namespace: dict[str, Any] = vars(types.ModuleType)["__dict__"].__get__(module)
    return namespace


def loaded_namespace(name: str) -> dict[str, Any]:
    """Returns the variables of the module `name`, or an empty dictionary if it is not imported."""
    return module_namespace(sys.modules.get(name))


def class_attribute(cls: type, name: str) -> Any:
    """Reads a built-in attribute of a class, such as `__mro__`, without running metaclass code."""
    return vars(type)[name].__get__(cls)


def is_own_namespace(namespace: dict[str, Any]) -> bool:
    name, file = canonical_module_name(namespace.get("__name__")), namespace.get("__file__")
    if name == "__main__" or is_lull_module(name):
        return name == "__main__"
    if (name, file) == ("job", "job.py"):
        # On a donor, this is the module that was submitted as text.
        return True
    if type(file) is str:
        # On a donor, only the modules of the engine and of the job have relative paths.
        is_engine = sys.platform == "emscripten" and not os.path.isabs(file)
        return file.endswith(".py") and not is_engine and is_own_path(file)
    if namespace is not loaded_namespace(name):
        # A function that was pickled by value has globals of its own.
        return name not in sys.modules or is_own_namespace(loaded_namespace(name))
    folders = getattr(namespace.get("__path__"), "_path", namespace.get("__path__")) or ()
    return any(is_own_path(folder) for folder in folders)


def is_own_module_object(module: object) -> bool:
    return bool(namespace := module_namespace(module)) and is_own_namespace(namespace)


def is_own_class(cls: type) -> bool:
    name = canonical_module_name(class_attribute(cls, "__module__"))
    return not is_compiled_class(cls) and is_own_namespace({"__name__": name})


def is_compiled_class(cls: type) -> bool:
    """Whether a class is implemented in C, so that instances may hold more than attributes."""
    heap_type, immutable_type = 1 << 9, 1 << 8
    if class_attribute(cls, "__flags__") & (heap_type | immutable_type) != heap_type:
        return True
    return any(
        (type(member) is types.BuiltinFunctionType and member.__self__ is cls)
        or (type(member) is types.MethodDescriptorType and member.__objclass__ is cls)
        or (type(member) is types.WrapperDescriptorType and member.__objclass__ is cls)
        for member in class_attribute(cls, "__dict__").values()
    )


def libraries_on_stack(frame: FrameType | None) -> set[str]:
    """Returns the names of the library modules on the stack, from `frame` up to the user's code."""
    names = set()
    while frame is not None and not is_own_namespace(frame.f_globals):
        names.add(str(frame.f_globals.get("__name__")))
        frame = frame.f_back
    return names


def is_importing_library(frame: FrameType | None) -> bool:
    return not libraries_on_stack(frame).isdisjoint(("importlib._bootstrap", "_frozen_importlib"))
