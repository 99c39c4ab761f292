"""Names a callable in job titles and messages."""

from __future__ import annotations

import functools
from typing import Any


def function_name(function: Any, default: str) -> str:
    while isinstance(function, functools.partial) and not hasattr(function, "__name__"):
        function = function.func
    return str(getattr(function, "__name__", default))
