"""Lines that Lull adds to an item's log."""

from __future__ import annotations

import sys

_logged_notices: set[str] = set()


def log_once(notice: str) -> None:
    if notice not in _logged_notices:
        _logged_notices.add(notice)
        print(notice, file=sys.stderr)
