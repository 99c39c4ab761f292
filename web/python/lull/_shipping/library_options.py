"""Reads the current options of NumPy, pandas and scikit-learn, to repeat on donors."""

from __future__ import annotations

import contextlib
import functools
import operator
import re
import sys

from lull._shipping.steps import Step


def options_step(target: str) -> Step | None:
    """Returns an object that, when a donor unpickles it, gives a library its local options.

    `target` is what the script has used to set one, such as "numpy.printoptions". Returns None
    unless all of the options are plain data.
    """
    setter = next((name for name, use in _OPTION_USES.items() if re.match(use, target)), "")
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
        # A function that only formats numbers for the screen must not keep a job off donors.
        is_formatter = name == "display.float_format"
        pairs += [name, value] if value != option.defval and not is_formatter else []
    return pairs, {}


def _sklearn_options() -> tuple[list[object], dict[str, object]]:
    config = sys.modules["sklearn._config"]
    return [], dict(config.get_config().items() - config._global_config.items())


_OPTION_READERS = {
    "numpy.set_printoptions": _print_options,
    "pandas.set_option": _pandas_options,
    "sklearn.set_config": _sklearn_options,
}
_OPTION_USES = {
    "numpy.set_printoptions": r"numpy\.(set_)?printoptions",
    "pandas.set_option": r"pandas\.((re)?set_)?option",
    "sklearn.set_config": r"sklearn\.(set_config|config_context)",
}
