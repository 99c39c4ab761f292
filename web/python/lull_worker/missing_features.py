"""Names what the sandbox lacks, where Python would fail obscurely or not at all."""

from __future__ import annotations

import errno
import os
import signal
import sys
from typing import Any

_NO_PROGRAMS = "os.system() cannot start programs on donors. Use lull.run for a compiled program."
_TIMERS = ("alarm", "getitimer", "pause", "setitimer")


def name_missing_features() -> None:
    _replace_system(_system_with_notice)
    vars(signal)["__getattr__"] = _missing_signal_attribute


def refuse_programs() -> None:
    _replace_system(_refused_system)


def _replace_system(function: Any) -> None:
    if sys.platform == "emscripten":
        vars(os)["system"] = vars(sys.modules["posix"])["system"] = function


def _system_with_notice(command: Any) -> int:
    print(f"Lull: {_NO_PROGRAMS}", file=sys.stderr)
    return -1


def _refused_system(command: Any) -> int:
    raise OSError(errno.ENOTSUP, _NO_PROGRAMS)


def _missing_signal_attribute(name: str) -> Any:
    """Still an AttributeError, because portable code tests for these with hasattr."""
    if name in _TIMERS:
        raise AttributeError(f"Donors have no signal.{name}. For a time limit, pass limits=.")
    raise AttributeError(f"module 'signal' has no attribute {name!r}")
