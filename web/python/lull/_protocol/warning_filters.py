"""Copies the user's warning filters to donors, so that the same warnings raise exceptions there."""

from __future__ import annotations

import re
import warnings
from collections.abc import Sequence
from typing import Any

from lull._base.errors import LullWarning, is_lull_module
from lull._values.instances import find_class


def export_filters() -> list[tuple[Any, ...]]:
    """Returns this process's warning filters as plain data, or [] if none has the action "error".

    Filters that raise no exception cannot change a result.
    """
    filters = [
        (
            action,
            _pattern_of(message),
            (cls.__module__, cls.__qualname__),
            _pattern_of(module),
            line,
        )
        for action, message, cls, module, line in warnings.filters
        if not is_lull_module(cls.__module__)
    ]
    return filters if any(action == "error" for action, *_ in filters) else []


def import_filters(filters: Sequence[tuple[Any, ...]]) -> None:
    for action, message, names, module, line in reversed(filters):
        if (cls := find_class(*names)) is not None:
            warnings.filterwarnings(action, message, cls, module, line)
    # These warnings must not raise: donors run other versions, so a local run may not get them.
    for cls in (DeprecationWarning, PendingDeprecationWarning, FutureWarning, LullWarning):
        warnings.simplefilter("default", cls)
    ignore_pyodide_warnings()


def ignore_pyodide_warnings() -> None:
    """Silences the warning that threadpoolctl 3.6 causes by using a deprecated part of Pyodide.

    scikit-learn calls threadpoolctl.
    """
    warnings.filterwarnings("ignore", r"JsProxy\.as_object_map", RuntimeWarning, "threadpoolctl")


def _pattern_of(matcher: re.Pattern[str] | str | None) -> str:
    if isinstance(matcher, str):
        return rf"{re.escape(matcher)}\Z"
    return "" if matcher is None else matcher.pattern
