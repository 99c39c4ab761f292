"""Finds wheels for the packages of this environment that the site lacks."""

from __future__ import annotations

import csv
import functools
import importlib.metadata
import io
import os
import pathlib
import re
import sys
import zipfile
import zoneinfo
from collections.abc import Iterable, Iterator, Mapping
from typing import Callable

from lull._base.errors import warn
from lull._base.modules import is_standard_module
from lull._shipping.published_wheels import COMPILED_FILE, WheelError, published_wheel

# RECORD and direct_url.json are left out: they name folders of this machine.
_METADATA_FILES = ("entry_points.txt", "top_level.txt")
_WHEEL_INFO = "Wheel-Version: 1.0\nGenerator: lull\nRoot-Is-Purelib: true\nTag: py3-none-any\n"

_announced_wheels: set[str] = set()
_providers: dict[str, list[str]] = {}


class _LocalPackage:
    def __init__(self, distribution: importlib.metadata.Distribution) -> None:
        self._distribution = distribution
        self.name = _canonical(distribution.metadata["Name"])
        self.version = distribution.version
        self._files = _installed_files(distribution)
        self._packed: dict[frozenset[str], tuple[object, tuple[str, bytes]]] = {}
        self._published: tuple[str, bytes] | None = None
        self._is_unpublished = False
        self.is_pure = not any(COMPILED_FILE.search(name) for name in self._files)

    def requirements(self) -> Iterator[_LocalPackage]:
        """One that is not installed applies to other systems only."""
        for requirement in self._distribution.requires or ():
            name = re.split(r"[^\w.-]", requirement)[0]
            if not re.search(r";.*\bextra\b", requirement) and (found := _package_named(name)):
                yield found

    def wheel(self) -> tuple[str, bytes] | None:
        if self.is_pure:
            return self.own_wheel()
        if self._published is None and not self._is_unpublished:
            try:
                self._published = published_wheel(self._distribution, self._files)
            except WheelError as error:
                self._is_unpublished = error.is_final
                # No error or warning, since the job may not need it.
                _report_once(f"no wheel of {self.name} {self.version} is sent: {error}")
        return self._published

    def own_wheel(self, lacking: frozenset[str] = frozenset()) -> tuple[str, bytes]:
        """Packed again after an edit, since a notebook may have reloaded it."""
        root = pathlib.Path(str(self._distribution.locate_file("")))
        paths = {name: path for name in self._files if (path := root / name).is_file()}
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
            lambda line: "" if _canonical(line[1]) in lacking else line[0],
            read("METADATA") or read("PKG-INFO") or "",
        )
        files = {name: path.read_bytes() for name, path in paths.items()}
        return _make_wheel(self.name, self.version, files, info)


def local_wheels(
    modules: Iterable[str], given: Iterable[str], site_has: Callable[[str], bool]
) -> dict[str, bytes]:
    """By file name. `given` are the file names of the job's other wheels.

    The site's version of a package wins, since it fits the compiled packages there.
    """
    wheels: dict[str, bytes] = {}
    downloaded: set[str] = set()
    unsent: set[str] = set()
    seen = {_canonical(name.partition("-")[0]) for name in given}

    def add(package: _LocalPackage, needed_by: str | None) -> None:
        if package.name in seen:
            return
        seen.add(package.name)
        if site_has(package.name):
            return
        if (wheel := package.wheel()) is None:
            if needed_by is None:
                # The site will name it. A package that needs it must still get the warning.
                seen.remove(package.name)
                return
            unsent.add(package.name)
            warn(
                f"{needed_by} needs {package.name}, which is compiled for this machine, and the "
                "site does not have it. If calls use it, pass a wheel for Pyodide."
            )
            return
        wheels.update([wheel])
        if not package.is_pure:
            downloaded.add(wheel[0])
        for requirement in package.requirements():
            add(requirement, package.name)
        if package.is_pure and (lacking := unsent & {one.name for one in package.requirements()}):
            wheels.update([package.own_wheel(frozenset(lacking))])

    # Donors have their own part of Lull.
    for module in sorted(set(modules) - {"lull"}):
        if is_standard_module(module):
            continue
        for package in _packages_providing(module):
            add(package, None)
        if module == "tzdata" and module not in seen and not site_has(module):
            wheels.update(_system_time_zones())
    _announce(wheels.keys() - downloaded, "from your Python environment")
    _announce(downloaded, "for Pyodide, downloaded with pip")
    return wheels


