"""Pickles variables that share memory, such as an array and its slice, so that they still do.

Pickle reaches arrays one by one, and cannot know which others will follow. So the loader gets a
block of memory for each buffer of the script, and each array becomes a view into that block. Only
the elements of those arrays are sent, and the rest of the block stays empty.
"""

from __future__ import annotations

import array
import bisect
import sys
from collections.abc import Iterable
from typing import Any

from lull._shipping.steps import Step
from lull._values.registry import UnsupportedValue

# This is the total for the blocks of views that cover less than half of theirs.
_SPARSE_BYTES_MAX = 64 * 2**20

_Reduction = tuple[Any, ...]


def _is_a(value: object, library: str, *names: str) -> bool:
    return any(type(value) is getattr(sys.modules.get(library), name, None) for name in names)


def views_in(value: Any) -> list[Any]:
    """Returns an array or a memoryview itself, or the arrays in which pandas keeps a value."""
    if _is_a(value, "pandas", "DataFrame", "Series"):
        return [values for values, _ in _numpy_blocks(value)]
    return [value] if type(value) is memoryview or _is_a(value, "numpy", "ndarray") else []


def _numpy_blocks(frame: Any) -> list[tuple[Any, Any]]:
    numpy = sys.modules["numpy"]
    blocks = (one for one in frame._mgr.blocks if isinstance(one.dtype, numpy.dtype))
    return [(numpy.asarray(one.values), one.mgr_locs) for one in blocks]


def owner_of(view: Any) -> Any:
    """Returns the array or buffer that holds a view's memory, or None if nothing can change it."""
    owner, ndarray = None, getattr(sys.modules.get("numpy"), "ndarray", ())
    # `as_strided` puts a DummyArray between a view and its base.
    while isinstance(view, (ndarray, memoryview)) or type(view).__name__ == "DummyArray":
        owner = view if isinstance(view, ndarray) else owner
        view = view.obj if isinstance(view, memoryview) else view.base
    if type(view) in (bytearray, array.array):
        return view
    is_foreign = view is not None and not (owner is not None and owner.flags.writeable)
    return None if is_foreign or type(view).__name__ == "mmap" else owner


def is_partial(view: Any) -> bool:
    """Whether a value is an array that does not cover the memory of its owner."""
    if not _is_a(view, "numpy", "ndarray") or (owner := owner_of(view)) is None:
        return False
    return not (view.flags.forc and view.nbytes == _size(owner))


def can_hold_views(value: Any) -> bool:
    return _is_a(value, "numpy", "ndarray") and value.flags.writeable and not is_partial(value)


def tied_to_others(kept: set[int], views: dict[int, list[Any]]) -> set[int]:
    """Returns those of the unchanged values in `kept` that must be sent again with the others.

    `views` has the arrays of all values, by id. An array that is sent can share the memory of one
    that donors keep only if that one covers all of it.
    """
    sent = (one for key in views.keys() - kept for one in views[key] if not _is_read_only(one))
    whole = (one for key in kept for one in views.get(key, ()) if id(one) == key)
    owners = owner_ids(sent) - owner_ids(filter(can_hold_views, whole))
    return {key for key in kept if owners & owner_ids(views.get(key, ()))}


def owner_ids(views: Iterable[Any]) -> set[int]:
    return {id(owner) for owner in map(owner_of, views) if owner is not None}


def _is_read_only(view: Any) -> Any:
    return view.readonly if type(view) is memoryview else not view.flags.writeable


def _size(owner: Any) -> Any:
    return owner.nbytes if hasattr(owner, "nbytes") else memoryview(owner).nbytes


def _address(view: Any) -> Any:
    if hasattr(view, "ctypes"):
        return view.ctypes.data
    import ctypes

    return ctypes.addressof(ctypes.c_char.from_buffer(view))


