"""Lets one object call another's method without keeping that other object alive."""

from __future__ import annotations

import weakref
from typing import Callable, TypeVar

_Result = TypeVar("_Result")


def weak_method(method: Callable[..., _Result]) -> Callable[..., _Result | None]:
    """Returns a function that calls a bound method, or does nothing once its object is gone."""
    reference = weakref.WeakMethod(method)

    def call(*arguments: object) -> _Result | None:
        return alive(*arguments) if (alive := reference()) else None

    return call
