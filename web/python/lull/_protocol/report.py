"""An exception as the result of a call.

As a failed item it would lose its type, and run again on other donors. The gateway's SDK counts it
as failed (web/client/sdk/results/raised-calls.ts).
"""

from __future__ import annotations

from typing import Any, NamedTuple

from lull._values.registry import require_type
from lull._values.shapes import NoneType, exact_str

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


def parse_report(fields: Any) -> Report:
    """Only the exception's arguments and attributes may be more than plain data."""
    classes, arguments, attributes, errno_name, text, in_initializer = require_type(fields, tuple)
    return Report(
        [_parse_class_name(name) for name in require_type(classes, list)],
        require_type(arguments, tuple),
        require_type(attributes, dict),
        require_type(errno_name, str, NoneType),
        require_type(text, str),
        require_type(in_initializer, bool),
    )


def _parse_class_name(name: Any) -> tuple[int | None, str, str]:
    number, module, qualname = require_type(name, tuple)
    return require_type(number, int, NoneType), exact_str(module), exact_str(qualname)
