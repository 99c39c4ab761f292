"""Recognizes a lack of memory, which a retry in a fresh interpreter may not have."""

from __future__ import annotations


def is_out_of_memory(error: BaseException | None) -> bool:
    """Whether an error is a MemoryError, even one that a library has wrapped in its own."""
    seen = set()
    while error is not None and id(error) not in seen:
        if isinstance(error, MemoryError):
            return True
        seen.add(id(error))
        error = error.__context__ if error.__cause__ is None else error.__cause__
    return False