class SharedMemory:
    """Remembers the memory of the arrays in one pickle. The loader has those in `sent` already."""

    def __init__(self, sent: Iterable[Any] = ()) -> None:
        # By the id of each owner: what stands for its memory in the pickle, and the owner itself,
        # so that its id is not reused.
        self._blocks = {id(owner_of(one)): (one, one) for one in sent if can_hold_views(one)}
        self._copies: dict[int, tuple[list[int], list[int], list[Any]]] = {}
        self._sparse_bytes = 0

    def reduce(self, value: Any, copy: Any) -> Any:
        """Returns a reduce tuple that keeps what `value` shares. `copy` is one that does not."""
        if not views_in(value):
            return copy
        if hasattr(value, "iloc"):
            return _reduce_pandas(value, copy)
        if (owner := owner_of(value)) is None or not value.nbytes:
            return copy
        if not hasattr(owner, "dtype"):
            if getattr(owner, "typecode", "B") in "lLuw":
                raise UnsupportedValue("shares memory with an array of a C type. Copy it")
            self._blocks[id(owner)] = owner, owner
            if type(value) is memoryview:
                return _reduce_buffer_view(value, owner)
        elif type(value) is memoryview:
            return memoryview, (sys.modules["numpy"].asarray(value),)
        return self._reduce_array(value, owner, copy)

    def _reduce_array(self, value: Any, owner: Any, copy: _Reduction) -> _Reduction:
        key, size, has_objects = id(owner), _size(owner), value.dtype.hasobject
        # Pointers have another size on donors, so an array of objects is measured in elements.
        unit = value.itemsize if has_objects else 1
        if key in self._copies or (has_objects and not value.dtype == owner.dtype == object):
            return self._reduce_copy(value, owner, copy)
        if key not in self._blocks:
            sparse_bytes = self._sparse_bytes + (size if size > 2 * value.nbytes else 0)
            if sparse_bytes > _SPARSE_BYTES_MAX:
                return self._reduce_copy(value, owner, copy)
            self._sparse_bytes = sparse_bytes
            blank = Step("memory", size // unit, has_objects)
            self._blocks[key] = value if can_hold_views(value) else blank, owner
        block = self._blocks[key][0]
        if block is value:
            return copy
        elements = Step(*copy[1]) if type(block) is Step else value[None][:0].copy()
        offset = (_address(value) - _address(owner)) // unit
        layout = offset, value.shape, [stride // unit for stride in value.strides]
        return Step("view", block, *layout, elements, value.flags.writeable).then()

    def _reduce_copy(self, value: Any, owner: Any, copy: _Reduction) -> _Reduction:
        """Sends an array by itself. Copies that overlap are read-only, so that no write is lost."""
        starts, ends, arrays = self._copies.setdefault(id(owner), ([], [], []))
        reaches = [(length - 1) * stride for length, stride in zip(value.shape, value.strides)]
        start = _address(value) + sum(reach for reach in reaches if reach < 0)
        end = start + sum(map(abs, reaches)) + value.itemsize
        hit = slice(bisect.bisect_right(ends, start), bisect.bisect_left(starts, end))
        overlapping, arrays[hit] = arrays[hit], [value]
        starts[hit], ends[hit] = [min([start, *starts[hit]])], [max([end, *ends[hit]])]
        steps = [Step("read_only", one) for one in (*overlapping, value) if overlapping]
        return Step(*copy[1]).then(*steps)


def _reduce_buffer_view(view: memoryview, owner: Any) -> _Reduction:
    is_whole = view.nbytes == _size(owner)
    if not view.c_contiguous or (view.readonly and not is_whole) or view.format in "lLnNP":
        raise UnsupportedValue("is a memoryview whose shared memory cannot be sent. Copy it")
    start = 0 if is_whole else _address(view) - _address(owner)
    layout = slice(start, start + view.nbytes), view.format, view.shape
    return Step("buffer_view", owner, *layout, view.readonly).then()


def _reduce_pandas(value: Any, copy: _Reduction) -> _Reduction:
    _, _, columns, *labels = copy[1]
    blocks = _numpy_blocks(value)
    # pandas copies such a value before it writes to it, so the write is not shared.
    refs = [getattr(block, "refs", None) for block in value._mgr.blocks]
    copies_on_write = any(one is not None and one.has_reference() for one in refs)
    if value.ndim == 1:
        return Step("series", blocks[0][0], copies_on_write, *labels).then()
    blocks = [(values, list(positions)) for values, positions in blocks]
    placed = {at for _, positions in blocks for at in positions}
    blocks += [(column, [at]) for at, column in enumerate(columns) if at not in placed]
    return Step("frame", blocks, copies_on_write, *labels).then()
