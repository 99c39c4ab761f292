"""Mentions `resume=` when a long run without it is interrupted."""

from __future__ import annotations

import time

from lull._base.errors import notify

_LONG_RUN_SECONDS = 30


class ResumeSuggestion:
    def __init__(self) -> None:
        self._began_at: float | None = None

    def begin(self) -> None:
        """Starts timing the run if it has not started, as a run may span many pools and maps."""
        self._began_at = self._began_at or time.monotonic()

    def on_interruption(self) -> None:
        began_at, self._began_at = self._began_at, None
        if began_at is not None and time.monotonic() - began_at >= _LONG_RUN_SECONDS:
            notify('with the option resume="folder", a second run continues where one has stopped.')


resume_suggestion = ResumeSuggestion()
