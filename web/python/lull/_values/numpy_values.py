"""NumPy values, in terms of its public API, because its pickles do not load across versions."""

from __future__ import annotations

import math
import sys
from typing import Any

from lull._errors import warn
from lull._modules import is_installed
from lull._values.msgpack import FloatBuffer
from lull._values.registry import NoneType, Reduced, UnsupportedValue, register, require_type

_BIT_GENERATORS = ("MT19937", "PCG64", "PCG64DXSM", "Philox", "SFC64")
# A string dtype can claim far more memory than its encoding takes.
_ARRAY_BYTES_MAX = 2**30
# A donor's default integer, which becomes the receiver's. Pages and older clients read an int32.
_DEFAULT_INTEGER = "=i4"


def has_builtin_equivalent(dtype: str) -> bool:
    """Whether a Python scalar can stand in for this one where NumPy is not installed."""
    return dtype in ("<f8", "<i8", "<i4", _DEFAULT_INTEGER, "|b1") or dtype.startswith("<U")


def reduce_numpy(value: Any) -> Reduced | None:
    numpy = sys.modules.get("numpy")
    kind = type(value)
    if numpy is None or not str(kind.__module__).startswith("numpy"):
        return None
    if kind is numpy.ndarray:
        order = "F" if value.flags.f_contiguous and not value.flags.c_contiguous else "C"
        name = _dtype_name(value.dtype) + _record_layout(value.dtype)
        return "numpy.array", name, value.shape, _elements(value), order
    if isinstance(value, numpy.void):
        return "numpy.view", numpy.asarray(value), "void"
    if isinstance(value, numpy.generic):
        item = value.astype("i8") if value.dtype.kind in "Mm" else value
        return "numpy.scalar", _dtype_name(value.dtype), item.item()
    if kind.__name__ in ("matrix", "memmap", "recarray"):
        return "numpy.view", numpy.asarray(value), kind.__name__
    if kind.__name__ == "MaskedConstant":
        return ("numpy.masked-constant",)
    if kind.__name__ == "MaskedArray":
        return "numpy.masked", numpy.asarray(value.data), value.mask, value.fill_value
    if isinstance(value, numpy.dtype) and value.names is None:
        return "numpy.dtype", _dtype_name(value)
    return _reduce_numpy_random(value)


def reduce_mapped_array(value: Any) -> Reduced | None:
    """An array whose writes reach a file travels read-only, because a donor's would be lost."""
    numpy = sys.modules.get("numpy")
    if numpy is None or type(value) not in (numpy.ndarray, numpy.memmap):
        return None
    owner = value
    while isinstance(owner.base, numpy.ndarray):
        owner = owner.base
    if not value.flags.writeable or getattr(owner, "mode", None) not in ("r+", "w+"):
        return None
    view = value.view()
    view.flags.writeable = False
    return "numpy.view", view, "read-only"


def _record_layout(dtype: Any) -> str:
    """The offsets of padded records, as a suffix of the dtype's name that older decoders ignore."""
    # The size of a pointer differs on donors.
    if dtype.names is None or dtype.hasobject:
        return ""
    offsets = ",".join(str(dtype.fields[name][1]) for name in dtype.names)
    is_packed = dtype == _numpy().dtype([(name, dtype[name]) for name in dtype.names])
    if dtype.isalignedstruct:
        return f" {offsets} aligned"
    return "" if is_packed else f" {offsets}"


def _dtype_name(dtype: Any) -> str:
    if dtype.char in "gG":
        raise UnsupportedValue("is a longdouble, whose format is not portable (use float64)")
    if _is_narrow_default(dtype):
        return _DEFAULT_INTEGER
    return "T" if dtype.kind == "T" else str(dtype.str)


def _is_narrow_default(dtype: Any) -> bool:
    """On donors, `long` is the default and `intc` an explicit int32 (lull_worker/numerics)."""
    is_donor = sys.platform == "emscripten" and _numpy().int32 is _numpy().intc
    return bool(is_donor and dtype.char == "l" and dtype.isnative)


def _field(records: Any, name: str) -> Any:
    """It must keep its size, and NumPy takes an "i4" among fields for the default integer."""
    field = records[name]
    return field.view("i") if _is_narrow_default(field.dtype) else field


def _elements(value: Any) -> Any:
    dtype = value.dtype
    if dtype.names is not None:
        return {name: _field(value, name) for name in dtype.names}
    if dtype.kind in "OSTU":
        return value.ravel().tolist()
    data = value.astype(dtype.newbyteorder("<"), copy=False).tobytes()
    return FloatBuffer(data, 4 if dtype.char in "fF" else 8) if dtype.char in "fFdD" else data


def _reduce_numpy_random(value: Any) -> Reduced | None:
    name = type(value).__name__
    if name == "Generator":
        return "numpy.Generator", value.bit_generator
    if name == "RandomState":
        return "numpy.RandomState", value.get_state(legacy=False)
    if name in _BIT_GENERATORS:
        return "numpy.BitGenerator", value.state, getattr(value, "seed_seq", None)
    if name == "SeedSequence":
        parts = value.entropy, value.spawn_key, value.pool_size, value.n_children_spawned
        return "numpy.SeedSequence", *parts
    return None


