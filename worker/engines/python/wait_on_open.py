"""Suspends Python while a file that it opens is fetched. packed-mount.ts provides `start_fetch`."""

import asyncio
import ctypes
import os
import sys

import pyodide
from pyodide.ffi import can_run_sync
from pyodide.webloop import WebLoop

# `pyodide.ffi.run_sync` stays disabled, because the snapshot is made without JSPI. This wraps its C
# function anew. A call through ctypes would not do: that has JavaScript frames, which cannot suspend.
METH_O = 8
name = ctypes.create_string_buffer(b"run_sync")
address = ctypes.cast(ctypes.pythonapi.run_sync, ctypes.c_void_p)
method_def = (ctypes.c_void_p * 4)(ctypes.addressof(name), address, METH_O, None)
new_function = ctypes.pythonapi["PyCFunction_NewEx"]
new_function.restype = ctypes.py_object
run_sync = new_function(method_def, None, None)
# Otherwise libraries would call the disabled one.
pyodide.ffi.can_run_sync = lambda: False


def has_concurrent_tasks() -> bool:
    """They would run meanwhile, in an order that depends on what this donor has fetched."""
    loop = asyncio._get_running_loop()
    return isinstance(loop, WebLoop) and len(asyncio.all_tasks(loop)) > 1


def on_audit(event: str, args: tuple) -> None:
    if event != "open" and event != "sqlite3.connect":
        return
    if isinstance(args[0], (str, bytes, os.PathLike)):
        fetch = start_fetch(os.fsdecode(args[0]))
        if fetch is not None and can_run_sync() and not has_concurrent_tasks():
            run_sync(fetch.done)
            fetch.resumed()


sys.addaudithook(on_audit)
