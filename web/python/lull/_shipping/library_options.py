"""Reads the current options of NumPy and pandas, such as print formats, to repeat on donors."""

from __future__ import annotations

import contextlib
import functools
import operator
import sys

from lull._shipping.steps import Step


def options_step(setter: str) -> Step | None:
    """Returns an object that, when a donor unpickles it, gives a library its local options.

    `setter` names the library's function for that, such as "numpy.set_printoptions". Returns None
    unless all of the options are plain data.
    """
    # Another version of the library may have other internals.
    with contextlib.suppress(AttributeError, KeyError):
        arguments, keywords = _OPTION_READERS[setter]()
        values = [*arguments, *keywords.values()]
        if all(type(one) in (type(None), bool, int, float, str) for one in values):
            return Step("library_options", setter, arguments, keywords)
    return None


def _print_options() -> tuple[list[object], dict[str, object]]:
    options = sys.modules["numpy"].get_printoptions()
    # `sys.maxsize` is the usual way to print whole arrays, and is smaller on donors.
    return [], {**options, "threshold": min(options["threshold"], 2**31 - 1)}


def _pandas_options() -> tuple[list[object], dict[str, object]]:
    config, pairs = sys.modules["pandas._config.config"], list[object]()
    for name, option in config._registered_options.items():
        # `get_option` would warn of each deprecated one.
        value = functools.reduce(operator.getitem, name.split("."), config._global_config)
        pairs += [name, value] if value != option.defval else []
    return pairs, {}


_OPTION_READERS = {"numpy.set_printoptions": _print_options, "pandas.set_option": _pandas_options}
