"""This machine's time zone database, which `zoneinfo` and dateutil prefer to any package's."""

from __future__ import annotations

import functools
import pathlib
import zoneinfo

# Debian's pytz reads them.
_ZONE_TABLES = ("iso3166.tab", "tzdata.zi", "zone.tab", "zone1970.tab")


@functools.cache
def system_zone_files(folders: tuple[str, ...]) -> dict[str, bytes]:
    """In the layout of the tzdata package. `folders` is `zoneinfo.TZPATH`."""
    files: dict[str, bytes] = {}
    keys = sorted(zoneinfo.available_timezones())
    for folder in reversed(folders):
        for key in (*keys, *_ZONE_TABLES):
            if (path := pathlib.Path(folder, key)).is_file():
                name = pathlib.PurePosixPath("tzdata/zoneinfo", key)
                files.update({str(name): path.read_bytes(), f"{name.parent}/__init__.py": b""})
    # For the second, see link-system-zones.ts.
    return files and {**files, "tzdata/zones": "\n".join(keys).encode(), "tzdata/system": b""}
