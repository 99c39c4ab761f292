"""Starts the process that recomputes a sample."""

from __future__ import annotations

import contextlib
import gc
import os
import signal
import subprocess
import sys
import threading
import warnings
from typing import IO

from lull._checking.recomputation import serve_check


class CheckProcess:
    """A fork has the script's changes to libraries, which donors lack. A fresh Python has none."""

    requests: IO[bytes]
    reports: IO[bytes]

    def __init__(self) -> None:
        self._spawned: subprocess.Popen[bytes] | None = None
        self._pid: int | None = None
        self._reaping = threading.Lock()
        if _can_fork():
            self._fork()
        else:
            self._spawn()

    def kill(self) -> None:
        with self._reaping, contextlib.suppress(OSError):
            if self._spawned is not None:
                self._spawned.kill()
                self._spawned.wait()
            elif self._pid is not None and sys.platform != "win32":
                pid, self._pid = self._pid, None
                # This raises if the script has reaped it, and another process may have its id.
                if os.waitpid(pid, os.WNOHANG)[0] == 0:
                    os.kill(pid, signal.SIGKILL)
                    os.waitpid(pid, 0)

    def _fork(self) -> None:
        assert sys.platform != "win32"
        (request_reader, request_writer), (report_reader, report_writer) = os.pipe(), os.pipe()
        self.requests, self.reports = open(request_writer, "wb"), open(report_reader, "rb")  # noqa: SIM115
        try:
            with warnings.catch_warnings():
                # Python warns of deadlocks, which the time budget ends.
                warnings.simplefilter("ignore")
                self._pid = os.fork()
            if self._pid == 0:
                # A collection would copy the script's memory, and run its finalizers.
                gc.freeze()
                serve_check(request_reader, report_writer)
        finally:
            if self._pid == 0:
                os._exit(0)
            os.close(request_reader)
            os.close(report_writer)

    def _spawn(self) -> None:
        path = [str(folder) for folder in sys.path]
        code = f"import sys; sys.path[:] = {path!a}; import {serve_check.__module__} as m"
        flags = ["-B", *["-O"] * sys.flags.optimize, f"-Xutf8={sys.flags.utf8_mode}"]
        windows_flags = ("BELOW_NORMAL_PRIORITY_CLASS", "CREATE_NO_WINDOW")
        self._spawned = process = subprocess.Popen(
            [sys.executable, *flags, "-c", f"{code}; m.serve_check(0, 1)"],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL,
            creationflags=sum(getattr(subprocess, name, 0) for name in windows_flags),
        )
        assert process.stdin is not None and process.stdout is not None
        self.requests, self.reports = process.stdin, process.stdout


def _can_fork() -> bool:
    """The system libraries of macOS crash after a fork, and OpenBLAS hangs if a thread is in it."""
    others = [one for one in threading.enumerate() if one is not threading.main_thread()]
    return (
        sys.platform == "linux"
        and threading.current_thread() is threading.main_thread()
        and all(one.daemon or one.name.startswith("lull-") for one in others)
    )
