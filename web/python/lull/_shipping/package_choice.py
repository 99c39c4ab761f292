"""Chooses whether donors get the locally installed version of each package, or the site's.

The local version wins if it runs without compiled code, unless it conflicts with a package that
must come from the site. The choice never depends on timing: if the site's download of a package
stalls, that is an error, not a reason to use the other version.
"""

from __future__ import annotations

import functools
import os
import zoneinfo
from collections.abc import Collection, Iterable, Iterator, Set

from lull._base.errors import notify, warn
from lull._base.modules import is_standard_module
from lull._shipping.local_packages import (
    LocalPackage,
    has_time_zones,
    package_named,
    packages_providing,
    time_zone_wheel,
)
from lull._shipping.published_wheels import DONOR_PYTHON
from lull._shipping.site_index import ListedPackage, SiteIndex
from lull._shipping.specifiers import (
    Requirement,
    canonical_name,
    is_same_minor,
    major_of,
    satisfies,
)

# These packages read the system's time zones, which donors lack.
_ZONE_READERS = ("pandas", "python_dateutil", "pytz")

# Earlier releases of these packages of the site fail on Python 3.14, and do not declare that.
_OLDEST_ON_DONORS = {
    "cloudpickle": "3.1.1",
    "future": "1.0",
    "httpcore": "1.0.8",
    "httpx": "0.27",
    "joblib": "1.4",
    "pydantic": "2.12",
    "setuptools": "67.7",
    "six": "1.16",
    "sympy": "1.13",
    "typing_extensions": "4.14",
    "uncertainties": "3.2",
}
# Larger major versions count years or releases, and say nothing about compatibility.
_MAJOR_VERSION_MAX = 19
# The site's packages suit each other, but pass the values of these on to the user's code.
_ARRAY_PACKAGES = ("numpy", "pandas")

_announced: set[tuple[str, str]] = set()


