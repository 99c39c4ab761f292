"""Lets a function under `functools.cache` recurse as deeply as any other.

Calls through C use the browser's stack, which ends after about 250 of them. So a recursive function
gets the standard library's fallback, which is written in Python.
"""

from __future__ import annotations

import functools
import importlib.util
import sys
from typing import Any


def _functools_without_c() -> Any:
    spec: Any = functools.__spec__
    module = importlib.util.module_from_spec(spec)
    modules: dict[str, Any] = sys.modules
    compiled, modules["_functools"] = modules["_functools"], None
    try:
        spec.loader.exec_module(module)
    finally:
        modules["_functools"] = compiled
    return module


_PYTHON_LRU_CACHE = _functools_without_c().lru_cache


def allow_recursive_caches() -> None:
    plain = functools.lru_cache

    @functools.wraps(plain)
    def lru_cache(maxsize: Any = 128, typed: bool = False) -> Any:
        if callable(maxsize):
            return lru_cache(128, typed)(maxsize)
        return lambda function: (_PYTHON_LRU_CACHE if _calls_itself(function) else plain)(
            maxsize, typed
        )(function)

    vars(functools)["lru_cache"] = lru_cache


def _calls_itself(function: Any) -> bool:
    code = getattr(function, "__code__", None)
    return code is not None and code.co_name in (*code.co_names, *code.co_freevars)
