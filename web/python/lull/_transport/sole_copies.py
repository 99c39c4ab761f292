"""Warns when a script exits while its gateway has the only copy of a job or a file."""

from __future__ import annotations

import atexit

from lull._base.errors import notify
from lull._transport.gateway import Gateway

# Maps the id of a job or file to its gateway, and whether the job ends with this process.
_uncollected: dict[str, tuple[Gateway, bool]] = {}


def watch_copies(gateway: Gateway, id: str, is_job: bool) -> None:
    _uncollected[id] = gateway, is_job and gateway.is_temporary()
    # Exit handlers run in reverse order, and this one needs the gateway.
    atexit.unregister(_report_sole_copies)
    atexit.register(_report_sole_copies)


def unwatch_copies(id: str) -> None:
    _uncollected.pop(id, None)


def _report_sole_copies() -> None:
    for id, (_, is_temporary) in _uncollected.items():
        if is_temporary:
            notify(f"warning: job {id} ends with this script. To collect it later, set LULL_URL.")
    for gateway in {gateway for gateway, _ in _uncollected.values()}:
        if ids := [id for id in gateway.sole_copies() if id in _uncollected]:
            more = f" and {len(ids) - 1} more" if ids[1:] else ""
            notify(
                f"warning: only the gateway has {ids[0]}{more}. Keep this machine on: the gateway "
                "must run until a donor or a store has a copy."
            )
