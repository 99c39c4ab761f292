"""What a job shows on standard error: its progress, and the output of its items."""

from __future__ import annotations

import re
import sys
import threading
from typing import Any, Callable

from lull._errors import LullError

_LOG_LINES_MAX = 20
_CONTROL_CHARACTER = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


def printable(text: str) -> str:
    """Donors write logs and errors, and a terminal would obey their escape sequences."""
    return _CONTROL_CHARACTER.sub("\ufffd", text)


class Display:
    def __init__(self, job_id: str, status: Callable[[], Any], progress: bool) -> None:
        self._job_id = job_id
        self._status = status
        self._has_bar = progress and ("ipykernel" in sys.modules or sys.stderr.isatty())
        self._closed = threading.Event()
        self._lock = threading.RLock()
        self._bar_width = 0
        self._shown: set[str] = set()
        threading.Thread(target=self._watch, daemon=True).start()

    def log(self, index: int, lines: list[str]) -> None:
        """Shows each distinct line once."""
        for line in lines:
            if line in self._shown or len(self._shown) > _LOG_LINES_MAX:
                continue
            self._shown.add(line)
            if len(self._shown) <= _LOG_LINES_MAX:
                self._print(f"item {index}: {line}")
            else:
                self._print(f'for the rest of the output, call lull.job("{self._job_id}").logs()')

    def close(self) -> None:
        with self._lock:
            self._draw("")
            self._closed.set()

    def _watch(self) -> None:
        reason = ""
        while not self._closed.wait(0.5 if self._has_bar else 5):
            try:
                status = self._status()
            except LullError:
                # The thread that reads the results reports this.
                return
            if self._has_bar:
                self._draw(printable(_progress_line(status)))
            elif _waiting_reason(status) not in ("", reason):
                reason = _waiting_reason(status)
                self._print(reason)

    def _print(self, message: str) -> None:
        with self._lock:
            if not self._closed.is_set():
                self._draw("")
                print(f"lull: {printable(message)}", file=sys.stderr)

    def _draw(self, text: str) -> None:
        with self._lock:
            if (text or self._bar_width) and not self._closed.is_set():
                line = f"\r{text.ljust(self._bar_width)}"
                print(line, end="" if text else "\r", file=sys.stderr, flush=True)
                self._bar_width = len(text)


def _waiting_reason(status: Any) -> str:
    if status["state"] == "paused":
        return "the job is paused"
    return str(status["reason"])


def _progress_line(status: Any) -> str:
    progress = status["progress"]
    items, done, failed = progress["items"], progress["committed"], progress["failed"]
    parts = [f"{'#' * int(24 * (done + failed) / (items or 1)):.<24} {done:,} of {items:,}"]
    if failed:
        parts.append(f"{failed:,} failed")
    if progress["ratePerSecond"]:
        parts.append(f"{progress['ratePerSecond']:.3g}/s")
    if progress["etaSeconds"]:
        minutes, seconds = divmod(round(progress["etaSeconds"]), 60)
        parts.append(f"{minutes}:{seconds:02} left")
    if reason := _waiting_reason(status):
        parts.append(reason)
    elif status["state"] == "queued" and not done:
        parts.append("waiting for an idle donor")
    return "  ".join(parts)
