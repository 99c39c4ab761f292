"""Reads process-wide settings, such as `os.environ`, through which a call can affect later ones.

Settings that a library adds for itself are left out, so that an import does not count as a change.
"""

from __future__ import annotations

import builtins
import decimal
import locale
import logging
import os
import sys
import time
import warnings
from types import ModuleType
from typing import Callable

from lull._traces.ownership import is_own_namespace, loaded_namespace

# scikit-learn and threadpoolctl set these variables when they are imported.
_OPENMP_VARIABLES = ("KMP_DUPLICATE_LIB_OK", "KMP_INIT_AT_FORK")
_DECIMAL_SETTINGS = ("prec", "rounding", "Emin", "Emax", "capitals", "clamp")

_LIBRARY_SETTINGS: dict[str, tuple[str, Callable[[ModuleType], object]]] = {
    "NumPy's error state": ("numpy", lambda numpy: _float_error_actions(numpy.geterr())),
    "NumPy's print options": ("numpy", lambda numpy: numpy.get_printoptions()),
    "pandas' options": ("pandas._config.config", lambda config: config._global_config),
    "scikit-learn's configuration": ("sklearn._config", lambda config: config.get_config()),
    "Matplotlib's rcParams": (
        "matplotlib",
        # Matplotlib selects a backend on first use.
        lambda plots: [pair for pair in dict.items(plots.rcParams) if "backend" not in pair[0]],
    ),
    "pyplot's open figures": ("matplotlib._pylab_helpers", lambda plots: list(plots.Gcf.figs)),
    "mpmath's precision": ("mpmath", lambda mpmath: mpmath.mp.prec),
    "the settings of csv": ("_csv", lambda csv: [csv.field_size_limit(), csv.list_dialects()]),
    "the timeout of sockets": ("_socket", lambda socket: socket.getdefaulttimeout()),
}


def current_settings() -> dict[str, object]:
    """Returns the process-wide settings, by labels for the user such as "the recursion limit"."""
    context = decimal.getcontext()
    settings = {
        "os.environ": sorted(one for one in os.environ.items() if one[0] not in _OPENMP_VARIABLES),
        "the working folder": _setting_or_none(os.getcwd),
        "sys.path": sys.path,
        "sys.argv": sys.argv if type(sys.argv) is list else None,
        "the recursion limit": sys.getrecursionlimit(),
        "the limit on an integer's digits": getattr(sys, "get_int_max_str_digits", int)(),
        "the locale": locale.setlocale(locale.LC_ALL),
        "the time zone": [time.timezone, time.tzname],
        "the decimal context": [
            *(getattr(context, name) for name in _DECIMAL_SETTINGS),
            {signal for signal, is_trapped in context.traps.items() if is_trapped},
        ],
        "the filters of warnings": _general_warning_filters(),
        "the names in builtins": sorted(name for name in vars(builtins) if name[0] != "_"),
        **_logging_settings(),
    }
    for name, (module, read) in _LIBRARY_SETTINGS.items():
        if module in sys.modules:
            settings[name] = _setting_or_none(read, sys.modules[module])
    return settings


def _setting_or_none(read: Callable[..., object], *arguments: object) -> object:
    """Returns `read(*arguments)`, which reads a process-wide setting, or None if that fails.

    It can fail if the working folder was deleted, or if a library's internals have changed.
    """
    try:
        return read(*arguments)
    except (AttributeError, OSError):
        return None


def _float_error_actions(actions: dict[str, str]) -> dict[str, str]:
    """Filters the result of `numpy.geterr()`, dropping the entries that are "ignore" or "warn".

    Those two are equivalent on donors, where NumPy never warns of floating-point errors.
    """
    return {error: action for error, action in actions.items() if action not in ("ignore", "warn")}


def _general_warning_filters() -> list[object]:
    """Returns `warnings.filters`, without the filters that libraries seem to have added.

    A filter is taken for a library's if it names a message, a module or a custom category, unless
    its action is "error".
    """
    return [
        (action, message, category, module)
        for action, message, category, module, _ in warnings.filters
        if action == "error" or not (message or module or category.__module__ != "builtins")
    ]


def _logging_settings() -> dict[str, object]:
    """Returns the configuration of logging, with a separate entry for each logger of a library.

    Those are separate because a library configures its loggers when it is imported.
    """
    general: list[object] = [logging.root.manager.disable]
    settings: dict[str, object] = {"the configuration of logging": general}
    for name, logger in sorted({"": logging.root, **logging.root.manager.loggerDict}.items()):
        if isinstance(logger, logging.Logger):
            handlers = [
                (type(one), one.level, getattr(one.formatter, "_fmt", None))
                for one in logger.handlers
                if type(one) is not logging.NullHandler
            ]
            changes = logger.level, handlers, len(logger.filters), logger.disabled
            package = loaded_namespace(name.partition(".")[0])
            if package and not is_own_namespace(package):
                settings[f"the logger {name}"] = [logger.propagate, changes]
            elif any(changes) or not logger.propagate:
                general.append([name, logger.propagate, changes])
    return settings
