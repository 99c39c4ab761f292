"""Makes paths and text files behave as on the machine that submitted the job."""

from __future__ import annotations

import codecs
import contextlib
import json
import os
import pathlib
from typing import Callable

from lull._base.errors import warn
from lull._protocol.caller_platform import PLATFORM_FILE, CallerPlatform
from lull_worker.text_files import use_text_defaults
from lull_worker.windows_paths import PathMapping, use_windows_paths


def emulate_caller(map_windows_paths: Callable[[str], PathMapping]) -> Callable[[str], str]:
    """Returns a function that spells an absolute path of the sandbox in the caller's style."""
    if (description := take_job_file(PLATFORM_FILE)) is None:
        return str
    encoding, drive = CallerPlatform(*json.loads(description))
    try:
        codecs.lookup(encoding)
    except LookupError:
        warn(f"Donors lack your default encoding, {encoding}. Pass encoding= to open().")
        encoding = "ascii"
    use_text_defaults(encoding, "\n" if drive is None else "\r\n")
    if drive is None:
        return str
    mapping = map_windows_paths(drive)
    use_windows_paths(mapping)
    return mapping.toWindows


def take_job_file(name: str) -> bytes | None:
    """Removes it, so that the job's code does not find it among its files."""
    if not os.path.exists(name):
        return None
    content = pathlib.Path(name).read_bytes()
    os.unlink(name)
    with contextlib.suppress(OSError):
        os.rmdir(os.path.dirname(name))
    return content
