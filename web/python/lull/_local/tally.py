"""Tells the user how much donors have helped, or why they have not."""

from __future__ import annotations

import os
import time
from typing import Any

from lull._base.errors import notify, printable
from lull._progress.display import Display

_REASON_CHARS_MAX = 400
_said_lines: set[str] = set()


class Tally:
    def __init__(self, processes: int, is_quiet: bool) -> None:
        self._processes, self._is_quiet, self._owner = processes, is_quiet, os.getpid()
        self.display = Display(None, progress=False)
        self.submitted = self.local = self.donated = 0
        """Each call of a chunk counts."""
        self.local_calls = 0
        """A chunk counts once, as on the job's page."""
        self.saved_seconds = 0.0
        """Of one core, less what asking donors has cost."""
        self.reason = "The work was too short to repay sending it."
        self._is_explained = False

    def show(self, line: str) -> None:
        self.display.write_own("stderr", f"lull: {line}\n".encode(errors="replace"))

    def begin_display(self, has_bar: bool) -> Display:
        """For the calls from now on."""
        before, began_at = (self.submitted, self.local, self.donated), time.monotonic()

        def status() -> Any:
            now = self.submitted, self.local, self.donated
            items, local, donated = (a - b for a, b in zip(now, before))
            rate = (done := local + donated) / (time.monotonic() - began_at)
            counts = {"items": items, "committed": done, "failed": 0, "donated": donated}
            pace = {"ratePerSecond": rate, "etaSeconds": rate and (items - done) / rate}
            return {"state": "running", "reason": "", "progress": {**counts, **pace}}

        self.display = Display(status if has_bar else None, has_bar)
        return self.display

    def count_donated(self, rows: int, seconds: float) -> None:
        """Negative amounts take a result back."""
        self.donated += rows
        self.saved_seconds += seconds

    def explain(self, name: str, reason: str) -> None:
        self._is_explained = True
        self.say(f"{name}() runs on this machine only. {_first_line(reason)}")

    def say(self, line: str) -> None:
        """Once, since a script may open thousands of like pools."""
        if line not in _said_lines:
            _said_lines.add(line)
            self.show(line)

    def report(self) -> None:
        if self._is_quiet or os.getpid() != self._owner:
            return
        if self.donated:
            share = f"{self.donated:,} of {self.donated + self.local:,} calls"
            notify(f"donors took {share}, which saved {self._saving()}.")
        elif self.local and not self._is_explained:
            self.say(f"all calls ran on this machine. {_first_line(self.reason)}")

    def _saving(self) -> str:
        if (seconds := self.saved_seconds / self._processes) < 1:
            return "no time"
        return f"about {seconds:.0f} s" if seconds < 120 else f"about {seconds / 60:,.0f} min"


def _first_line(text: str) -> str:
    """Without a last sentence that only leads to the next lines."""
    line = text.strip().partition("\n")[0]
    if line.endswith(":") and ". " in line:
        line = f"{line.rpartition('. ')[0]}."
    return printable(line[:_REASON_CHARS_MAX])
