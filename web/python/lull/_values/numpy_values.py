"""Encodes and rebuilds NumPy values by its public API, as its pickles depend on the version."""

from __future__ import annotations

import array
import math
import re
import sys
from typing import Any

from lull._base.errors import warn
from lull._base.modules import is_installed
from lull._values.budget import Budget
from lull._values.instances import sequence_of
from lull._values.msgpack import FloatBuffer
from lull._values.registry import Reduced, UnsupportedValue, add_signature, register, require_type
from lull._values.shapes import (
    INTEGER_TUPLE,
    LIST,
    OPAQUE,
    OPAQUE_LIST,
    STR_SUBCLASS,
    Elements,
    Entries,
    NoneType,
    exact_str,
)

_BIT_GENERATORS = ("MT19937", "PCG64", "PCG64DXSM", "Philox", "SFC64")
# A string dtype can claim far more memory than its encoding takes.
_ARRAY_BYTES_MAX = 2**30
# Processing a seed word or a record field takes about as long as copying this many bytes.
_SEED_WORD_COST, _FIELD_COST = 1024, 2048
# The dtype name of a donor's default integer, which is decoded as the receiver's default integer.
# Web pages read it as int32.
_DEFAULT_INTEGER = "=i4"

# Kinds of value. NumPy may convert a plain array, but an object array has opaque elements.
PLAIN_ARRAY, OBJECT_ARRAY, PLAIN_VIEW = "plain array", "object array", "plain view"


def has_builtin_equivalent(dtype: str) -> bool:
    """Whether a Python scalar can replace a scalar of this dtype where NumPy is not installed."""
    return dtype in ("<f8", "<i8", "<i4", _DEFAULT_INTEGER, "|b1") or dtype.startswith("<U")


def reduce_numpy(value: Any) -> Reduced | None:
    numpy = sys.modules.get("numpy")
    kind = type(value)
    if numpy is None or not str(kind.__module__).startswith("numpy"):
        return None
    if kind is numpy.ndarray:
        order = "F" if value.flags.f_contiguous and not value.flags.c_contiguous else "C"
        name = _dtype_name(value.dtype) + _record_layout(value.dtype)
        return (
            "numpy.array",
            name,
            value.shape,
            _elements(value),
            order,
            *_dtype_options(value.dtype),
        )
    if isinstance(value, numpy.void):
        return "numpy.view", numpy.asarray(value), kind.__name__
    if isinstance(value, numpy.generic):
        item = value.astype("i8") if value.dtype.kind in "Mm" else value
        return "numpy.scalar", _dtype_name(value.dtype), item.item()
    if kind.__name__ in ("matrix", "memmap", "recarray"):
        return "numpy.view", numpy.asarray(value), kind.__name__
    if kind.__name__ == "MaskedConstant":
        return ("numpy.masked-constant",)
    if kind.__name__ == "MaskedArray":
        data = numpy.asarray(value.data) if type(value.data) is numpy.memmap else value.data
        return "numpy.masked", data, value.mask, value.fill_value
    if isinstance(value, numpy.dtype) and value.names is None:
        return "numpy.dtype", _dtype_name(value), *_dtype_options(value)
    return _reduce_numpy_random(value)


def reduce_mapped_array(value: Any) -> Reduced | None:
    """Encodes a writable memory-mapped array as read-only, or returns None for any other value.

    A donor's writes would never reach the file, so they should fail instead of being lost.
    """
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
    """Describes the padding of a structured dtype as text, so that the receiver can reproduce it.

    The text is appended to the dtype's name. It may be empty.
    """
    # The sizes of a pointer and of the default integer differ on donors.
    if dtype.names is None or dtype.hasobject or _has_narrow_default(dtype):
        return ""
    offsets = ",".join(str(dtype.fields[name][1]) for name in dtype.names)
    is_packed = dtype == _numpy().dtype([(name, dtype[name]) for name in dtype.names])
    if dtype.isalignedstruct:
        return f" {offsets} aligned"
    return "" if is_packed else f" {offsets}"


