"""Loads pickled results, for `unpickle=True`. Loading one runs any code that its donor chooses."""

from __future__ import annotations

import io
import pickle
from collections.abc import Mapping
from typing import Any, Callable

PICKLE_PROTOCOL = 5
UNSTABLE_PICKLES = ("array", "numpy", "pandas", "pathlib", "zoneinfo")
"""The libraries whose pickles depend on the version or the platform, and so are not portable."""
BUILDER_ID = "build"


def load_result(data: bytes, objects: Mapping[int, Any], builder: Callable[..., Any]) -> Any:
    class Unpickler(pickle.Unpickler):
        def persistent_load(self, key: Any) -> Any:
            return builder if key == BUILDER_ID else objects[key]

    try:
        return Unpickler(io.BytesIO(data)).load()
    except (ImportError, AttributeError) as error:
        raise ValueError(f"{error}. Install the site's version of that package") from None
