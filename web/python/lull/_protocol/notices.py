"""Defines the log messages with which donors report files that they lack or do not send back.

They are used in jobs whose results carry no `Effects`. web/terminal/output/python-effects.ts reads
`MISSING_NOTICE` too.
"""

from __future__ import annotations

import os

from lull._base.paths import is_safe_to_look_up

MISSING_NOTICE = "Lull: donors see only the files in shared= or --shared. The code looked for "
LISTED_NOTICE = "Lull: donors see only the files in shared= or --shared. The code listed "
LEFT_NOTICE = "Lull: files stay on the donor, unless in outputs= or --outputs. The code wrote "
FILE_NOTICES = (MISSING_NOTICE, LISTED_NOTICE, LEFT_NOTICE)


def applies_here(notice: str) -> bool:
    """Whether a donor's notice about a file is worth showing to the user.

    A file that was missing on the donor does not matter if it is missing on this machine too.
    """
    path = notice.removeprefix(MISSING_NOTICE)
    return path == notice or (is_safe_to_look_up(path) and os.path.exists(path))
