"""Measures how fast results arrive. Large ones may do so long after they were computed."""

from __future__ import annotations

from typing import NamedTuple

_SHOWN_BYTES_MIN = 2**20


class Download(NamedTuple):
    items: int
    size: int
    bytes_per_second: float


class DownloadMeter:
    def __init__(self) -> None:
        self._items = self._size = self._first_size = 0
        self._began = 0.0

    def add(self, size: int, now: float) -> None:
        """Counts one result. The wait for the first says nothing about the rate."""
        if not self._items:
            self._began, self._first_size = now, size
        self._items += 1
        self._size += size

    def read(self, now: float) -> Download | None:
        """None while too little has arrived to be worth showing."""
        timed = self._size - self._first_size
        if timed < _SHOWN_BYTES_MIN or now <= self._began:
            return None
        return Download(self._items, self._size, timed / (now - self._began))
