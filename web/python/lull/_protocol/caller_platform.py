"""Describes the path style and default text encoding of the user's machine to donors."""

from __future__ import annotations

import codecs
import json
import locale
import os
from typing import NamedTuple

PLATFORM_FILE = ".lull/platform.json"
"""The path of the shared file that holds the user's `CallerPlatform` as JSON.

A job omits the file if the values are the defaults, which donors already have.
"""


class CallerPlatform(NamedTuple):
    encoding: str = "utf-8"
    """The encoding that `open` uses by default on the user's machine."""
    drive: str | None = None
    """The drive of the user's working folder on Windows, or None on other systems."""


def current_platform() -> CallerPlatform:
    encoding = codecs.lookup(locale.getpreferredencoding(False)).name
    return CallerPlatform(encoding, os.path.splitdrive(os.getcwd())[0] if os.name == "nt" else None)


def platform_files(mirrors: bool) -> dict[str, bytes]:
    platform = current_platform()
    if platform.drive and not platform.drive.endswith(":") and not mirrors:
        # Donors need not learn the name of a file server.
        platform = platform._replace(drive="C:")
    return {} if platform == CallerPlatform() else {PLATFORM_FILE: json.dumps(platform).encode()}
