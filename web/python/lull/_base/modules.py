"""Distinguishes the user's modules, which are sent with a job, from installed libraries."""

from __future__ import annotations

import functools
import importlib.util
import os
import pathlib
import re
import sys

from lull._base.errors import is_lull_module

SCRIPT_MODULES = ("__main__", "__mp_main__")
"""The module names of the user's script. `__mp_main__` is its name in a spawned child process."""
_LIBRARY_FOLDERS = {"site-packages", "dist-packages"}


@functools.cache
def is_installed(name: str) -> bool:
    return importlib.util.find_spec(name) is not None


def is_own_module(name: str) -> bool:
    if is_lull_module(name):
        return False
    module = sys.modules.get(name)
    if name in SCRIPT_MODULES or module is None:
        return True
    file = getattr(module, "__file__", None)
    if file is None:
        return any(is_own_path(folder) for folder in getattr(module, "__path__", ()))
    return file.endswith(".py") and is_own_path(file)


def finished_modules() -> set[str]:
    """Returns the names of the modules that the script has finished importing.

    A module that is still being imported is the one using the pool, so a worker that imported it
    would submit the same calls again.
    """
    modules = {name: one for name, one in sys.modules.copy().items() if type(one) is type(sys)}
    specs = {name: vars(module).get("__spec__") for name, module in modules.items()}
    loading = tuple(f"{k}." for k, spec in specs.items() if getattr(spec, "_initializing", False))
    return {name for name, spec in specs.items() if spec and not f"{name}.".startswith(loading)}


@functools.cache
def is_own_path(path: str) -> bool:
    if sys.platform == "emscripten":
        # On a donor, any file access here would be recorded as an access by the job.
        return not path.startswith("/lib/python")
    return not _is_package_path(path) and not is_standard_path(path)


def is_standard_module(name: str) -> bool:
    top = name.partition(".")[0]
    file = getattr(sys.modules.get(top), "__file__", None)
    if file is not None and is_standard_path(file):
        return True
    known = getattr(sys, "stdlib_module_names", sys.builtin_module_names)
    return top in known and (file is None or not file.endswith(".py"))


def _is_package_path(path: str) -> bool:
    file = pathlib.Path(path)
    return not _LIBRARY_FOLDERS.isdisjoint(file.parts) or any(
        file.relative_to(folder).parts[0] in _installed_in(folder)
        for folder in file.parents
        if str(folder) in sys.path
    )


@functools.cache
def _installed_in(folder: pathlib.Path) -> set[str]:
    """Returns the top-level names of the packages that are installed in `folder`.

    `pip install --target` can put them in the same folder as the user's own modules.
    """
    try:
        # Unlike `glob`, this shows `resume=` that Lull lists the folder, and not the user's call.
        found = [folder / name for name in os.listdir(folder) if name.endswith(".dist-info")]
    except OSError:
        return set()
    files = [one / name for one in found for name in ("RECORD", "top_level.txt")]
    records = (file.read_text("utf-8") for file in files if file.exists())
    return {name for record in records for name in re.findall(r"(?m)^[^/,\n]+", record)}


@functools.cache
def is_standard_path(path: str) -> bool:
    library = os.path.dirname(os.path.realpath(functools.__file__))
    return os.path.realpath(path).startswith(library + os.sep) and not _is_package_path(path)
