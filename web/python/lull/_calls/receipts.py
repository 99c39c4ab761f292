"""Tells the gateway which calls have returned, so that donors can drop their data."""

from __future__ import annotations

import contextlib
import json
import threading

from lull._errors import LullError
from lull._gateway import Gateway

_BATCH_SECONDS = 0.25


class Receipts:
    def __init__(self, gateway: Gateway, job_id: str) -> None:
        self._gateway = gateway
        self._path = f"/jobs/{job_id}/release"
        self._is_supported = gateway.has("releases")
        self._lock = threading.Lock()
        self._ranges: list[tuple[int, int]] = []
        self._sent: bytes | None = None
        self._timer: threading.Timer | None = None

    def add(self, index: int) -> None:
        if not self._is_supported:
            return
        with self._lock:
            self._ranges.append((index, index + 1))
            if self._timer is None:
                self._timer = threading.Timer(_BATCH_SECONDS, self.flush)
                self._timer.daemon = True
                # Python 3.12 may refuse threads at exit. Closing the job then sends the rest.
                with contextlib.suppress(RuntimeError):
                    self._timer.start()

    def flush(self) -> None:
        """A failure needs no retry, because each batch repeats the earlier ones."""
        with contextlib.suppress(LullError):
            self.send()

    def send(self, again: bool = False) -> None:
        with self._lock:
            if self._timer is not None:
                self._timer.cancel()
            self._timer, self._ranges = None, _merged(self._ranges)
            body = json.dumps(self._ranges).encode()
        if self._is_supported and (again or body != self._sent):
            self._gateway.request("POST", self._path, body)
            self._sent = body


def _merged(ranges: list[tuple[int, int]]) -> list[tuple[int, int]]:
    merged: list[tuple[int, int]] = []
    for first, end in sorted(ranges):
        if merged and merged[-1][1] == first:
            merged[-1] = merged[-1][0], end
        else:
            merged.append((first, end))
    return merged
