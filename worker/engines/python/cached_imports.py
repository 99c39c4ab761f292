"""Imports installed packages through bytecode-cache.ts. Every job still executes their modules."""

import os
from builtins import compile  # Bound now: a job's replacement must not affect later jobs.
from importlib.machinery import SourceFileLoader
from importlib.util import source_hash
from marshal import dumps, loads
from types import CodeType
from typing import Any

from pyodide.ffi import to_js


def cache_imports(folder: str, cache: Any) -> None:
    uncached = SourceFileLoader.source_to_code

    def source_to_code(loader: Any, data: Any, path: Any, *args: Any, **options: Any) -> CodeType:
        if args or options or type(data) is not bytes or not str(path).startswith(folder):
            return uncached(loader, data, path, *args, **options)
        key = source_hash(os.fsencode(path) + b"\0" + data).hex()
        while (cached := cache.load(key)) is None and cache.awaitNewer() and not cache.isFetching():
            pass
        if cached is not None:
            return loads(cached.to_bytes())
        code = compile(data, path, "exec", dont_inherit=True)
        cache.store(key, to_js(dumps(code)))
        return code

    SourceFileLoader.source_to_code = source_to_code
