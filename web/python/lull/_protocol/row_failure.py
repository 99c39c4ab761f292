"""Defines how the error of one call is reported among the results of a chunk of calls."""

from __future__ import annotations

from typing import NamedTuple


class RowFailure(NamedTuple):
    """The error of one failed call, which takes the place of its value in a chunk's results."""

    name: str
    message: str
    stack: str
