"""Lets donors return Pillow images and SciPy sparse matrices without pickle, which is unsafe."""

from __future__ import annotations

import importlib
import re
import sys
from typing import Any

from lull._values.budget import Budget
from lull._values.numpy_values import PLAIN_ARRAY, PLAIN_VIEW, charge_arrays
from lull._values.registry import Reduced, register, require_type
from lull._values.shapes import INTEGER_TUPLE, LIST, OPAQUE_DICT, TUPLE, Elements, NoneType

_SPARSE_CLASS = re.compile(r"(coo|csc|csr)_(array|matrix)")


def reduce_library_result(value: Any) -> Reduced | None:
    kind: type = type(value)
    library = str(kind.__module__).partition(".")[0]
    if library == "scipy" and _SPARSE_CLASS.fullmatch(kind.__name__):
        indices = value.coords if value.format == "coo" else (value.indices, value.indptr)
        return "sparse matrix", kind.__name__, value.shape, value.data, (*indices,)
    if library == "PIL" and issubclass(kind, getattr(sys.modules.get("PIL.Image"), "Image", ())):
        pixels = value.tobytes()
        palette = value.palette and (value.palette.mode, value.getpalette(value.palette.mode))
        # The other entries are Pillow's own objects, and are dropped.
        info = {k: v for k, v in value.info.items() if _is_plain(v)}
        return "image", value.mode, value.size, pixels, palette, info
    return None


def _is_plain(value: Any) -> bool:
    if type(value) in (list, tuple):
        return all(_is_plain(part) for part in value)
    return type(value) in (NoneType, bool, int, float, str, bytes)


def _build_sparse(name: str, shape: tuple[int, ...], data: Any, indices: tuple[Any, ...]) -> Any:
    cls = getattr(importlib.import_module("scipy.sparse"), name)
    if name.startswith("coo"):
        return cls((data, indices), shape)
    first, pointers = indices
    matrix = cls((data, first, pointers), shape)
    # SciPy's compiled code trusts the indices, and checks their order only if there are entries.
    matrix.check_format(full_check=True)
    if (matrix.indptr[1:] < matrix.indptr[:-1]).any():
        raise ValueError("malformed sparse matrix")
    return matrix


def _build_image(mode: str, size: Any, pixels: bytes, palette: Any, info: Any) -> Any:
    width, height = size
    # Pillow allocates the image, with a pointer to each row, before it looks at the data.
    if max(width, 1) * max(height, 1) > 8 * len(pixels) + 2**20:
        raise ValueError("malformed image")
    image = importlib.import_module("PIL.Image").frombytes(mode, size, pixels)
    if palette is not None:
        image.putpalette(require_type(palette[1], list), require_type(palette[0], str))
    image.info = info
    return image


def _charge_sparse(budget: Budget, _name: str, _shape: Any, data: Any, indices: Any) -> None:
    charge_arrays(budget, data, *indices)


def _charge_image(budget: Budget, _mode: str, size: tuple[int, int], *_: Any) -> None:
    width, height = size
    budget.spend((width + 8) * height)


def register_library_results() -> None:
    numbers = (PLAIN_ARRAY, PLAIN_VIEW)
    sparse = _SPARSE_CLASS, INTEGER_TUPLE, numbers, Elements(TUPLE, numbers)
    register("sparse matrix", _build_sparse, *sparse, charge=_charge_sparse)
    palette = (Elements(TUPLE, (str, Elements(LIST, int))), NoneType)
    image = str, INTEGER_TUPLE, bytes, palette, OPAQUE_DICT
    register("image", _build_image, *image, charge=_charge_image)
