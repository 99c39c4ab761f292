"""The sandbox's C library returns '' for a whole format if it lacks one of its directives."""

from __future__ import annotations

import re
import time
from typing import Any

_native_strftime = time.strftime
_DIRECTIVE = re.compile(r"%[-_0^#]*\d*[EO]?.?", re.DOTALL)
_EQUIVALENT_DIRECTIVES = {"%k": "%_H", "%l": "%_I", "%-k": "%-H", "%-l": "%-I", "%P": "%p"}


def portable_strftime(pattern: str, *moment: Any) -> str:
    """Adds the common GNU directives, and raises for those that remain unsupported."""

    def expand(match: re.Match[str]) -> str:
        directive = match[0]
        # The C library takes a tuple that lacks an offset, as `datetime` passes it, to be in UTC.
        if directive == "%s":
            return str(int(time.mktime(*moment) if moment else time.time()))
        text = _native_strftime(_EQUIVALENT_DIRECTIVES.get(directive, directive), *moment)
        if not text and directive not in ("%z", "%Z"):
            raise ValueError(f"strftime does not support {directive!r} on donors")
        return text.lower() if directive == "%P" else text

    return _DIRECTIVE.sub(expand, pattern)
