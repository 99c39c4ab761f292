"""Updates what the module `time` has learnt about its zone when the interpreter was built."""

from __future__ import annotations

import time

_YEAR_SECONDS = 31_557_600


def read_time_zone(now: float) -> None:
    """Sets the module's constants from January and July of this year, as CPython does."""
    new_year = now // _YEAR_SECONDS * _YEAR_SECONDS
    seasons = time.localtime(new_year), time.localtime(new_year + _YEAR_SECONDS // 2)
    winter, summer = sorted(seasons, key=lambda season: season.tm_gmtoff)
    vars(time).update(
        timezone=-winter.tm_gmtoff,
        altzone=-summer.tm_gmtoff,
        daylight=int(winter.tm_gmtoff != summer.tm_gmtoff),
        tzname=(winter.tm_zone, summer.tm_zone),
    )