class _Selection:
    """Decides whether donors get each package from the local environment or from the site.

    It covers the packages that provide `modules`, and their direct and indirect requirements.
    `overruled` maps the packages that must come from the site to the reason.
    """

    def __init__(
        self, modules: list[str], requested: set[str], site: SiteIndex, overruled: dict[str, str]
    ) -> None:
        self._requested, self._site, self._overruled = requested, site, overruled
        self.own: dict[str, LocalPackage] = {}
        self.from_site: dict[str, str] = {}
        """The version of each package that comes from the site."""
        self.unsent: dict[str, str] = {}
        """Maps each compiled dependency that donors cannot get to a package that requires it."""
        self.has_zones = False
        self._requirements: dict[str, list[Requirement]] = {}
        self._seen: set[tuple[str, frozenset[str]]] = set()
        for module in modules:
            names = [one.name for one in packages_providing(module)] or site.providing(module)
            for name in [module] if module == "tzdata" else names:
                self._add(Requirement(name))

    def _add(self, wanted: Requirement, needed_by: str | None = None) -> None:
        name, local = wanted.name, package_named(wanted.name)
        if (name, wanted.extras) in self._seen:
            return
        release = self._site.release(name)
        required: list[Requirement] = []
        implied = [canonical_name(one) for one in release["depends"]] if release else []
        if name in self._requested:
            # The wheel that the user passed may be of another version, with other requirements.
            implied += [one.name for one in local.requirements()] if local else []
        elif name == "tzdata" and has_time_zones():
            self.has_zones = True
            return
        elif (found := self._choose_source(wanted, local, release)) is not None:
            required = found
        else:
            # The site itself reports an import that it cannot supply.
            if local is not None and needed_by in self.own:
                self.unsent.setdefault(name, needed_by)
            return
        self._seen.add((name, wanted.extras))
        self._requirements.setdefault(name, []).extend(required)
        for requirement in required:
            if name in self.from_site or package_named(requirement.name):
                self._add(requirement, name)
        # Otherwise the site would add its own versions of the implied packages.
        for other in implied:
            if (package := package_named(other)) and (
                package.is_portable or self._is_on_site(other)
            ):
                self._add(Requirement(other))
        if name in _ZONE_READERS:
            self._add(Requirement("tzdata"))

    def _choose_source(
        self, wanted: Requirement, local: LocalPackage | None, release: ListedPackage | None
    ) -> list[Requirement] | None:
        """Chooses the local or the site's version of a package, and returns its requirements.

        Returns None if donors can get neither version.
        """
        prefers_local = local is not None and self._prefers(local)
        if release is not None and not prefers_local and self._is_on_site(wanted.name):
            self.from_site[wanted.name] = release["version"]
            return self._site.requirements(wanted.name)
        if local is not None and (prefers_local or local.wheel()):
            self.own[wanted.name] = local
            return local.requirements(wanted.extras)
        return None

    def _prefers(self, local: LocalPackage) -> bool:
        if local.name in self._overruled or not local.is_portable:
            return False
        if (release := self._site.release(local.name)) is None or not release["compiled"]:
            return True
        # A compiled build of the same version is only faster. If the site's version is unknown,
        # there is no choice.
        return not (release["version"] in (local.version, "") and self._is_on_site(local.name))

    def _is_on_site(self, name: str) -> bool:
        return self._site.requirements(name) is not None

    def conflict(self, uses: Set[str]) -> tuple[str, str] | None:
        """Finds a package whose local copy would fail on donors, but which the Lull site has too.

        Returns its name and a reason such as "whose CLoader is compiled", or None. `uses` has the
        names in the job's code that need compiled modules, such as PyYAML's "CLoader".
        """
        conflicts = self._conflicts(uses)
        return next((one for one in conflicts if self._is_on_site(one[0])), None)

    def _conflicts(self, uses: Set[str]) -> Iterator[tuple[str, str]]:
        for name, package in self.own.items():
            if used := uses & (package.compiled_names or set()):
                yield name, f"whose {min(used)} is compiled"
            if package.is_pure and self._is_compiled(name):
                # The site's build has the compiled code that this one finds elsewhere.
                unsent = self._unsent_below(name)
                if unsent and (built_in := unsent - self._required_by_site(name)):
                    yield name, f"which needs the compiled {_display_name(min(built_in))}"
                if package.uses_outside_library:
                    yield name, "whose compiled library is installed separately"
            if not package.has_files:
                yield name, "whose files are elsewhere"
            if not satisfies(DONOR_PYTHON, package.requires_python):
                yield name, f"which needs Python{package.requires_python}"
            if not satisfies(package.version, f">={_OLDEST_ON_DONORS.get(name, 0)}"):
                yield name, f"which fails on Python {DONOR_PYTHON}"
            for other, specifiers in self._specifiers_of(name).items():
                if self.from_site.get(other) and not _fits(self.from_site[other], specifiers):
                    yield name, f"which needs {_display_name(other)}{specifiers[0]}"
        for name in self.from_site:
            for other, specifiers in self._specifiers_of(name).items():
                if other in self.own and not _fits(self.own[other].version, specifiers):
                    yield other, f"but {_display_name(name)} needs {specifiers[0]}"
                elif other in self.own and self._is_later_major(other) and self._is_compiled(name):
                    yield other, f"which is too new for the site's {_display_name(name)}"

    def _unsent_below(self, name: str) -> set[str]:
        """Returns the direct and indirect requirements of a package that donors cannot get.

        The search follows the requirements only of packages that are sent from the local
        environment.
        """
        found = [name]
        for one in found:
            if one in self.own:
                found += self._specifiers_of(one).keys() - set(found)
        return self.unsent.keys() & found

    def _required_by_site(self, name: str) -> set[str]:
        return {one.name for one in self._site.requirements(name) or ()}

    def _is_later_major(self, name: str) -> bool:
        """Whether the locally installed package has a later major version than the site's.

        The site's packages cannot declare conflicts with releases newer than themselves. For
        example, pandas 3.0 gives wrong results with dateutil 4.
        """
        release = self._site.release(name)
        if release is None or not release["version"]:
            return False
        return major_of(release["version"]) < major_of(self.own[name].version) <= _MAJOR_VERSION_MAX

    def other_majors(self, module: str) -> dict[str, str]:
        """Finds the packages behind `module` of which donors would run another major version.

        Returns the site's version of each. Requirements count if they are compiled.
        """
        found = [package.name for package in packages_providing(module)]
        direct, versions = set(found), {}
        for name in found:
            required = self._specifiers_of(name).keys() if name in self._requirements else set()
            found += (required if name in self.own else required & {*_ARRAY_PACKAGES}) - {*found}
            local, theirs = package_named(name), self.from_site.get(name)
            if local and theirs and (name in direct or self._is_compiled(name)):
                majors = major_of(local.version), major_of(theirs)
                if min(majors) < max(majors) <= _MAJOR_VERSION_MAX:
                    versions[name] = theirs
        return versions

    def _is_compiled(self, name: str) -> bool:
        return (release := self._site.release(name)) is not None and release["compiled"]

    def time_zone_wheel(self, uses_zoneinfo: bool) -> tuple[str, bytes]:
        has_newer_pandas = self._follows_zoneinfo("pandas") == (False, True)
        pytz = package_named("pytz") if has_newer_pandas and not uses_zoneinfo else None
        return time_zone_wheel(
            (pytz.locate("pytz/zoneinfo"), *zoneinfo.TZPATH) if pytz else zoneinfo.TZPATH,
            reads_system=any(name in self._requirements for name in _ZONE_READERS),
            has_older_dateutil=self._follows_zoneinfo("python_dateutil") == (True, False),
        )

    def _follows_zoneinfo(self, name: str) -> tuple[bool, ...]:
        """Returns whether pandas or dateutil uses `zoneinfo`, as a pair: here, and on donors.

        Both do from version 3. The result is empty unless donors get the site's version in place of
        a local one.
        """
        local, theirs = package_named(name), self.from_site.get(name)
        versions = [local.version, theirs] if local and theirs else []
        return tuple(major_of(version) >= 3 for version in versions)

    def _specifiers_of(self, name: str) -> dict[str, list[str]]:
        found: dict[str, list[str]] = {}
        for requirement in self._requirements[name]:
            found.setdefault(requirement.name, []).append(requirement.specifier)
        return found


