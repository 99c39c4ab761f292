"""Preserves the identity of NaN objects between the client and donors.

NaN is not equal to itself, so `x in [math.nan]` and dictionary lookups depend on its identity.
"""

from __future__ import annotations

import math
import sys
from collections.abc import Mapping
from typing import Any

_NUMPY_SUBSTITUTE = float("nan")


def is_nan(value: Any) -> bool:
    return type(value) is float and value != value


def nan_key(value: float, references: Mapping[int, int]) -> str | int | None:
    """Returns a key from which `nan_for` finds the same NaN object on the other side, or None.

    This keeps `x in [math.nan]` true, which relies on `is`. The key is "math" for `math.nan` and
    "numpy" for `numpy.nan`. Any other NaN is looked up in `references`, which maps the ids of the
    objects sent with the job to their serial numbers.
    """
    if value is math.nan:
        return "math"
    return "numpy" if value is _numpy_nan() else references.get(id(value))


def nan_for(key: str | int, objects: Mapping[int, Any]) -> Any:
    if isinstance(key, int):
        return objects[key] if is_nan(objects.get(key)) else float("nan")
    return {"math": math.nan, "numpy": _numpy_nan()}[key]


def _numpy_nan() -> float:
    return getattr(sys.modules.get("numpy"), "nan", _NUMPY_SUBSTITUTE)
