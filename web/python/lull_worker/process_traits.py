"""What code learns about its process, and would silently get wrong on a donor."""

from __future__ import annotations

import os
import sys
import time
from typing import Any

from lull_worker.notices import is_called_by_user, log_once

# As on Linux. Code multiplies it into 32-bit seeds.
_PROCESS_ID_MAX = 2**22
_MAXSIZE_NOTICE = "Lull: sys.maxsize is only 2**31 - 1 on donors. For a bound, use math.inf."
_PROCESS_ID_NOTICE = (
    "Lull: in a seeded or checked job, os.getpid() is the same on all donors. "
    "For seeds and names, use uuid.uuid4()."
)


def watch_maxsize() -> None:
    """It keeps its value, because code passes it to C functions such as csv.field_size_limit."""
    if sys.platform != "emscripten":
        return
    public = [name for name in vars(sys) if not name.startswith("_")]
    hidden = {"maxsize": vars(sys).pop("maxsize"), "__all__": public}

    def missing_attribute(name: str) -> Any:
        if name not in hidden:
            raise AttributeError(f"module 'sys' has no attribute {name!r}")
        if name == "maxsize" and is_called_by_user():
            log_once(_MAXSIZE_NOTICE)
            vars(sys)[name] = hidden[name]
        return hidden[name]

    vars(sys)["__getattr__"] = missing_attribute


def assign_process_id(is_repeatable: bool) -> None:
    """Emscripten has one id for all, so seeds and file names made from it would collide."""
    if sys.platform != "emscripten":
        return
    process_id = os.getpid()
    if not is_repeatable:
        # While a job loads, os.urandom is the same in every interpreter.
        process_id = 2 + hash(f"{time.time_ns()} {time.monotonic_ns()}") % (_PROCESS_ID_MAX - 2)

    def getpid() -> int:
        if is_repeatable and is_called_by_user():
            log_once(_PROCESS_ID_NOTICE)
        return process_id

    vars(os)["getpid"] = vars(sys.modules["posix"])["getpid"] = staticmethod(getpid)
