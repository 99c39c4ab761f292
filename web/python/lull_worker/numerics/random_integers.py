"""Draws default integers, or int64 for wider bounds. The numbers are the same in 32 and 64 bits.

Simulations draw one at a time, so the wrappers spell out their parameters, which is faster.
"""

from __future__ import annotations

from typing import Any, Callable

from lull_worker.numerics.native import Native


def adapt_random_integers(native: Native) -> None:
    numpy = native.numpy

    def wider(dtype: Any, error: ValueError) -> Any:
        if "out of bounds" not in str(error) or numpy.dtype(dtype).char != "l":
            raise error
        return numpy.int64

    def as_requested(drawn: Any, dtype: Any) -> Any:
        """NumPy draws default integers as `np.int32`."""
        if isinstance(drawn, int) or (dtype is int and type(drawn) is numpy.int64):
            return int(drawn) if dtype is int else drawn
        is_default = drawn.dtype.char == "i" and numpy.dtype(dtype).char == "l"
        return drawn.view(numpy.long) if is_default else drawn

    def of_random_state(original: Any) -> Callable[..., Any]:
        def randint(
            self: Any, low: Any, high: Any = None, size: Any = None, dtype: Any = int
        ) -> Any:
            try:
                drawn = original(self, low, high, size, dtype)
            except ValueError as error:
                drawn = original(self, low, high, size, wider(dtype, error))
            return drawn if type(drawn) is int else as_requested(drawn, dtype)

        return randint

    def of_generator(original: Any) -> Callable[..., Any]:
        def integers(
            self: Any,
            low: Any,
            high: Any = None,
            size: Any = None,
            dtype: Any = numpy.int64,
            endpoint: bool = False,
        ) -> Any:
            try:
                drawn = original(self, low, high, size, dtype, endpoint)
            except ValueError as error:
                drawn = original(self, low, high, size, wider(dtype, error), endpoint)
            return drawn if dtype is numpy.int64 else as_requested(drawn, dtype)

        return integers

    native.wrap_random("randint", of_random_state)
    native.wrap_method(numpy.random.Generator, "integers", of_generator)