def _fits(version: str, specifiers: list[str]) -> bool:
    """Whether a version satisfies any of the specifiers, such as ">=1.2".

    One match is enough, because a requirement is listed several times only for different platforms.
    """
    return any(satisfies(version, specifier) for specifier in specifiers)


def compiled_uses(modules: tuple[str, ...], code: str) -> frozenset[str]:
    """Returns the names in `code` that need compiled modules, as PyYAML's CLoader does."""
    return frozenset(name for name in _compiled_names(modules) if name in code)


@functools.cache
def _compiled_names(modules: tuple[str, ...]) -> list[str]:
    libraries = (module for module in modules if not is_standard_module(module))
    packages = (package for module in libraries for package in packages_providing(module))
    return [name for package in packages for name in package.compiled_names or ()]


def _select(
    modules: Iterable[str], requested: Iterable[str], site: SiteIndex, uses: Set[str]
) -> tuple[_Selection, dict[str, str]]:
    # Donors have their own part of Lull.
    libraries = sorted(one for one in set(modules) - {"lull"} if not is_standard_module(one))
    names, overruled = _packages_in(requested), dict[str, str]()
    while conflict := (chosen := _Selection(libraries, names, site, overruled)).conflict(uses):
        overruled.update([conflict])
    return chosen, overruled


