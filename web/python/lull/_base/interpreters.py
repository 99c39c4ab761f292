"""Starts another Python, which runs a function of this package."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Sequence
from typing import Any, Callable


def start_python(
    function: Callable[..., object], args: Sequence[object], path: list[str], **options: Any
) -> subprocess.Popen[bytes]:
    """Starts a Python process that calls `function(*args)`, with `path` as its `sys.path`.

    The process's standard input and output are pipes. `options` are passed to `Popen`.
    """
    if hasattr(sys, "frozen"):
        raise OSError("sys.executable would start the application again.")
    call = f"import {function.__module__} as m; m.{function.__name__}(*{args!a})"
    flags = ["-B", *["-O"] * sys.flags.optimize]
    code = f"import sys; sys.path[:] = {[str(folder) for folder in path]!a}; {call}"
    return subprocess.Popen(
        [sys.executable, *flags, f"-Xutf8={sys.flags.utf8_mode}", "-c", code],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        # This selects posix_spawn. Even a fork before exec hangs if a thread is in OpenBLAS.
        close_fds=sys.platform == "win32",
        **options,
    )