def _dtype_name(dtype: Any) -> str:
    if dtype.char in "gG":
        raise UnsupportedValue("is a longdouble, whose format is not portable (use float64)")
    if dtype.names and len(dtype.fields) > len(dtype.names):
        raise UnsupportedValue("has fields with titles (use only names)")
    if _is_narrow_default(dtype):
        return _DEFAULT_INTEGER
    return "T" if dtype.kind == "T" else str(dtype.str)


def _dtype_options(dtype: Any) -> list[dict[Any, Any]]:
    """Returns what a dtype's name omits, as a dictionary in a list, or else an empty list."""
    options = dict(dtype.metadata or {})
    if dtype.kind == "T":
        options = {} if dtype.coerce else {"coerce": False}
        if hasattr(dtype, "na_object"):
            options["na_object"] = dtype.na_object
    return [options] if options else []


def _is_narrow_default(dtype: Any) -> bool:
    """Whether `dtype` is a donor's 32-bit default integer, which the user gets as their default."""
    # On donors, `long` is the default and `intc` is an explicit int32 (see lull_worker/numerics).
    is_donor = sys.platform == "emscripten" and _numpy().int32 is _numpy().intc
    return bool(is_donor and dtype.char == "l" and dtype.isnative)


def _has_narrow_default(dtype: Any) -> bool:
    if dtype.names is None:
        return _is_narrow_default(dtype)
    return any(_has_narrow_default(dtype[name].base) for name in dtype.names)


def _elements(value: Any) -> Any:
    dtype = value.dtype
    if dtype.names is not None:
        return {name: value[name].copy() for name in dtype.names}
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


def array_of(elements: list[Any], dtype: Any) -> Any:
    """Returns a one-dimensional array of `elements`.

    Unlike `numpy.array`, it stores objects without checking whether they are sequences.
    """
    result = _numpy().empty(len(elements), dtype)
    for index, element in enumerate(elements):
        result[index] = element
    return result


def _with_options(dtype: Any, options: dict[str, Any] | None = None) -> Any:
    if options is None:
        return dtype
    return type(dtype)(**options) if dtype.kind == "T" else _numpy().dtype(dtype, metadata=options)


def _build_array(name: str, shape: Any, elements: Any, order: str, *options: Any) -> Any:
    numpy = _numpy()
    if isinstance(elements, dict):
        result = _build_records(name, shape, {exact_str(k): v for k, v in elements.items()})
        result = result.view(_with_options(result.dtype, *options)) if options else result
    elif isinstance(elements, list):
        result = array_of(elements, _with_options(_checked_dtype(name, len(elements)), *options))
    else:
        # frombuffer refuses dtypes that hold pointers.
        dtype = _checked_dtype(name)
        stored = "<i4" if name == _DEFAULT_INTEGER else dtype.newbyteorder("<")
        result = numpy.frombuffer(elements, stored).astype(_with_options(dtype, *options))
    return numpy.asarray(result.reshape(shape), order=order)


def _build_records(layout: str, shape: tuple[int, ...], fields: dict[str, Any]) -> Any:
    numpy = _numpy()
    if any(field.shape[: len(shape)] != shape for field in fields.values()):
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


def _build_dtype(name: str, *options: Any) -> Any:
    return _with_options(_checked_dtype(name), *options)


def _build_scalar(name: str, item: Any) -> Any:
    if has_builtin_equivalent(name) and not is_installed("numpy"):
        warn("NumPy is not available here, so its scalars arrive as Python's own types.")
        return item
    return _numpy().array(item, _checked_dtype(name))[()]


def _build_view(base: Any, kind: str) -> Any:
    numpy = _numpy()
    if kind in ("void", "record"):
        records = base if kind == "void" else base.view(numpy.recarray)
        return require_type(records[()], numpy.void, numpy.record)
    if kind == "read-only":
        base.flags.writeable = False
        return base
    classes = {"matrix": numpy.matrix, "memmap": numpy.memmap, "recarray": numpy.recarray}
    return base.view(classes[kind])


