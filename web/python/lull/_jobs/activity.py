"""Shows the progress and the output of the calls that a pool sends to donors."""

from __future__ import annotations

import threading
import time
from typing import Any

from lull._jobs.call import CallFuture
from lull._jobs.open_job import OpenJob
from lull._progress.display import Display, activity_kind
from lull._transport.gateway import Gateway


class Activity:
    """Tracks a pool's progress during one busy period, from a call until no call is unfinished."""

    def __init__(self, unsettled: set[CallFuture], has_bar: bool, gateway: Gateway) -> None:
        self.submitted = self.replayed = self.failed = 0
        self.finished = threading.Event()
        self.current: OpenJob | None = None
        self.jobs: list[OpenJob] = []
        """The jobs that have pending calls, oldest first."""
        self._unsettled = unsettled
        self._gateway = gateway
        self._began_at = time.monotonic()
        self.display = Display(self._status, has_bar)
        self.display.logs_caveat = "; a pool keeps it only with expiresAt="

    def _status(self) -> Any:
        """Returns the status for a pool's progress bar: its oldest job's, with pool totals."""
        jobs = self.jobs
        status: Any = jobs[0].status() if jobs else {"state": "queued", "reason": ""}
        if activity_kind(status) == "awaiting-input":
            status["reason"] = ""
        if self.current is None and not status["reason"]:
            status["reason"] = " ".join(self._gateway.uploads())
        left = len(self._unsettled)
        done = self.submitted - left
        rate = max(0, done - self.replayed) / (time.monotonic() - self._began_at)
        failed = min(self.failed, done)
        counts = {"items": self.submitted, "committed": done - failed, "failed": failed}
        pace = {"ratePerSecond": rate, "etaSeconds": left / rate if rate else None}
        return {**status, "progress": {**status.get("progress", {}), **counts, **pace}}
