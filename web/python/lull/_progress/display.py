"""Shows the user a job's upload, its progress, and the output of its items."""

from __future__ import annotations

import contextlib
import re
import sys
import threading
import time
from typing import Any, Callable

from lull._base.errors import LullError, in_python, notify, printable
from lull._progress.bars import progress_bar
from lull._transport.gateway import Gateway

_LOG_LINES_MAX = 20
_TRANSFERS = ("uploading", "downloading", "loading")
_DRAW_EVERY_SECONDS = 0.5
_POLL_EVERY_SECONDS = 5.0
_PRINT_EVERY_SECONDS = 15.0
_SILENT_SECONDS = 20.0
_SILENT = "waiting for the gateway, which does not answer. Its process may be stopped."
_COLOUR = re.compile(r"\x1b\[[\d;]*m")


class Display:
    def __init__(self, status: Callable[[], Any] | None, progress: bool) -> None:
        self.logs_caveat = ""
        self._bar = progress_bar() if progress else None
        self._closed = threading.Event()
        self._lock = threading.RLock()
        self._shown: set[str] = set()
        self._printed_lines = 0
        if status is not None:
            threading.Thread(target=self._watch, args=(status,), daemon=True).start()

    def log(self, job_id: str, result: dict[str, Any]) -> None:
        """Shows the lines that an item has logged, except for any that were shown before."""
        for line in result.get("logs", ()):
            if line in self._shown:
                continue
            # Lull's own notices are shown however much the items print.
            is_notice = line.startswith("Lull: ")
            self._printed_lines += not is_notice
            if is_notice or self._printed_lines <= _LOG_LINES_MAX:
                self._shown.add(line)
                self.notify(f"item {result['index']}: {line}")
            elif self._printed_lines == _LOG_LINES_MAX + 1:
                call = f'lull.job("{job_id}").logs()'
                self.notify(f"for the rest of the output, call {call}{self.logs_caveat}")

    def write_output(self, data: bytes) -> None:
        """Writes what a donor's call printed to stdout.

        If stdout is a terminal, control sequences are made harmless. Otherwise the data is
        unchanged.
        """
        if not data:
            return
        # Standard output may be closed, or an object that can only write.
        with self._lock, contextlib.suppress(AttributeError, ValueError, BrokenPipeError):
            if self._bar:
                self._bar.clear()
            if getattr(sys.stdout, "isatty", lambda: True)():
                lines = _COLOUR.sub("", data.decode(errors="replace")).split("\r")
                data = "\r".join(printable(line) for line in lines).encode()
            _write_bytes(sys.stdout, data)

    def write_own(self, stream: str, data: bytes) -> None:
        """Writes a local process's output, unchanged, to the stream "stdout" or "stderr"."""
        with self._lock, contextlib.suppress(AttributeError, ValueError, OSError):
            if self._bar:
                self._bar.clear()
            _write_bytes(getattr(sys, stream), data)

    def __enter__(self) -> Display:
        return self

    def __exit__(self, *_: Any) -> None:
        with self._lock:
            if self._bar:
                self._bar.clear()
            self._closed.set()

    def _watch(self, current_status: Callable[[], Any]) -> None:
        reason, printed_at = "", time.monotonic()
        while not self._closed.wait(_DRAW_EVERY_SECONDS if self._bar else _POLL_EVERY_SECONDS):
            (silence := threading.Timer(_SILENT_SECONDS, self.notify, [_SILENT])).start()
            try:
                status = current_status()
            except LullError:
                # The thread that waits for the job reports this, unless it can reconnect.
                continue
            finally:
                silence.cancel()
            if self._bar:
                fraction, line = _progress_of(status)
                with self._lock:
                    if line and not self._closed.is_set():
                        self._bar.draw(fraction, printable(line))
            # A bar would cut off the remedy at the end of the reason.
            is_shown = self._bar and "redundancy" not in status["reason"]
            if not is_shown and _waiting_reason(status) not in ("", reason):
                # A transfer's message changes all the time.
                is_recent = time.monotonic() - printed_at < _PRINT_EVERY_SECONDS
                if is_recent and activity_kind(status) in _TRANSFERS:
                    continue
                reason, printed_at = _waiting_reason(status), time.monotonic()
                self.notify(reason)

    def notify(self, message: str) -> None:
        with self._lock:
            if not self._closed.is_set():
                if self._bar:
                    self._bar.clear()
                notify(printable(message))


def _write_bytes(stream: Any, data: bytes) -> None:
    try:
        stream.write(data.decode())
    except UnicodeError:
        stream.flush()
        stream.buffer.write(data)
    stream.flush()


def showing_uploads(gateway: Gateway, progress: bool = True) -> Any:
    """Returns a context manager that shows the gateway's uploads while a request is waiting.

    A job has no status of its own to show until it has been submitted.
    """

    def status() -> Any:
        reason = " ".join(gateway.uploads())
        return {"state": "uploading", "reason": reason, "activity": {"kind": "uploading"}}

    return Display(status, progress) if progress else contextlib.nullcontext()


def notes_of(status: Any, kind: str) -> list[str]:
    notes, kinds = status.get("notes", ()), status.get("noteKinds", ())
    return [note for note, its_kind in zip(notes, kinds) if its_kind == kind]


def activity_kind(status: Any) -> str:
    """Returns what a job is doing, such as "uploading", or "unknown" if its status has none."""
    return str(status.get("activity", {}).get("kind", "unknown"))


def _waiting_reason(status: Any) -> str:
    return "the job is paused" if status["state"] == "paused" else in_python(status["reason"])


def _progress_of(status: Any) -> tuple[float | None, str]:
    """Returns the fraction of a job that is done, or None, and the text for its progress bar."""
    if (progress := status.get("progress")) is None:
        return None, _waiting_reason(status)
    items, done, failed = progress["items"], progress["committed"], progress["failed"]
    parts = [f"{done:,} of {items:,}"]
    if donated := progress.get("donated"):
        parts.append(f"{donated:,} by donors")
    if failed:
        parts.append(f"{failed:,} failed")
    if progress["ratePerSecond"]:
        parts.append(f"{progress['ratePerSecond']:.3g}/s")
    left = progress["etaSeconds"]
    if left and activity_kind(status) not in ("waiting", *_TRANSFERS):
        minutes, seconds = divmod(round(left), 60)
        parts.append(f"{minutes}:{seconds:02} left")
    if reason := _waiting_reason(status):
        parts.append(reason)
    elif status["state"] == "queued" and not done:
        parts.append("running" if progress.get("running") else "waiting for an idle donor")
    return (done + failed) / (items or 1), "  ".join(parts)
