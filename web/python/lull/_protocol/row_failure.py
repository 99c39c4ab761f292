"""What takes the place of a value in a chunk that goes on after an error."""

from __future__ import annotations

from typing import NamedTuple


class RowFailure(NamedTuple):
    name: str
    message: str
    stack: str
