"""Builds the files of a tzdata package that gives donors this machine's time zone rules."""

from __future__ import annotations

import datetime
import functools
import io
import pathlib
import struct
import zoneinfo
from collections.abc import Iterable, Mapping

from lull._base.local_time import transitions

# dateutil 2 and Debian's pytz read these folders, whatever `zoneinfo` reads.
SYSTEM_FOLDERS = (
    "/usr/share/zoneinfo",
    "/usr/lib/zoneinfo",
    "/usr/share/lib/zoneinfo",
    "/etc/zoneinfo",
)
_ZONE_TABLES = ("iso3166.tab", "tzdata.zi", "zone.tab", "zone1970.tab")
_RULES = "tzdata/zoneinfo/"
_HEADER = struct.Struct(">4s16x6l")
_TIME_MIN, _TIME_MAX = -(2**31), 2**31 - 1
# This step is shorter than any period of summer or winter time.
_SEARCH_STEP_SECONDS = 2**22


def zoneinfo_files(folders: Iterable[str]) -> dict[str, bytes]:
    """Returns the files that `zoneinfo` reads, with each zone from the first folder that has it."""
    found = _read_zones(folders)
    files = {_RULES + key: data for key, data in found.items()}
    files.update({f"{name.rpartition('/')[0]}/__init__.py": b"" for name in files})
    keys = "\n".join(sorted(zoneinfo.available_timezones()))
    return files and {**files, "tzdata/zones": keys.encode()}


def system_files(folders: Iterable[str]) -> dict[str, bytes]:
    """Returns the time zone files in `folders`, for donors to install in /usr/share/zoneinfo.

    link-system-zones.ts puts them there.
    """
    return {f"tzdata/system/{key}": data for key, data in _read_zones(folders).items()}


def as_system_files(package: Mapping[str, bytes]) -> dict[str, bytes]:
    """Converts a tzdata package's zones into files for /usr/share/zoneinfo on donors.

    The files are in version 1 of the TZif format, which is the only one that dateutil 2 reads.
    """
    # Many zones have several names.
    convert = functools.cache(_as_tzif_version_1)
    return {
        f"tzdata/system/{name.removeprefix(_RULES)}": convert(data)
        for name, data in package.items()
        if name.startswith(_RULES) and data.startswith(b"TZif")
    }


def _read_zones(folders: Iterable[str]) -> dict[str, bytes]:
    keys = (*zoneinfo.available_timezones(), *_ZONE_TABLES)
    paths = ((key, pathlib.Path(folder, key)) for folder in [*folders][::-1] for key in keys)
    return {key: path.read_bytes() for key, path in paths if path.is_file()}


def _as_tzif_version_1(data: bytes) -> bytes:
    """Converts a time zone file to version 1 of the TZif format (RFC 8536).

    dateutil 2 reads only a file's version 1 data. Files in the newer "slim" layout leave that data
    empty, so dateutil would treat the zone as UTC.
    """
    if data[4] == 0:
        return data
    zone = zoneinfo.ZoneInfo.from_file(io.BytesIO(data))
    times = _listed_transitions(data)
    # The footer has a comma if its rule goes on changing the clocks.
    if b"," in data.splitlines()[-1]:
        samples = range(times[-1] if times else _TIME_MIN, _TIME_MAX, _SEARCH_STEP_SECONDS)
        times += transitions(functools.partial(_state_at, zone), samples)
    states = [_state_at(zone, time) for time in (_TIME_MIN, *times)]
    types = list(dict.fromkeys(states))
    names = b"".join(dict.fromkeys(name for *_, name in types))
    return b"".join(
        [
            _HEADER.pack(b"TZif", 0, 0, 0, len(times), len(types), len(names)),
            struct.pack(f">{len(times)}l", *times),
            bytes(types.index(state) for state in states[1:]),
            *(struct.pack(">l?B", *state, names.index(name)) for *state, name in types),
            names,
        ]
    )


def _listed_transitions(data: bytes) -> list[int]:
    _, utc, standard, leaps, times, types, letters = _HEADER.unpack_from(data)
    second = _HEADER.size + utc + standard + 8 * leaps + 5 * times + 6 * types + letters
    count = _HEADER.unpack_from(data, second)[4]
    listed = struct.unpack_from(f">{count}q", data, second + _HEADER.size)
    return [time for time in listed if _TIME_MIN < time <= _TIME_MAX]


def _state_at(zone: zoneinfo.ZoneInfo, time: int) -> tuple[int, bool, bytes]:
    """Returns a zone's offset at a time, whether that is summer time, and its abbreviation."""
    # Windows has no `fromtimestamp` before 1970.
    local = zone.fromutc(datetime.datetime(1970, 1, 1, tzinfo=zone) + datetime.timedelta(0, time))
    offset = local.utcoffset() or datetime.timedelta()
    return int(offset.total_seconds()), bool(local.dst()), f"{local.tzname()}\0".encode()
