"""Counts the saved results that a run reuses, so that its job's page can add the runs up."""

from __future__ import annotations

import collections
import threading
from typing import Any


class ReusedResults:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._unreported: collections.Counter[str] = collections.Counter()
        """The counts by the job that computed the results, or "" for this machine."""
        self._latest: tuple[tuple[Any, ...], str] = (), ""

    def add(self, job: str, saved_order: tuple[Any, ...] = ()) -> None:
        with self._lock:
            self._unreported[job] += 1
            if job and saved_order >= self._latest[0]:
                self._latest = saved_order, job

    def take(self, job: str) -> tuple[int, str | None]:
        """How many `job` has not been told of, and the other job that computed the latest."""
        with self._lock:
            # A retry may reuse results that this very job has already counted.
            count = sum(n for origin, n in self._unreported.items() if origin != job)
            self._unreported.clear()
            return count, None if self._latest[1] in ("", job) else self._latest[1]
