"""Derives codes from messages that come without one: stored failures, and older gateways' replies.

No other module interprets these messages.
"""

from __future__ import annotations


def kind_of_note(note: str) -> str:
    """Classifies a note of a job by its text, for a gateway that sends no `noteKinds`."""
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
