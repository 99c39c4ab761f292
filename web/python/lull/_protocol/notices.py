"""How donors report files in the log, for jobs whose results carry no effects.

web/terminal/output/python-effects.ts reads `MISSING_NOTICE` too.
"""

from __future__ import annotations

import os

from lull._base.paths import is_safe_to_look_up

MISSING_NOTICE = "Lull: donors see only the files in shared= or --shared. The code looked for "
LISTED_NOTICE = "Lull: donors see only the files in shared= or --shared. The code listed "
LEFT_NOTICE = "Lull: files stay on the donor, unless in outputs= or --outputs. The code wrote "
FILE_NOTICES = (MISSING_NOTICE, LISTED_NOTICE, LEFT_NOTICE)


def applies_here(notice: str) -> bool:
    """A file that is missing on this machine too makes no difference."""
    path = notice.removeprefix(MISSING_NOTICE)
    return path == notice or (is_safe_to_look_up(path) and os.path.exists(path))
