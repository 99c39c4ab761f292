"""Prints the link at which the user can watch a job.

The link never contains a private network's key, so it is safe in logs.
"""

from __future__ import annotations

import itertools
from typing import Callable

from lull._base.errors import notify
from lull._transport.gateway import Gateway

# Only the first few links are shown, because a script may submit thousands of jobs.
_LINKS_MAX = 3
_numbers = itertools.count()


def show_link(gateway: Gateway, job_id: str, show: Callable[[str], None] = notify) -> None:
    if gateway.reports("embedded"):
        return
    number, jobs = next(_numbers), f"{gateway.origin()}/jobs"
    if number == 0:
        show(f'watch the job at {jobs}/{job_id} or control it with "lull open"')
    elif number < _LINKS_MAX:
        show(f"watch the job at {jobs}/{job_id}")
    elif number == _LINKS_MAX:
        show(f"further jobs are listed at {jobs}")
