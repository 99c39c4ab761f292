"""Counts the saved results that a run reuses, so that its job's page can add the runs up."""

from __future__ import annotations

import collections
import threading


class ReusedResults:
    """A thread-safe count of the reused results that have not been reported to a job yet."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._unreported: collections.Counter[str] = collections.Counter()
        """The counts by the id of the job that computed the results. "" stands for this machine."""
        self._latest: tuple[tuple[object, ...], str] = (), ""

    def add(self, job: str, saved_order: tuple[object, ...] = ()) -> None:
        """Counts a result that `job` has computed. `saved_order` sorts results by their age."""
        with self._lock:
            self._unreported[job] += 1
            if job and saved_order >= self._latest[0]:
                self._latest = saved_order, job

    def take(self, job: str) -> tuple[int, str | None]:
        """Returns how many reused results to report to `job`, and resets the count.

        It also returns the job that computed the latest of them, if that is another one.
        """
        with self._lock:
            # A retry may reuse results that this very job has already counted.
            count = sum(n for origin, n in self._unreported.items() if origin != job)
            self._unreported.clear()
            return count, None if self._latest[1] in ("", job) else self._latest[1]
