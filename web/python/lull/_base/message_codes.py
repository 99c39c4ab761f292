"""Classifies errors and notices by their text, for those that come without an error code.

Stored failures have no code, nor do the replies of an older gateway (the process that connects
Python to the site). No other module interprets these messages.
"""

from __future__ import annotations


def kind_of_note(note: str) -> str:
    """Classifies a notice about a job by its text, for older gateways that send only the text.

    The kind is "expiry" (the job expires), "sole-copy" (only the gateway has the job), or "input"
    for all others. The gateway is the process that connects Python to the site.
    """
    if note.startswith(("The job expires ", "The job expired ")):
        return "expiry"
    return "sole-copy" if note.startswith("Only the gateway has this job") else "input"


def is_unsupported_result(message: str) -> bool:
    """Whether an error message says that a result's type is unsupported, and suggests no fix."""
    return " is a" in message and not message.endswith(").")


def lacks_encoded_results(refusal: str) -> bool:
    return '"encodedResults"' in refusal


def lacks_command(usage_error: str) -> bool:
    return usage_error.startswith("Unknown command")
