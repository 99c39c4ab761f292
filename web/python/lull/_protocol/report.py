"""Defines how a donor returns the exception that a call raised, as the call's result.

If the item failed instead, the exception would lose its type, and other donors would retry the
call. The gateway's SDK still counts it as failed (web/client/sdk/results/raised-calls.ts).
"""

from __future__ import annotations

from typing import Any, NamedTuple

from lull._values.registry import require_type
from lull._values.shapes import NoneType, exact_str

RAISED = "lull:raised"
"""The only key of a result that stands for an exception. Its value is a `Report` as a tuple."""


class Report(NamedTuple):
    classes: list[tuple[int | None, str, str]]
    """The exception's class and its bases, each as `(number, module, qualified name)`.

    The number identifies a class that was sent with the job, and is None for other classes.
    """
    arguments: tuple[Any, ...]
    attributes: dict[str, Any]
    errno_name: str | None
    traceback: str
    in_initializer: bool


def parse_report(fields: Any) -> Report:
    """Validates the fields of an exception that a donor has sent, and returns them as a `Report`.

    Only the exception's arguments and attributes may contain anything other than plain data.
    """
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
