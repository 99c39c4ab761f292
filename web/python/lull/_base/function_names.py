"""Names a callable in job titles and messages."""

from __future__ import annotations

import functools
import inspect
import types
from typing import Any


def function_name(function: Any, default: str) -> str:
    while issubclass(type(function), functools.partial) and "__name__" not in vars(function):
        function = function.func
    if type(inspect.getattr_static(type(function), "__call__", None)) is types.FunctionType:
        # Ordinary access may run a property or the `__getattr__` of the user's class.
        name = inspect.getattr_static(function, "__name__", default)
        return name if type(name) is str else default
    return str(getattr(function, "__name__", default))
