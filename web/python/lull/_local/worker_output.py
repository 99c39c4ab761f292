"""Forwards what a local worker prints to the script's process.

The script can then show the text in a notebook, or without garbling its progress bar.
"""

from __future__ import annotations

import io
import os
import sys
from typing import Any, Callable

from lull._local.messages import Printed


class _ForwardedStream(io.RawIOBase):
    """A raw stream that forwards a worker's stdout or stderr to the script.

    While the script is not listening, it writes to the worker's own file descriptor instead.
    """

    def __init__(self, name: str, send: Callable[[Printed], bool]) -> None:
        self.name, self._send, self._stream = f"<{name}>", send, name

    def writable(self) -> bool:
        return True

    def fileno(self) -> int:
        return 1 if self._stream == "stdout" else 2

    def isatty(self) -> bool:
        return os.isatty(self.fileno())

    def write(self, data: Any) -> int:
        is_sent = self._send(Printed(self._stream, bytes(data)))
        return len(data) if is_sent else os.write(self.fileno(), data)

    def close(self) -> None:
        """Does nothing, so that a call that wraps or closes its output cannot break later calls."""


class ForwardedOutput:
    """Redirects a worker's `sys.stdout` and `sys.stderr` to `send`.

    That function returns False while the script is not listening.
    """

    def __init__(self, send: Callable[[Printed], bool]) -> None:
        self._streams: list[Any] = [sys.__stdout__, sys.__stderr__]
        # If the replaced streams were collected, they would write what the script had buffered.
        self._replaced = sys.stdout, sys.stderr
        for name in ("stdout", "stderr"):
            buffer = io.BufferedWriter(_ForwardedStream(name, send))
            stream = io.TextIOWrapper(buffer, "utf-8", "surrogateescape", "\n", line_buffering=True)
            setattr(sys, name, stream)

    def flush(self) -> None:
        for stream in (sys.stdout, sys.stderr, *self._streams):
            try:  # noqa: SIM105
                stream.flush()
            except (AttributeError, OSError, ValueError):
                pass
