"""The options of pools, executors, joblib and Dask."""

from __future__ import annotations

import inspect
import pathlib
from typing import Any

from lull._base.errors import LullError
from lull._base.unknown_names import unknown_name_message
from lull._files.shared_files import expand_folders, files_by_name

CALL_OPTIONS = (
    *("compare", "cross_check", "expiresAt", "limits", "mirror", "name", "outputs", "packages"),
    *("priority", "progress", "purpose", "redundancy", "resume", "shared", "strict", "unpickle"),
)
# Local workers have no time limit. This is the most that a job allows.
_CALL_MS_DEFAULT = 24 * 3_600_000


def checked_options(options: dict[str, Any], front_end: type | None) -> dict[str, Any]:
    """With the contents of packages, which decide whether an earlier job can be reused."""
    for name in options.keys() - CALL_OPTIONS:
        parameters = inspect.signature(front_end).parameters.values() if front_end else ()
        own = [each.name for each in parameters if each.kind != each.VAR_KEYWORD]
        raise LullError(unknown_name_message(name, [*own, *CALL_OPTIONS]))
    if not isinstance(options.get("redundancy", 1), int):
        # The other checks hold results back until the job ends.
        raise LullError("Here, redundancy= must be a number. lull.map has the other kinds.")
    checked = {**options, "limits": {"itemMs": _CALL_MS_DEFAULT, **(options.get("limits") or {})}}
    if "packages" in options:
        checked["packages"] = {
            name: file if isinstance(file, bytes) else pathlib.Path(file).read_bytes()
            for name, file in expand_folders(files_by_name(options["packages"])).items()
        }
    return checked
