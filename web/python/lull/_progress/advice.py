"""Shows the gateway's advice on a job: where it lost the most time, and how to avoid that."""

from __future__ import annotations

import contextlib
import time
from typing import Any, Callable

from lull._base.errors import LullError, notify, printable

# A quicker run cannot have lost enough time to justify a request for advice.
_ADVISED_SECONDS_MIN = 2.0
_shown_advice: set[str] = set()


def show_advice(status: Callable[[], Any], began_at: float) -> None:
    """Prints the gateway's advice on how to speed up a job, unless the job was quick.

    Each kind of advice is shown only once, because a script may run thousands of similar jobs.
    """
    if time.monotonic() - began_at < _ADVISED_SECONDS_MIN:
        return
    with contextlib.suppress(LullError):
        advice = status().get("advice", "")
        kind = "".join(letter for letter in advice if not letter.isdigit())
        if advice and kind not in _shown_advice:
            _shown_advice.add(kind)
            notify(printable(advice))