@functools.cache
def _report_once(message: str) -> None:
    print(f"lull: {message}. If the job needs one, pass it in packages=.", file=sys.stderr)


def _announce(wheels: set[str], origin: str) -> None:
    if new := sorted(wheels - _announced_wheels):
        _announced_wheels.update(new)
        names = ", ".join(" ".join(name.split("-")[:2]) for name in new)
        print(f"lull: sending {names} {origin}", file=sys.stderr)


def is_unavailable(module: str, wheels: Iterable[str], site_has: Callable[[str], bool]) -> bool:
    """Whether neither the site nor these wheels have the installed package that provides it."""
    sent = {_canonical(os.path.basename(name).partition("-")[0]) for name in wheels}
    names = [package.name for package in _packages_providing(module)]
    return bool(names) and not any(name in sent or site_has(name) for name in (*names, module))


def local_version(module: str) -> tuple[str, str] | None:
    """The name and version of the package that provides a top-level module, if only one does."""
    found = _packages_providing(module)
    return (found[0].name.replace("_", "-"), found[0].version) if len(found) == 1 else None


@functools.cache
def depends_on(module: str, other: str) -> bool:
    """Whether the package of one top-level module requires that of the other."""
    if is_standard_module(module) or is_standard_module(other):
        return False
    required = {one for package in _packages_providing(module) for one in package.requirements()}
    return bool(required) and not required.isdisjoint(_packages_providing(other))


def _canonical(name: str) -> str:
    return re.sub(r"[-_.]+", "_", name).lower()


def _package_named(name: str) -> _LocalPackage | None:
    try:
        return _package_at(name, importlib.metadata.version(name))
    except importlib.metadata.PackageNotFoundError:
        return None


@functools.cache
def _package_at(name: str, _version: str) -> _LocalPackage:
    return _LocalPackage(importlib.metadata.distribution(name))


def _packages_providing(module: str) -> list[_LocalPackage]:
    """There are several for a namespace package. A miss is not cached: notebooks install more."""
    if not _providers.get(module):
        _providers[module] = _find_providers(module)
    return [package for name in _providers[module] if (package := _package_named(name))]


def _find_providers(module: str) -> list[str]:
    pattern = re.compile(rf"^{re.escape(module)}(/|\.[\w.-]+,|$)", re.MULTILINE)
    names = {
        distribution.metadata["Name"]
        for distribution in importlib.metadata.distributions()
        if pattern.search(distribution.read_text("RECORD") or _top_level(distribution))
    }
    return sorted(filter(None, names))


def _top_level(distribution: importlib.metadata.Distribution) -> str:
    """Its modules, one per line. Debian's packages have no list of their files."""
    return distribution.read_text("top_level.txt") or _canonical(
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
    # Scripts lie outside of site-packages.
    skipped = re.compile(r"^(\.\.|/)|^[^/]+\.(dist|egg)-info(/|$)|\.(pyc|pth)$")
    return [name for name in names if not skipped.search(name)]


@functools.cache
def _system_time_zones() -> dict[str, bytes]:
    """This machine's time zone database, in the layout of the tzdata package."""
    files: dict[str, bytes] = {}
    keys = sorted(zoneinfo.available_timezones())
    for folder in reversed(zoneinfo.TZPATH):
        for key in keys:
            if (path := pathlib.Path(folder, key)).is_file():
                name = pathlib.PurePosixPath("tzdata/zoneinfo", key)
                files.update({str(name): path.read_bytes(), f"{name.parent}/__init__.py": b""})
    if not files:
        return {}
    files.update({"tzdata/__init__.py": b"", "tzdata/zones": "\n".join(keys).encode()})
    metadata = "Metadata-Version: 2.1\nName: tzdata\nVersion: 0\n"
    return dict([_make_wheel("tzdata", "0", files, {"METADATA": metadata})])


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
