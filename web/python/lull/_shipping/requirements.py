"""Records the libraries and files that donors need besides a job's pickle."""

from __future__ import annotations

import importlib.util
import pathlib
import sys
import zlib
import zoneinfo

from lull._base.errors import is_lull_module
from lull._base.modules import SCRIPT_MODULES, is_installed, is_standard_module
from lull._shipping.local_packages import local_version
from lull._values.numpy_values import has_builtin_equivalent
from lull._values.registry import Reduced

_OPTIONAL_TAGS = ("pandas.Timestamp", "pandas.Timedelta", "pandas.missing")


class Requirements:
    def __init__(self) -> None:
        self.files: dict[str, bytes] = {}
        self.modules: set[str] = set()
        """The top-level names of all libraries that the job uses, including standard ones."""
        self.certain: set[str] = set()
        self.imported: set[str] = set()
        """The dotted names of the modules that every donor of the job is certain to import."""
        self.variables: set[str] = set()
        """The names of the environment variables that are set here and that the script mentions."""
        self._libraries: dict[str, bool] = {}
        self._comments: dict[str, str] = {}
        self._installed_locally: set[str] = set()
        self._withheld: set[str] = set()
        self._versions: dict[str, tuple[str, str]] = {}

    def add_library(
        self, module: str, optional: bool = False, is_certain: bool = True, is_lazy: bool = False
    ) -> None:
        """Records that the job uses a library's module, so that donors load its package.

        `is_certain` is false if the code that uses it may never run. `is_lazy` says that the import
        is inside a function, so that the job can load without it.
        """
        top = module.partition(".")[0]
        if not (optional or is_lazy):
            self.imported.add(module)
        if is_certain and not optional:
            self.certain.add(top)
        self.modules.add(top.removeprefix("_"))
        if top == "zoneinfo":
            # tzdata covers the zone names that the code computes, which `add_zone` cannot know.
            self.add_library("tzdata", optional=True)
        if not is_standard_module(top) and not is_lull_module(module) and top not in SCRIPT_MODULES:
            if top not in self._libraries and (version := local_version(top)):
                self._versions[top] = version
            self._libraries[top] = optional and self._libraries.get(top, True)

    @property
    def libraries(self) -> list[str]:
        return list(self._libraries)

    @property
    def imports(self) -> frozenset[tuple[str, bool]]:
        """The job's third-party libraries, each paired with whether it is optional."""
        return frozenset(self._libraries.items())

    def add_attempted_import(self, module: str) -> None:
        """Records an import that the code may attempt, if the module is installed on this machine.

        Donors report a failure of that import, since the code may then take a fallback that it
        would not take here.
        """
        top = module.partition(".")[0]
        if top in sys.modules or is_installed(top):
            self._installed_locally.add(top)

    def withhold_module(self, name: str) -> None:
        """Records that a user's module is not sent, so that donors report attempts to import it."""
        self._withheld.add(name)
        self._installed_locally.add(name)
        while name and name not in sys.modules:
            self._installed_locally.add(name)
            name = name.rpartition(".")[0]

    def is_withheld(self, name: str) -> bool:
        return name in self._withheld

    def add_value(self, reduced: Reduced) -> None:
        tag = reduced[0]
        if tag == "zone":
            self.add_zone(reduced[1])
        elif tag.startswith(("numpy.", "pandas.")):
            has_builtin = tag == "numpy.scalar" and has_builtin_equivalent(reduced[1])
            self.add_library(tag, optional := has_builtin or tag in _OPTIONAL_TAGS)
            if not optional:
                # scan-python-imports.ts reads this, to say why the package is needed.
                self._comments[tag.partition(".")[0]] = "  # for the job's values"

    def add_zone(self, key: str) -> None:
        """Adds this machine's rules for a time zone to the job, as donors have no zone database."""
        name = f".lull/zoneinfo/{key}"
        if name in self.files:
            return
        folders = [pathlib.Path(folder) for folder in zoneinfo.TZPATH]
        if (package := importlib.util.find_spec("tzdata")) and package.origin:
            folders.append(pathlib.Path(package.origin).with_name("zoneinfo"))
        if found := next((folder / key for folder in folders if (folder / key).is_file()), None):
            self.files[name] = found.read_bytes()

    def declaration(self) -> str:
        text = self._imports()
        if self._installed_locally:
            text += f"_installed_locally = {sorted(self._installed_locally)}\n"
        # Donors do not read these versions, but the keys of `resume=` include this text.
        if self._versions:
            text += f"_local_versions = {dict(sorted(self._versions.items()))}\n"
        # Every shell sets "_".
        if checksums := sorted(zlib.crc32(name.encode()) for name in self.variables - {"_"}):
            text += f"_variable_checksums = {checksums}\n"
        return text

    def _imports(self) -> str:
        """Returns the source of a function that imports the job's libraries, and is never called.

        The site reads a job's import statements to choose the packages that donors load.
        """
        lines = [
            _optional_import(name)
            if optional
            else f"    import {name}{self._comments.get(name, '')}\n"
            for name, optional in sorted(self._libraries.items())
        ]
        return f"def _requirements():\n{''.join(lines)}\n\n" if lines else ""


def without_libraries(code: str, names: list[str]) -> str:
    """Returns a job's code with the libraries in `names` made optional.

    Donors that lack these libraries use placeholders instead.
    """
    before, head, rest = code.partition("def _requirements():\n")
    for name in names:
        rest = rest.replace(f"    import {name}\n", _optional_import(name), 1)
    return f"{before}_unavailable = {names}\n{head}{rest}" if names else code


def _optional_import(name: str) -> str:
    return f"    try:\n        import {name}\n    except ImportError:\n        pass\n"