def _build_masked(data: Any, mask: Any, fill: Any) -> Any:
    # A cast would call the methods of the objects.
    if type(fill) is not str and fill.dtype.hasobject and fill.dtype != data.dtype:
        raise ValueError("malformed fill value")
    return _numpy().ma.MaskedArray(data, mask, fill_value=fill)


def _build_bit_generator(state: dict[str, Any], seeds: Any = None) -> Any:
    name = state["bit_generator"]
    # NumPy uses these positions as C array indexes without checking them.
    position, buffered = state["state"].get("pos", 0), state.get("buffer_pos", 0)
    if name not in _BIT_GENERATORS or position not in range(625) or buffered not in range(5):
        raise ValueError("malformed generator")
    generator = getattr(_numpy().random, name)(seeds or 0)
    generator.state = state
    return generator


def _build_random_state(state: dict[str, Any]) -> Any:
    generator = _numpy().random.RandomState(_build_bit_generator(state))
    generator.set_state(state)
    return generator


def _build_seed_sequence(entropy: Any, key: Any, pool_size: int, spawned: int) -> Any:
    if pool_size > 256:
        raise ValueError("malformed seed sequence")
    return _numpy().random.SeedSequence(
        _plain_seed(entropy),
        spawn_key=_plain_seed(key),
        pool_size=pool_size,
        n_children_spawned=spawned,
    )


def _plain_seed(seed: Any) -> Any:
    """Returns an equivalent seed in which subclasses of built-in types are replaced by their bases.

    A seed may be any nested sequence of integers, such as a named tuple.
    """
    numpy, cls = _numpy(), type(seed)
    if cls is numpy.ndarray:
        return _plain_seed(seed.tolist()) if seed.dtype.hasobject else seed
    if cls in (bool, range, bytes, bytearray, array.array) or issubclass(cls, numpy.integer):
        return seed
    if issubclass(cls, (list, tuple)):
        words = sequence_of(seed)
        return type(words)(_plain_seed(word) for word in words)
    return exact_str(seed) if issubclass(cls, str) else int.__int__(seed)


