"""The path style and the defaults for text files that a job takes to its donors."""

from __future__ import annotations

import codecs
import json
import locale
import os
from typing import NamedTuple

PLATFORM_FILE = ".lull/platform.json"
"""A job shares this unless its caller has the donors' own `CallerPlatform`."""
PLATFORM_REVISION = 9


class CallerPlatform(NamedTuple):
    encoding: str = "utf-8"
    """The default of `open`."""
    drive: str | None = None
    """That of the working folder, on Windows."""


def current_platform() -> CallerPlatform:
    encoding = codecs.lookup(locale.getpreferredencoding(False)).name
    return CallerPlatform(encoding, os.path.splitdrive(os.getcwd())[0] if os.name == "nt" else None)


def platform_files(mirrors: bool) -> dict[str, bytes]:
    platform = current_platform()
    if platform.drive and not platform.drive.endswith(":") and not mirrors:
        # Donors need not learn the name of a file server.
        platform = platform._replace(drive="C:")
    return {} if platform == CallerPlatform() else {PLATFORM_FILE: json.dumps(platform).encode()}
