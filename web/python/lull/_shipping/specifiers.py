"""Parses requirements and compares versions, as PEP 508 and PEP 440 define them.

It replaces the `packaging` library, because Lull's client has no dependencies.
"""

from __future__ import annotations

import re
from typing import NamedTuple

_REQUIREMENT = re.compile(r"\s*([\w.-]*)\s*(?:\[(.*?)\])?([^;@]*)[^;]*;?(.*)")
_CLAUSE = re.compile(r"(===?|[!~<>]=|[<>])\s*([^\s,)]+)")
_VERSION = re.compile(r"v?(?:\d+!)?(\d+(?:\.\d+)*)[._-]?(?:(post|rev)|([a-z]))?")
_RELEASE_PARTS = 8


class Requirement(NamedTuple):
    name: str
    specifier: str = ""
    extras: frozenset[str] = frozenset()
    """The extras of the required package that are asked for, as in `dask[array]`."""
    only_for: frozenset[str] = frozenset()
    """The extras that activate this requirement, as in the marker `extra == "test"`.

    If the set is empty, the requirement always applies.
    """

    @staticmethod
    def parse(text: str) -> Requirement:
        name, extras, specifier, marker = _REQUIREMENT.findall(text)[0]
        only_for = re.findall(r"\bextra\s*==\s*['\"]([\w.-]+)", marker)
        return Requirement(
            canonical_name(name),
            specifier.strip(" ()"),
            frozenset(canonical_name(one) for one in re.findall(r"[\w.-]+", extras)),
            frozenset(canonical_name(one) for one in only_for),
        )


def canonical_name(name: str) -> str:
    """Returns a package's name as it is spelled in a wheel's file name."""
    return re.sub(r"[-_.]+", "_", name).lower()


def satisfies(version: str, specifier: str) -> bool:
    """Whether a version meets all clauses of a specifier, such as ">=1.2,<2".

    All pre-releases of one release, such as 1.2a1 and 1.2rc1, compare as equal. So do its
    post-releases.
    """
    return all(_clause_holds(version, *clause) for clause in _CLAUSE.findall(specifier))


def is_same_minor(version: str, other: str) -> bool:
    return _version_key(version)[:2] == _version_key(other)[:2]


def major_of(version: str) -> int:
    return _version_key(version)[0]


def _clause_holds(version: str, operator: str, bound: str) -> bool:
    left, right = _version_key(version), _version_key(bound)
    # This counts the bound's parts before the last one, which may be a wildcard.
    fixed = len(re.findall(r"\.[\d*]", bound))
    has_prefix = left[:fixed] == right[:fixed]
    if operator == "~=":
        return has_prefix and left >= right
    if operator in ("==", "===", "!="):
        return (has_prefix if bound.endswith("*") else left == right) != (operator == "!=")
    return ("<" if left < right else ">" if left > right else "=") in operator


def _version_key(version: str) -> tuple[int, ...]:
    release, post, pre = found.groups() if (found := _VERSION.match(version)) else ("0", "", "")
    parts = ([int(part) for part in release.split(".")] + [0] * _RELEASE_PARTS)[:_RELEASE_PARTS]
    return (*parts, 1 if post else -1 if pre else 0)