def _numpy() -> Any:
    import numpy

    return numpy


def _checked_dtype(name: str, count: int = 1) -> Any:
    dtype = _numpy().dtype({_DEFAULT_INTEGER: int, "<i4": "i"}.get(name, name))
    if dtype.names or dtype.shape or dtype.itemsize * count > _ARRAY_BYTES_MAX:
        raise ValueError("unexpected dtype")
    return dtype


def _build_array(name: str, shape: tuple[int, ...], elements: Any, order: str) -> Any:
    numpy = _numpy()
    if isinstance(elements, dict):
        result = _build_records(name, shape, elements)
    elif isinstance(elements, list):
        result = numpy.empty(len(elements), _checked_dtype(name, len(elements)))
        for index, element in enumerate(elements):
            result[index] = element
    else:
        # frombuffer refuses dtypes that hold pointers.
        dtype = _checked_dtype(name)
        stored = "<i4" if name == _DEFAULT_INTEGER else dtype.newbyteorder("<")
        result = numpy.frombuffer(elements, stored).astype(dtype)
    return numpy.asarray(result.reshape(shape), order=order)


def _build_records(layout: str, shape: tuple[int, ...], fields: dict[str, Any]) -> Any:
    numpy = _numpy()
    if any(require_type(f, numpy.ndarray).shape[: len(shape)] != shape for f in fields.values()):
        raise ValueError("the fields differ in shape")
    dtype = [(name, field.dtype, field.shape[len(shape) :]) for name, field in fields.items()]
    records = numpy.zeros(shape, _with_layout(numpy.dtype(dtype), layout, math.prod(shape)))
    for name, field in fields.items():
        records[name] = field
    return records


def _with_layout(packed: Any, layout: str, count: int) -> Any:
    name, *padding = layout.split()
    if not padding or packed.hasobject:
        return packed
    fields = {
        "names": packed.names,
        "formats": [packed[field] for field in packed.names],
        "offsets": [int(offset) for offset in padding[0].split(",")],
        "itemsize": _checked_dtype(name, count).itemsize,
    }
    return _numpy().dtype(fields, align="aligned" in padding)


def _build_scalar(name: str, item: Any) -> Any:
    if has_builtin_equivalent(name) and not is_installed("numpy"):
        warn("NumPy is not available here, so its scalars arrive as Python's own types.")
        return item
    return _numpy().array(item, _checked_dtype(name))[()]


def _build_view(base: Any, kind: str) -> Any:
    numpy = _numpy()
    require_type(base, numpy.ndarray)
    if kind == "void":
        return base[()]
    if kind == "read-only":
        base.flags.writeable = False
        return base
    classes = {"matrix": numpy.matrix, "memmap": numpy.memmap, "recarray": numpy.recarray}
    return base.view(classes[kind])


def _build_masked(*parts: Any) -> Any:
    numpy = _numpy()
    data, mask, fill = (require_type(p, (numpy.ndarray, numpy.generic, str)) for p in parts)
    return numpy.ma.MaskedArray(data, mask, fill_value=fill)


def _build_bit_generator(state: dict[str, Any], seeds: Any = None) -> Any:
    name = state["bit_generator"]
    # NumPy uses these positions as C array indexes without checking them.
    position, buffered = state["state"].get("pos", 0), state.get("buffer_pos", 0)
    if name not in _BIT_GENERATORS or position not in range(625) or buffered not in range(5):
        raise ValueError("malformed generator")
    require_type(seeds, (_numpy().random.SeedSequence, NoneType))
    generator = getattr(_numpy().random, name)(seeds or 0)
    generator.state = state
    return generator


def _build_generator(bits: Any) -> Any:
    return _numpy().random.Generator(require_type(bits, _numpy().random.BitGenerator))


def _build_random_state(state: dict[str, Any]) -> Any:
    generator = _numpy().random.RandomState(_build_bit_generator(state))
    generator.set_state(state)
    return generator


def _build_seed_sequence(entropy: Any, key: Any, pool_size: int, spawned: int) -> Any:
    if pool_size > 256:
        raise ValueError("malformed seed sequence")
    return _numpy().random.SeedSequence(
        entropy, spawn_key=key, pool_size=pool_size, n_children_spawned=spawned
    )


register("numpy.array", _build_array, str, tuple, (bytes, list, dict), str)
register("numpy.scalar", _build_scalar, str, (int, float, complex, str, bytes))
register("numpy.view", _build_view, object, str)
register("numpy.masked", _build_masked, object, object, object)
register("numpy.masked-constant", lambda: _numpy().ma.masked)
register("numpy.dtype", _checked_dtype, str)
register("numpy.Generator", _build_generator, object)
register("numpy.RandomState", _build_random_state, dict)
register("numpy.BitGenerator", _build_bit_generator, dict, object)
register("numpy.SeedSequence", _build_seed_sequence, object, tuple, int, int)
