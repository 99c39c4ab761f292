"""An exception as the result of a call.

As a failed item it would lose its type, and run again on other donors.
"""

from __future__ import annotations

from typing import Any, NamedTuple

RAISED = "lull:raised"
"""The only key of such a result. Its value is a `Report` as a plain tuple."""


class Report(NamedTuple):
    classes: list[tuple[int | None, str, str]]
    """Its class and that one's bases: the number if sent with the job, the module and the name."""
    arguments: tuple[Any, ...]
    attributes: dict[str, Any]
    errno_name: str | None
    traceback: str
    in_initializer: bool
