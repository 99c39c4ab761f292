"""Results as pickles, for `unpickle=True`. Loading one runs whatever its donor chooses."""

from __future__ import annotations

import contextlib
import io
import pickle
from collections.abc import Mapping
from typing import Any, Callable

from lull._base.file import File
from lull._values.encoder import reduce_library_value
from lull._values.msgpack import FloatBuffer
from lull._values.registry import UnsupportedValue, build

PICKLE_PROTOCOL = 5
UNSTABLE_PICKLES = ("array", "numpy", "pandas", "pathlib", "zoneinfo")
"""Libraries whose pickles depend on the version or the platform."""
_BUILD = "build"


def dump_result(value: Any, numbers: Mapping[int, int]) -> bytes:
    """`numbers` maps the id of each object that was sent with the job to its number."""
    output = io.BytesIO()
    try:
        _ResultPickler(output, numbers).dump(value)
    except Exception as error:
        raise UnsupportedValue(f"cannot be pickled ({error})") from None
    return output.getvalue()


def load_result(data: bytes, objects: Mapping[int, Any], builder: Callable[..., Any]) -> Any:
    class Unpickler(pickle.Unpickler):
        def persistent_load(self, key: Any) -> Any:
            return builder if key == _BUILD else objects[key]

    try:
        return Unpickler(io.BytesIO(data)).load()
    except (ImportError, AttributeError) as error:
        raise ValueError(f"{error}. Install the site's version of that package") from None


class _ResultPickler(pickle.Pickler):
    def __init__(self, output: io.BytesIO, numbers: Mapping[int, int]) -> None:
        super().__init__(output, PICKLE_PROTOCOL)
        self._numbers = numbers

    def persistent_id(self, value: Any) -> int | str | None:
        if value is build:
            return _BUILD
        # Other instances may have changed here, and so are copied.
        is_known = id(value) in self._numbers and (
            hasattr(value, "__qualname__") or type(value) is object
        )
        return self._numbers[id(value)] if is_known else None

    def reducer_override(self, value: Any) -> Any:
        if type(value) is FloatBuffer:
            return bytes, (value.data,)
        library = str(type(value).__module__).partition(".")[0]
        if library in UNSTABLE_PICKLES or isinstance(value, File):
            with contextlib.suppress(UnsupportedValue):
                if reduced := reduce_library_value(value):
                    return build, reduced
        return NotImplemented
