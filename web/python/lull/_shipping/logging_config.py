"""Carries the configuration of `logging` to donors, as a forked process inherits it."""

from __future__ import annotations

import logging
import sys
from typing import Any

from lull._base.errors import warn


def export_logging() -> dict[str, Any]:
    """In the schema of `logging.config.dictConfig`."""
    config: dict[str, Any] = {"formatters": {}, "handlers": {}, "loggers": {}}
    for name, logger in {"": logging.root, **logging.root.manager.loggerDict}.items():
        if isinstance(logger, logging.Logger):
            keys = [key for handler in logger.handlers if (key := _add_handler(config, handler))]
            if keys or logger.level or not logger.propagate:
                settings = {"level": logger.level, "propagate": logger.propagate}
                config["loggers"][name] = {**settings, "handlers": keys}
    return {**config, "version": 1, "disable_existing_loggers": False}


def _add_handler(config: dict[str, Any], handler: logging.Handler) -> str | None:
    if isinstance(handler, logging.NullHandler):
        return None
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


def _target_of(handler: logging.Handler) -> dict[str, Any] | None:
    if type(handler) is logging.FileHandler:
        _switch_to_appending(handler)
        file = {"filename": handler.baseFilename, "encoding": handler.encoding}
        return {"class": "logging.FileHandler", "delay": True, **file}
    for name in ("stdout", "stderr"):
        if type(handler) is logging.StreamHandler and handler.stream is getattr(sys, name):
            return {"class": "logging.StreamHandler", "stream": f"ext://sys.{name}"}
    return None


def _switch_to_appending(handler: logging.FileHandler) -> None:
    """At its own offset it would overwrite the lines that calls append."""
    if "a" not in handler.mode:
        truncated = handler.stream or handler._open()
        handler.mode = "a"
        handler.setStream(handler._open())
        truncated.close()
