"""Keeps a job's code from using a library of which the submitter has another major version.

Importing such a library is harmless, so only an item that goes on to use it fails.
"""

from __future__ import annotations

import builtins
import importlib
import json
import sys
import types
from typing import Any

from lull._protocol.library_versions import WITHHELD_FILE
from lull_worker.caller_emulation import take_job_file
from lull_worker.notices import is_user_frame
from lull_worker.placeholders import stand_in_for_library, withheld_libraries


def withhold_libraries() -> None:
    """Makes the user's imports give placeholders for the libraries that the job's file lists."""
    if (listing := take_job_file(WITHHELD_FILE)) is None:
        return
    withheld_libraries.update(json.loads(listing))
    import_statement, import_module = builtins.__import__, importlib.import_module

    def guarded_statement(
        name: str, globals: Any = None, locals: Any = None, fromlist: Any = (), level: int = 0
    ) -> Any:
        # Compiled code passes a list, and imports with the frame of whoever has called it.
        is_own = not level and type(fromlist) is not list and is_user_frame(sys._getframe(1))
        stand_in = stand_in_for_library(name) if is_own else None
        return stand_in or import_statement(name, globals, locals, fromlist, level)

    def guarded_function(name: str, package: str | None = None) -> types.ModuleType:
        stand_in = stand_in_for_library(name) if is_user_frame(sys._getframe(1)) else None
        return stand_in or import_module(name, package)

    vars(builtins)["__import__"] = guarded_statement
    vars(importlib)["import_module"] = guarded_function
