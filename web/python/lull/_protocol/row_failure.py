"""Defines how a chunk reports the error of one of its calls."""

from __future__ import annotations

from typing import NamedTuple


class RowFailure(NamedTuple):
    """The error that takes the place of a call's value, in a chunk that goes on after errors."""

    name: str
    message: str
    stack: str