def _charge_seeds(budget: Budget, *seeds: Any) -> None:
    for seed in seeds:
        cls = type(seed)
        budget.spend(_SEED_WORD_COST)
        if issubclass(cls, (list, tuple)):
            _charge_seeds(budget, *sequence_of(seed))
        elif cls is _numpy().ndarray:
            budget.spend(_SEED_WORD_COST * math.prod(side or 1 for side in seed.shape))
            charge_arrays(budget, seed)
            if seed.dtype.hasobject:
                _charge_seeds(budget, seed.tolist())
        elif cls in (range, bytes, bytearray, array.array):
            budget.spend(_SEED_WORD_COST * len(seed))
        elif issubclass(cls, int):
            # NumPy splits a large integer into words by repeated division.
            budget.spend((int.bit_length(seed) // 16) ** 2)


def charge_arrays(budget: Budget, *arrays: Any) -> None:
    """Deducts the size in bytes of each of `arrays` from the budget for decoding a result.

    Call it before building a value, such as a DataFrame, that may copy these decoded arrays.
    """
    # An array may be an alias, which takes few bytes to encode however large the array is.
    for values in arrays:
        if hasattr(values, "itemsize"):
            budget.spend(max(values.size, 1) * max(values.itemsize, 1))
            _charge_fields(budget, values.dtype)
        else:
            budget.spend(8 * len(values))


def _charge_fields(budget: Budget, dtype: Any) -> None:
    """Deducts each field of a structured dtype from the memory that decoding a result may use."""
    # Through aliases, nested records can have exponentially many fields, even if they hold no data.
    for name in getattr(dtype, "names", None) or ():
        budget.spend(_FIELD_COST + math.prod(dtype[name].shape))
        _charge_fields(budget, dtype[name].base)


def _charge_array(budget: Budget, name: str, shape: Any, elements: Any, *_: Any) -> None:
    if type(elements) is list:
        budget.spend(len(elements) * _checked_dtype(name).itemsize)
    elif type(elements) is dict:
        budget.spend(math.prod(shape) * max(_checked_dtype(name.split()[0]).itemsize, 1))
        charge_arrays(budget, *elements.values())


def _charge_scalar(budget: Budget, name: str, _item: Any) -> None:
    if name[1] in "SU":
        budget.spend(4 * int(name[2:]))


_SCALAR_DTYPE = re.compile(r"[<>|=]([biufcSU]\d+|[Mm]8(\[([1-9]\d*)?[a-zA-Z]+\])?)")
_PLAIN_DTYPE = (_SCALAR_DTYPE, re.compile(r"[<>|]V\d+"))
_STRING_DTYPE, _VARIABLE_STRING = re.compile(r"[<>|][SU]\d+"), re.compile("T")
_OBJECT_DTYPE = re.compile(r"\|O")
_RECORD_DTYPE = re.compile(r"\|V\d+( [\d,]*( aligned)?)?")
_STRING_LIST = Elements(LIST, (str, bytes, float, NoneType, "pandas.missing"))
# NumPy only stores metadata, but it converts and compares the options of a StringDType.
_METADATA = Entries(str, OPAQUE)
_TEXT_OPTIONS = Entries(str, (bool, str, float, NoneType, "pandas.missing"))
_ANY_ARRAY = (PLAIN_ARRAY, OBJECT_ARRAY)
_MASK = (PLAIN_ARRAY, PLAIN_VIEW, "numpy.scalar")
_FILL_VALUE = (str, *_MASK, OBJECT_ARRAY, "object record")
_GENERATOR_STATE = Entries(str, (str, int, float, PLAIN_ARRAY, Entries(str, (int, PLAIN_ARRAY))))


def _array_signature(dtype: Any, elements: Any, kind: str, options: Any = _METADATA) -> None:
    shapes = dtype, INTEGER_TUPLE, elements, str
    register(
        "numpy.array", _build_array, *shapes, kind=kind, charge=_charge_array, optional=options
    )


_array_signature(_PLAIN_DTYPE, bytes, PLAIN_ARRAY)
_array_signature(_STRING_DTYPE, _STRING_LIST, PLAIN_ARRAY)
_array_signature(_VARIABLE_STRING, _STRING_LIST, PLAIN_ARRAY, _TEXT_OPTIONS)
_array_signature(_OBJECT_DTYPE, OPAQUE_LIST, OBJECT_ARRAY)
_array_signature(_RECORD_DTYPE, Entries(STR_SUBCLASS, PLAIN_ARRAY), PLAIN_ARRAY)
_array_signature(_RECORD_DTYPE, Entries(STR_SUBCLASS, _ANY_ARRAY), OBJECT_ARRAY)
register(
    "numpy.scalar",
    _build_scalar,
    _SCALAR_DTYPE,
    (bool, int, float, "complex", str, bytes),
    charge=_charge_scalar,
)
register("numpy.view", _build_view, PLAIN_ARRAY, str, kind=PLAIN_VIEW)
add_signature("numpy.view", OBJECT_ARRAY, re.compile("void|record"), kind="object record")
add_signature("numpy.view", (OBJECT_ARRAY, PLAIN_VIEW), str)
register(
    "numpy.masked",
    _build_masked,
    (*_ANY_ARRAY, PLAIN_VIEW),
    _MASK,
    _FILL_VALUE,
    charge=charge_arrays,
)
register("numpy.masked-constant", lambda: _numpy().ma.masked)
register("numpy.dtype", _build_dtype, _VARIABLE_STRING, optional=_TEXT_OPTIONS)
register(
    "numpy.dtype", _build_dtype, (_PLAIN_DTYPE, _STRING_DTYPE, _OBJECT_DTYPE), optional=_METADATA
)
register("numpy.Generator", lambda bits: _numpy().random.Generator(bits), "numpy.BitGenerator")
register("numpy.RandomState", _build_random_state, _GENERATOR_STATE)
register(
    "numpy.BitGenerator", _build_bit_generator, _GENERATOR_STATE, ("numpy.SeedSequence", NoneType)
)
register("numpy.SeedSequence", _build_seed_sequence, OPAQUE, OPAQUE, int, int, charge=_charge_seeds)
