"""Finds the packages installed in this environment, and provides wheels of them for donors."""

from __future__ import annotations

import csv
import functools
import importlib.metadata
import io
import os
import pathlib
import re
import zipfile
import zoneinfo
from collections.abc import Iterable, Mapping

from lull._base.errors import notify_once
from lull._base.modules import is_own_path, is_standard_module
from lull._shipping.accelerators import accelerated_names, loads_shared_library
from lull._shipping.published_wheels import COMPILED_FILE, WheelError, published_wheel
from lull._shipping.site_index import explaining_wait
from lull._shipping.specifiers import Requirement, canonical_name
from lull._shipping.time_zones import SYSTEM_FOLDERS, as_system_files, system_files, zoneinfo_files

# RECORD and direct_url.json are left out: they name folders of this machine.
_METADATA_FILES = ("entry_points.txt", "top_level.txt")
_WHEEL_INFO = "Wheel-Version: 1.0\nGenerator: lull\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
# Cython's output is often larger than the rest of a package.
_C_FILE = re.compile(rf"{COMPILED_FILE.pattern}|\.(c|cpp)$")

_providers: dict[str, list[str]] = {}


class LocalPackage:
    def __init__(self, distribution: importlib.metadata.Distribution) -> None:
        self._distribution = distribution
        self.name = canonical_name(distribution.metadata["Name"])
        self.version = distribution.version
        self.requires_python = distribution.metadata.get("Requires-Python") or ""
        self._root = pathlib.Path(str(distribution.locate_file("")))
        self._files = _installed_files(distribution)
        self._requirements = [Requirement.parse(line) for line in distribution.requires or ()]
        self._packed: dict[frozenset[str], tuple[object, tuple[str, bytes]]] = {}
        self._published: tuple[str, bytes] | None = None
        self._is_unpublished = False
        # An editable installation contains only an import finder, not the package's files.
        self.has_files = any(not re.match("_+editable", name) for name in self._files)
        self.is_pure = not any(COMPILED_FILE.search(name) for name in self._files)

    @functools.cached_property
    def compiled_names(self) -> set[str] | None:
        """The names of the modules and classes that the package loses without its compiled code.

        It is None if the package cannot work without that code.
        """
        return set() if self.is_pure else accelerated_names(self._root, self._files)

    @functools.cached_property
    def uses_outside_library(self) -> bool:
        """Whether the package is pure Python, but loads a shared library that it does not contain.

        conda and Linux distributions install such a library separately from its wrapper.
        """
        return self.is_pure and loads_shared_library(self._root, self._files)

    @property
    def is_portable(self) -> bool:
        return self.compiled_names is not None

    def requirements(self, extras: frozenset[str] = frozenset()) -> list[Requirement]:
        """Returns the package's requirements, with those of `extras`, for all platforms."""
        return [one for one in self._requirements if not one.only_for or one.only_for & extras]

    def optional_names(self) -> set[str]:
        return {one.name for one in self._requirements if one.only_for}

    def wheel(self, lacking: frozenset[str] = frozenset()) -> tuple[str, bytes] | None:
        """Returns the file name and content of a wheel for donors, or None if there is none.

        `lacking` names the packages that donors will not have. A wheel that is packed here does not
        list them as requirements.
        """
        if self.is_portable:
            return self._own_wheel(lacking & {one.name for one in self.requirements()})
        if self._published is None and not self._is_unpublished:
            try:
                with explaining_wait(f"pip to find a build of {self.name} for Pyodide"):
                    self._published = published_wheel(self._distribution, self._files)
            except WheelError as error:
                self._is_unpublished = error.is_final
                # This is only a notice, since the job may not need the package.
                notify_once(
                    f"no wheel of {self.name} {self.version} is sent: {error}. If the job needs "
                    "one, pass it in packages= or with --package."
                )
        return self._published

    def locate(self, name: str) -> str:
        return str(self._root / name)

    def portable_paths(self) -> dict[str, pathlib.Path]:
        names = (name for name in self._files if self.is_pure or not _C_FILE.search(name))
        names = (name for name in names if "/." not in f"/{name}")
        return {name: path for name in names if (path := self._root / name).is_file()}

    def _own_wheel(self, lacking: frozenset[str]) -> tuple[str, bytes]:
        """Returns a wheel packed from the package's installed files, without compiled code.

        The wheel is cached until a file is edited, since a notebook may then reload the package.
        """
        paths = self.portable_paths()
        stats = (path.stat() for path in paths.values())
        stamps = [(stat.st_size, stat.st_mtime_ns) for stat in stats]
        if lacking not in self._packed or self._packed[lacking][0] != stamps:
            self._packed[lacking] = stamps, self._pack(paths, lacking)
        return self._packed[lacking][1]

    def _pack(self, paths: dict[str, pathlib.Path], lacking: frozenset[str]) -> tuple[str, bytes]:
        read = self._distribution.read_text
        info = {name: text for name in _METADATA_FILES if (text := read(name)) is not None}
        # The site refuses a wheel whose requirements it lacks, although no call may use them.
        info["METADATA"] = re.sub(
            r"(?m)^Requires-Dist: *([\w.-]+).*\n?",
            lambda line: "" if canonical_name(line[1]) in lacking else line[0],
            read("METADATA") or read("PKG-INFO") or "",
        )
        files = {name: path.read_bytes() for name, path in paths.items()}
        return _make_wheel(self.name, self.version, files, info)


