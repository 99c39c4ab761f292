"""Recognizes errors and notices by their text, where they come without a code.

That applies to stored failures, and to replies of an older gateway, the process that connects
Python to the site. No other module interprets these messages.

No other module interprets these messages.
"""

from __future__ import annotations


def kind_of_note(note: str) -> str:
    """Classifies a notice about a job by its text, as "expiry", "sole-copy" or "input".

    Older versions of the gateway, the process that connects Python to the site, send no kinds.
    """
    if note.startswith(("The job expires ", "The job expired ")):
        return "expiry"
    return "sole-copy" if note.startswith("Only the gateway has this job") else "input"


def is_unsupported_result(message: str) -> bool:
    """Whether a ResultError is about the result's type, and does not end with its own remedy."""
    return " is a" in message and not message.endswith(").")


def lacks_encoded_results(refusal: str) -> bool:
    return '"encodedResults"' in refusal


def lacks_command(usage_error: str) -> bool:
    return usage_error.startswith("Unknown command")
