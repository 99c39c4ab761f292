"""With `LULL_DEBUG=1`, logs where the calls of pools with `local=True` ran, and why.

Only the script's process logs, because in a worker, logging would look like a side effect of the
call. Without the variable, the logger is never touched.
"""

from __future__ import annotations

import logging
import os

from lull._local.reporter import first_line_of
from lull._local.task import Task


def _create_debug_logger() -> logging.Logger:
    logger, handler = logging.getLogger("lull"), logging.StreamHandler()
    handler.setFormatter(logging.Formatter("lull: debug: %(message)s"))
    logger.addHandler(handler)
    logger.setLevel(logging.DEBUG)
    logger.propagate = False
    return logger


# Loggers are a part of a worker's state, so every process must have this one from its start.
_debug_logger = _create_debug_logger() if os.environ.get("LULL_DEBUG") == "1" else None


def log_calls(task: Task, start: int, end: int, event: str, reason: str = "") -> None:
    """Logs an event, such as "cancelled", of a task's calls from index `start` up to `end`."""
    if _debug_logger:
        first, last = task.first_call + start, task.first_call + end - 1
        calls = f"{first}-{last}" if last > first else f"{first}"
        text = f"{event}. {first_line_of(reason)}" if reason else event
        _debug_logger.debug("%s() calls %s: %s", task.workload.name, calls, text)
