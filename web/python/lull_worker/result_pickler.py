"""Pickles a result for `unpickle=True`. The client loads it with `load_result`."""

from __future__ import annotations

import contextlib
import io
import pickle
from collections.abc import Mapping
from typing import Any

from lull._base.file import File
from lull._values.encoder import reduce_library_value
from lull._values.msgpack import FloatBuffer
from lull._values.registry import UnsupportedValue, build
from lull._values.result_pickles import BUILDER_ID, PICKLE_PROTOCOL, UNSTABLE_PICKLES


def dump_result(value: object, numbers: Mapping[int, int]) -> bytes:
    """Pickles a result. `numbers` maps the id of each object sent with the job to its number."""
    output = io.BytesIO()
    try:
        _ResultPickler(output, numbers).dump(value)
    except Exception as error:
        raise UnsupportedValue(f"cannot be pickled ({error})") from None
    return output.getvalue()


class _ResultPickler(pickle.Pickler):
    """Pickles a result, and refers by number to the functions, classes and sentinels of the job."""

    def __init__(self, output: io.BytesIO, numbers: Mapping[int, int]) -> None:
        super().__init__(output, PICKLE_PROTOCOL)
        self._numbers = numbers

    def persistent_id(self, value: object) -> int | str | None:
        if value is build:
            return BUILDER_ID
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