def version_refusals(
    modules: Collection[str],
    requested: Iterable[str],
    site: SiteIndex,
    uses: Set[str],
    accepted: Iterable[str],
) -> dict[str, str]:
    """Returns an error message for each of `modules` that would behave otherwise on donors.

    `accepted` has the requirements in `packages=`, such as "pandas==3.*".
    """
    chosen, _ = _select(modules, requested, site, uses)
    specifiers = {one.name: one.specifier for one in map(Requirement.parse, accepted)}
    refused = {
        module: {
            name: version
            for name, version in chosen.other_majors(module).items()
            if name not in specifiers or not satisfies(version, specifiers[name])
        }
        for module in modules
        if not is_standard_module(module)
    }
    # The remedy covers all packages, so that the user need not find them one by one.
    versions = dict(sorted(pair for found in refused.values() for pair in found.items()))
    pins = [f"{_display_name(name)}=={major_of(one)}.*" for name, one in versions.items()]
    yours = {name: package.version for name in versions if (package := package_named(name))}
    causes = (f"{_display_name(name)} {versions[name]} (you have {yours[name]})" for name in yours)
    message = (
        f"Donors run {' and '.join(causes)}, and another major version can give other results. "
        f"Install the site's version, compute with local=True, or accept it with packages={pins} "
        f"or {' '.join(f'--package {pin!r}' for pin in pins)}."
    )
    return {module: message for module, found in refused.items() if found}


def local_wheels(
    modules: Collection[str],
    requested: Iterable[str],
    site: SiteIndex,
    uses: Set[str] = frozenset(),
) -> dict[str, bytes]:
    """Builds wheels from packages installed here, so that donors can import `modules`.

    It returns each wheel's content by its file name. `requested` names the wheels that the user
    passed in `packages=`, and `uses` is the result of `compiled_uses`.
    """
    chosen, overruled = _select(modules, requested, site, uses)
    for name, needed_by in chosen.unsent.items():
        warn(
            f"{needed_by} needs {name}, which is compiled for this machine, and the "
            "site does not have it. If calls use it, pass a wheel for Pyodide."
        )
    wheels = [package.wheel(frozenset(chosen.unsent)) for package in chosen.own.values()]
    if chosen.has_zones:
        wheels.append(chosen.time_zone_wheel(uses_zoneinfo="tzdata" in modules))
    _announce_choice(chosen, overruled)
    return dict(filter(None, wheels))


def is_unavailable(module: str, wheels: Iterable[str], site: SiteIndex) -> bool:
    """Whether `module` comes from a locally installed package that donors cannot get.

    Donors can get a package if the site has it, or if it is among `wheels`.
    """
    names, sent = [package.name for package in packages_providing(module)], _packages_in(wheels)
    return bool(names) and not any(
        name in sent or site.requirements(name) is not None
        for name in (*names, *site.providing(module))
    )


def _packages_in(wheels: Iterable[str]) -> set[str]:
    return {canonical_name(os.path.basename(name).partition("-")[0]) for name in wheels}


def _announce_choice(chosen: _Selection, overruled: dict[str, str]) -> None:
    sent, downloaded, replaced = ["time zones"] if chosen.has_zones else [], [], []
    for name, package in chosen.own.items():
        label = f"{_display_name(name)} {package.version}"
        if package.is_portable:
            sent.append(label if package.is_pure else f"{label} (without compiled modules)")
        else:
            downloaded.append(label)
    for name, version in chosen.from_site.items():
        local = package_named(name)
        if local and version and (name in overruled or not is_same_minor(local.version, version)):
            yours = ", ".join(filter(None, [local.version, overruled.get(name)]))
            replaced.append(f"{_display_name(name)} {version} (you have {yours})")
    _announce("sending {} from your Python environment", sent)
    _announce("sending {} for Pyodide, downloaded with pip", downloaded)
    _announce("donors run the site's {}", replaced)


def _announce(template: str, entries: list[str]) -> None:
    if new := sorted(entry for entry in entries if (template, entry) not in _announced):
        _announced.update((template, entry) for entry in new)
        notify(template.format(", ".join(new)))


def _display_name(name: str) -> str:
    return name.replace("_", "-")
