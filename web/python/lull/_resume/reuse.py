"""Counts the results that `resume=` reuses, so that the job's page can show the total progress."""

from __future__ import annotations

import collections
import threading


class ReusedResults:
    """A thread-safe count of the saved results that `resume=` has reused instead of computing.

    The job that runs the remaining calls takes the count, so that its web page can include those
    results in the progress.
    """

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._unreported: collections.Counter[str] = collections.Counter()
        """How many results were reused since the last `take`, by the id of the job that made them.

        The id "" means local workers.
        """
        self._latest: tuple[tuple[object, ...], str] = (), ""

    def add(self, job: str, saved_order: tuple[object, ...] = ()) -> None:
        """Counts one reused result, which the job with the id `job` originally computed.

        `saved_order` is a sort key that is greater for results that were saved later.
        """
        with self._lock:
            self._unreported[job] += 1
            if job and saved_order >= self._latest[0]:
                self._latest = saved_order, job

    def take(self, job: str) -> tuple[int, str | None]:
        """Returns news of `resume=` for the web page of `job`, as `(count, earlier job)`.

        The count is that of the saved results that were reused since the last call. The id is that
        of the job that computed the newest one, or None if that was `job` itself or this machine.
        """
        with self._lock:
            # A retry may reuse results that this very job has already counted.
            count = sum(n for origin, n in self._unreported.items() if origin != job)
            self._unreported.clear()
            return count, None if self._latest[1] in ("", job) else self._latest[1]
