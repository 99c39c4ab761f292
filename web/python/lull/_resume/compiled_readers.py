"""Tells whether a call can reach a compiled library that its worker has loaded.

A worker also has the libraries that only the rest of the script uses, which must not count.
"""

from __future__ import annotations

import functools

from lull._base.audited_modules import AUDITED_LIBRARY
from lull._shipping.local_packages import package_named, packages_providing


@functools.cache
def can_reach(libraries: tuple[str, ...], compiled: str) -> bool:
    """Whether code that names `libraries` may run `compiled`. All are top-level modules."""
    # pandas opens files for all its engines except this one.
    if compiled in (*libraries, "_dbm", "_gdbm") or (
        compiled == "tables" and "pandas" in libraries
    ):
        return True
    others = (name for name in libraries if not AUDITED_LIBRARY.match(name))
    named = [package for name in others for package in packages_providing(name)]
    # An optional requirement may be a backend, as netCDF4 is for xarray. pandas always loads
    # pyarrow, so its presence says nothing.
    found = [one for package in named for one in package.optional_names() - {"pyarrow"}]
    required = [package.name for package in named]
    for package in filter(None, map(package_named, required)):
        required += {one.name for one in package.requirements()} - {*required}
    return any(package.name in (*found, *required) for package in packages_providing(compiled))
