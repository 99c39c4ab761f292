"""Carries the configuration of `logging` to donors, as a forked process inherits it."""

from __future__ import annotations

import logging
import sys
from typing import Any

from lull._base.errors import warn


def export_logging(is_passive: bool = False, has_folders: bool = True) -> dict[str, object]:
    """Returns the configuration of `logging` in the schema of `logging.config.dictConfig`.

    As a side effect, it reopens each exported `FileHandler` for appending, so that the handler does
    not overwrite what remote calls log. A handler that cannot be sent is left out, with a warning.

    With `is_passive`, nothing is reopened. Instead, a call fails if it logs to a handler that
    cannot be sent as it is. `has_folders` says that donors have this machine's paths.
    """
    config: dict[str, Any] = {"formatters": {}, "handlers": {}, "loggers": {}}
    for name, logger in {"": logging.root, **logging.root.manager.loggerDict}.items():
        # `LULL_DEBUG` must change neither a job's code nor a key of `resume=`.
        if isinstance(logger, logging.Logger) and name != "lull":
            keys = []
            for handler in logger.handlers:
                if isinstance(handler, logging.NullHandler):
                    continue
                if is_passive and not _travels_unchanged(handler, has_folders):
                    keys.append(_add_failing_handler(config, handler))
                elif key := _add_handler(config, handler):
                    keys.append(key)
            if keys or logger.level or not logger.propagate:
                settings = {"level": logger.level, "propagate": logger.propagate}
                config["loggers"][name] = {**settings, "handlers": keys}
    return {**config, "version": 1, "disable_existing_loggers": False}


def _travels_unchanged(handler: logging.Handler, has_folders: bool) -> bool:
    if type(handler) is logging.FileHandler and not (has_folders and "a" in handler.mode):
        return False
    has_plain_format = type(handler.formatter or logging.Formatter()) is logging.Formatter
    return has_plain_format and not handler.filters and _target_of(handler) is not None


def _add_failing_handler(config: dict[str, Any], handler: logging.Handler) -> str:
    """Adds a stand-in for a handler that cannot be sent. A call that logs to the stand-in fails."""
    key = str(len(config["handlers"]))
    config["handlers"][key] = {
        "()": "lull_worker.unsent_handler",
        "message": f"Donors cannot log to your {type(handler).__name__}.",
        "level": handler.level,
    }
    return key


def _add_handler(config: dict[str, Any], handler: logging.Handler) -> str | None:
    target, formatter = _target_of(handler), handler.formatter or logging.Formatter()
    if target is None or handler.filters or type(formatter) is not logging.Formatter:
        warn(f"Donors do not log to your {type(handler).__name__}. Create it in an initializer.")
        return None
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
