"""Carries the configuration of `logging` to donors, as a forked process inherits it."""

from __future__ import annotations

import logging
import os
import sys
from typing import Any


def logging_code(is_passive: bool, has_folders: bool) -> str:
    config = export_logging(is_passive, has_folders)
    return f'\n__import__("logging.config").config.dictConfig({config!a})\n'


def export_logging(is_passive: bool = False, has_folders: bool = True) -> dict[str, object]:
    """Returns the configuration of `logging` in the schema of `logging.config.dictConfig`.

    As a side effect, it reopens each exported `FileHandler` for appending, so that the handler does
    not overwrite what remote calls log. A call fails if it logs to a handler that cannot be sent,
    unless that only prints. `has_folders` says that donors have this machine's paths.

    With `is_passive`, nothing is reopened, and a handler is sent only if it would work the same.
    """
    config: dict[str, Any] = {"formatters": {}, "handlers": {}, "loggers": {}}
    for name, logger in {"": logging.root, **logging.root.manager.loggerDict}.items():
        # `LULL_DEBUG` must change neither a job's code nor a key of `resume=`.
        if isinstance(logger, logging.Logger) and name != "lull":
            keys = []
            for handler in logger.handlers:
                is_null = getattr(handler, "baseFilename", "") == os.devnull
                if is_null or isinstance(handler, logging.NullHandler):
                    continue
                can_travel = _travels_unchanged if is_passive else _travels
                add = _add_handler if can_travel(handler, has_folders) else _add_failing_handler
                keys.append(add(config, handler))
            if keys or logger.level or not logger.propagate:
                settings = {"level": logger.level, "propagate": logger.propagate}
                config["loggers"][name] = {**settings, "handlers": keys}
    return {**config, "version": 1, "disable_existing_loggers": False}


def _travels(handler: logging.Handler, has_folders: bool) -> bool:
    if isinstance(handler, logging.FileHandler):
        return has_folders and _is_plain_handler(handler) and type(handler) is logging.FileHandler
    # Rich's handler prints too.
    return isinstance(handler, logging.StreamHandler) or hasattr(handler, "console")


def _is_plain_handler(handler: logging.Handler) -> bool:
    return (
        type(handler.formatter or logging.Formatter()) is logging.Formatter and not handler.filters
    )


def _travels_unchanged(handler: logging.Handler, has_folders: bool) -> bool:
    if type(handler) is logging.FileHandler and not (has_folders and "a" in handler.mode):
        return False
    return _is_plain_handler(handler) and _target_of(handler) is not None


def _add_failing_handler(config: dict[str, Any], handler: logging.Handler) -> str:
    """Adds a stand-in for a handler that cannot be sent. A call that logs to the stand-in fails."""
    key = str(len(config["handlers"]))
    config["handlers"][key] = {
        "()": "lull_worker.unsent_handler",
        "message": f"Donors cannot log to your {type(handler).__name__}. "
        "Use a plain FileHandler with its file in outputs=, or local=True.",
        "level": handler.level,
    }
    return key


def _add_handler(config: dict[str, Any], handler: logging.Handler) -> str:
    target = _target_of(handler) or {"class": "logging.StreamHandler"}
    formatter = (_is_plain_handler(handler) and handler.formatter) or logging.Formatter()
    key = str(len(config["handlers"]))
    style = {logging.StrFormatStyle: "{", logging.StringTemplateStyle: "$"}.get(
        type(formatter._style), "%"
    )
    config["formatters"][key] = {
        "format": formatter._fmt,
        "datefmt": formatter.datefmt,
        "style": style,
    }
    config["handlers"][key] = {**target, "level": handler.level, "formatter": key}
    return key


def _target_of(handler: logging.Handler) -> dict[str, object] | None:
    if type(handler) is logging.FileHandler:
        _switch_to_appending(handler)
        file = {"filename": handler.baseFilename, "encoding": handler.encoding}
        return {"class": "logging.FileHandler", "delay": True, **file}
    for name in ("stdout", "stderr"):
        if type(handler) is logging.StreamHandler and handler.stream is getattr(sys, name):
            return {"class": "logging.StreamHandler", "stream": f"ext://sys.{name}"}
    return None


def _switch_to_appending(handler: logging.FileHandler) -> None:
    """Reopens a handler's file for appending, so it does not overwrite what remote calls log."""
    if "a" not in handler.mode:
        truncated = handler.stream or handler._open()
        handler.mode = "a"
        handler.setStream(handler._open())
        truncated.close()
