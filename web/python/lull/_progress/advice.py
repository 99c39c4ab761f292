"""Shows the gateway's advice on a job: its largest loss of time, and the remedy."""

from __future__ import annotations

import contextlib
import time
from typing import Any, Callable

from lull._base.errors import LullError, notify, printable

# A quicker run has lost nothing worth a request.
_ADVISED_SECONDS_MIN = 2.0
_shown_advice: set[str] = set()


def show_advice(status: Callable[[], Any], began_at: float) -> None:
    """A script may run thousands of like jobs, so each kind of advice is shown once."""
    if time.monotonic() - began_at < _ADVISED_SECONDS_MIN:
        return
    with contextlib.suppress(LullError):
        advice = status().get("advice", "")
        kind = "".join(letter for letter in advice if not letter.isdigit())
        if advice and kind not in _shown_advice:
            _shown_advice.add(kind)
            notify(printable(advice))
