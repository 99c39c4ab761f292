"""What code learns about its process, and would silently get wrong on a donor."""

from __future__ import annotations

import os
import sys
import time
import zlib
from types import ModuleType
from typing import Any

from lull_worker.notices import is_called_by_user, log_difference
from lull_worker.placeholders import refuse_use, withheld_variables

# As on Linux. Code multiplies it into 32-bit seeds.
_PROCESS_ID_MAX = 2**22
_MAXSIZE_NOTICE = "Lull: sys.maxsize is only 2**31 - 1 on donors. For a bound, use math.inf."
_PROCESS_ID_NOTICE = (
    "Lull: in a seeded or checked job, os.getpid() is the same on all donors. "
    "For seeds and names, use uuid.uuid4()."
)

_process_id = os.getpid()
_early_lookups: list[bytes] = []
"""The environment variables that preloaded modules have missed."""


def watch_process(is_repeatable: bool) -> None:
    if sys.platform == "emscripten":
        # It keeps its value, because code passes it to C functions such as csv.field_size_limit.
        _log_reads(sys, "maxsize", _MAXSIZE_NOTICE, includes_libraries=False)
        vars(os.environ)["_data"] = vars(os.environb)["_data"] = _WatchedVariables(os.environb)
        _replace_getpid(is_repeatable)


def repeat_early_lookups() -> None:
    """Once the job has declared which variables its caller has."""
    for name in _early_lookups:
        os.environb.get(name)


def _log_reads(module: ModuleType, watched: str, notice: str, includes_libraries: bool) -> None:
    variables = vars(module)
    public = [name for name in variables if not name.startswith("_")]
    hidden = {watched: variables.pop(watched), "__all__": public}

    def missing_attribute(name: str) -> Any:
        if name not in hidden:
            raise AttributeError(f"module {module.__name__!r} has no attribute {name!r}")
        if name == watched and (includes_libraries or is_called_by_user()):
            log_difference(notice)
            variables[name] = hidden[name]
        return hidden[name]

    variables["__getattr__"] = missing_attribute


class _WatchedVariables(dict[bytes, bytes]):
    def __missing__(self, name: bytes) -> bytes:
        if "job" not in sys.modules:
            _early_lookups.append(name)
        if name in withheld_variables:
            refuse_use(withheld_variables[name])
        # Declared by lull/_shipping/requirements.py.
        if zlib.crc32(name) in getattr(sys.modules.get("job"), "_variable_checksums", ()):
            log_difference(
                f"Lull: the code looked for the environment variable {os.fsdecode(name)}, which "
                "donors do not have. Set it in the function or a pool's initializer."
            )
        raise KeyError(name)


def assign_process_id() -> None:
    """Emscripten has one id for all, so seeds and file names made from it would collide."""
    global _process_id
    # While a job loads, os.urandom is the same in every interpreter.
    _process_id = 2 + hash(f"{time.time_ns()} {time.monotonic_ns()}") % (_PROCESS_ID_MAX - 2)


def _replace_getpid(is_repeatable: bool) -> None:
    if not is_repeatable:
        assign_process_id()

    def getpid() -> int:
        if is_repeatable and is_called_by_user():
            log_difference(_PROCESS_ID_NOTICE)
        return _process_id

    vars(os)["getpid"] = vars(sys.modules["posix"])["getpid"] = staticmethod(getpid)
