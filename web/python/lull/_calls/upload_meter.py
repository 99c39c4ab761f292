"""Measures how fast batches of calls are sent."""

from __future__ import annotations

_UPLOAD_BYTES_MIN = 2**20


class UploadMeter:
    def __init__(self) -> None:
        self._sent = self._sending = 0
        self._seconds = self._began_at = 0.0

    @property
    def is_sending(self) -> bool:
        return self._sending > 0

    def begin(self, size: int, now: float) -> None:
        self._sending, self._began_at = size, now

    def end(self, now: float) -> None:
        self._seconds += now - self._began_at
        self._sent, self._sending = self._sent + self._sending, 0

    def describe(self, queued: int) -> str:
        """Empty if little is left, counting the `queued` bytes."""
        sent, left = self._sent, self._sending + queued
        if left < _UPLOAD_BYTES_MIN:
            return ""
        text = f"Uploading {sent / 2**20:,.0f} of {(sent + left) / 2**20:,.0f} MB"
        if sent < _UPLOAD_BYTES_MIN or not self._seconds:
            return f"{text}."
        rate = sent / self._seconds
        minutes, seconds = divmod(round(left / rate), 60)
        return f"{text} at {rate / 2**20:.2f} MB/s, {minutes}:{seconds:02} left."