def has_time_zones() -> bool:
    return bool(package_named("tzdata")) or any(os.path.isdir(path) for path in zoneinfo.TZPATH)


def time_zone_wheel(
    folders: Iterable[str], *, reads_system: bool, has_older_dateutil: bool
) -> tuple[str, bytes]:
    """Returns the file name and content of a tzdata wheel with this machine's time zone rules.

    The rules come from `folders`, or else from the installed tzdata package. `has_older_dateutil`
    says that donors get dateutil 2, while the local dateutil takes its zones from `zoneinfo`.
    """
    system = SYSTEM_FOLDERS if reads_system else ()
    package = package_named("tzdata")
    return _time_zone_wheel(package, tuple(folders), None if has_older_dateutil else system)


@functools.cache
def _time_zone_wheel(
    package: LocalPackage | None, folders: tuple[str, ...], system: tuple[str, ...] | None
) -> tuple[str, bytes]:
    paths, version = (package.portable_paths(), package.version) if package else ({}, "0")
    files = {name: path.read_bytes() for name, path in paths.items()}
    files = {"tzdata/__init__.py": b"", **files, **zoneinfo_files(folders)}
    files |= as_system_files(files) if system is None else system_files(system)
    metadata = f"Metadata-Version: 2.1\nName: tzdata\nVersion: {version}\n"
    return _make_wheel("tzdata", version, files, {"METADATA": metadata})


def local_version(module: str) -> tuple[str, str] | None:
    """Returns the name and version of the package that provides a top-level module.

    Returns None unless exactly one package provides it.
    """
    found = packages_providing(module)
    return (found[0].name.replace("_", "-"), found[0].version) if len(found) == 1 else None


@functools.cache
def depends_on(module: str, other: str) -> bool:
    """Whether the package that provides `module` requires the package that provides `other`."""
    if is_standard_module(module) or is_standard_module(other):
        return False
    required = {one.name for found in packages_providing(module) for one in found.requirements()}
    return bool(required) and any(one.name in required for one in packages_providing(other))


def package_named(name: str) -> LocalPackage | None:
    try:
        return _package_at(canonical_name(name), importlib.metadata.version(name))
    except importlib.metadata.PackageNotFoundError:
        return None


@functools.cache
def _package_at(name: str, _version: str) -> LocalPackage:
    return LocalPackage(importlib.metadata.distribution(name))


def packages_providing(module: str) -> list[LocalPackage]:
    """Returns the installed packages that provide a top-level module.

    A namespace package may have several. An empty result is not cached, because a notebook may
    install the package later.
    """
    if not _providers.get(module):
        _providers[module] = _find_providers(module)
    return [package for name in _providers[module] if (package := package_named(name))]


def _find_providers(module: str) -> list[str]:
    pattern = re.compile(rf"^{re.escape(module)}(/|\.[\w.-]+,|$)", re.MULTILINE)
    names = {
        distribution.metadata["Name"]
        for distribution in importlib.metadata.distributions()
        if pattern.search(distribution.read_text("RECORD") or _top_level(distribution))
    }
    return sorted(filter(None, names))


def _top_level(distribution: importlib.metadata.Distribution) -> str:
    """Returns the names of a distribution's top-level modules, one per line.

    This is the fallback for Debian's packages, which have no list of their files.
    """
    return distribution.read_text("top_level.txt") or canonical_name(
        distribution.metadata["Name"] or ""
    )


def _installed_files(distribution: importlib.metadata.Distribution) -> list[str]:
    if record := distribution.read_text("RECORD"):
        names = [row[0] for row in csv.reader(record.splitlines()) if row]
    else:
        root = pathlib.Path(str(distribution.locate_file("")))
        tops = _top_level(distribution).split()
        paths = [
            path for top in tops for path in (*root.glob(f"{top}.*"), *(root / top).rglob("*"))
        ]
        names = [path.relative_to(root).as_posix() for path in paths]
        # Without a record of its files, this may be a project's folder, with links to anywhere.
        if is_own_path(str(root / "module.py")):
            names = [name for name in names if (root / name).resolve() == root.resolve() / name]
    # Scripts lie outside of site-packages.
    skipped = re.compile(r"^(\.\.|/)|^[^/]+\.(dist|egg)-info(/|$)|\.(pyc|pth)$")
    return [name for name in names if not skipped.search(name)]


def _make_wheel(
    name: str, version: str, files: Mapping[str, bytes], info: Mapping[str, str]
) -> tuple[str, bytes]:
    stem = f"{name}-{version.replace('-', '_')}"
    info = {**info, "WHEEL": _WHEEL_INFO, "RECORD": ""}
    files = {**files, **{f"{stem}.dist-info/{key}": text.encode() for key, text in info.items()}}
    output = io.BytesIO()
    with zipfile.ZipFile(output, "w") as archive:
        for path in sorted(files):
            # A bare ZipInfo has a fixed date, so the same package always gives the same bytes.
            archive.writestr(zipfile.ZipInfo(path), files[path], zipfile.ZIP_DEFLATED)
    return f"{stem}-py3-none-any.whl", output.getvalue()
