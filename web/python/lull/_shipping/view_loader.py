"""Rebuilds the arrays that share memory in a job's pickle (see shared_memory.py)."""

from __future__ import annotations

import weakref
from typing import Any

from lull._values.pandas_values import with_metadata


class ViewLoader:
    def memory(self, size: int, has_objects: bool) -> Any:
        import numpy

        return numpy.zeros(size, object if has_objects else "u1")

    def view(
        self, block: Any, offset: int, shape: Any, strides: Any, elements: Any, is_writable: bool
    ) -> Any:
        """Returns a view into `block`. If the block has its elements, `elements` is empty."""
        import numpy

        if elements.dtype.hasobject:
            strides = [stride * block.itemsize for stride in strides]
            view = numpy.lib.stride_tricks.as_strided(block.ravel("K")[offset:], shape, strides)
        else:
            view = numpy.ndarray(shape, elements.dtype, block, offset, strides)
        if elements.size:
            view[...] = elements
        return view if is_writable else self.read_only(view)

    def read_only(self, array: Any) -> Any:
        array.flags.writeable = False
        return array

    def buffer_view(self, owner: Any, part: slice, code: Any, shape: Any, is_fixed: bool) -> Any:
        view = memoryview(owner).cast("B")[part].cast(code, shape)
        return view.toreadonly() if is_fixed else view

    def series(self, values: Any, copies_on_write: bool, index: Any, name: Any, *rest: Any) -> Any:
        import pandas

        series = pandas.Series(values, index, values.dtype, name, copy=False)
        return self._complete(series, copies_on_write, rest)

    def frame(self, blocks: Any, copies_on_write: bool, index: Any, labels: Any, *rest: Any) -> Any:
        return self._complete(_frame_of(blocks, index, labels), copies_on_write, rest)

    def _complete(self, value: Any, copies_on_write: bool, metadata: tuple[Any, ...]) -> Any:
        if copies_on_write:
            # pandas copies before a write if another object has the same data, so one must live
            # as long as the value does.
            weakref.finalize(value, id, value.copy(deep=False))
        return with_metadata(value, *metadata)


def _frame_of(blocks: Any, index: Any, labels: Any) -> Any:
    """Returns a DataFrame that uses arrays without copying them, at the given positions."""
    import numpy
    import pandas

    try:
        from pandas.api.internals import create_dataframe_from_blocks
    except ImportError:
        # Before pandas 3, only single columns can be passed without a copy.
        columns = {
            at: pandas.Series(column, dtype=column.dtype, copy=False)
            for values, positions in blocks
            for at, column in zip(positions, values if values.ndim == 2 else [values])
        }
        frame = pandas.DataFrame(dict(sorted(columns.items())), copy=False)
        frame.index, frame.columns = index, labels
        return frame
    placed = [(values, numpy.array(positions, numpy.intp)) for values, positions in blocks]
    return create_dataframe_from_blocks(placed, index, labels)
