"""Makes real and complex matrix products use SIMD. Pyodide's NumPy has no BLAS."""

from __future__ import annotations

from typing import Any, Callable

from lull_worker.numerics.native import Native

# For smaller factors, `dot` itself is faster than the detour.
_SMALL_SIZE = 16


def speed_up_products(native: Native) -> None:
    numpy = native.numpy
    for code, name in (("f", "Float32"), ("d", "Float64")):
        native.replace_loop(numpy.matmul, code, f"matmul{name}")
        native.replace_dot(code, f"dot{name}")
    for code, name in (("F", "Complex64"), ("D", "Complex128")):
        native.replace_loop(numpy.matmul, code, f"matmul{name}")

    def is_matrix_product(a: Any, b: Any, out: Any) -> bool:
        """Whether `matmul` accepts and returns just what `dot` does."""
        kind = type(a)
        if kind is not type(b) or (kind is not numpy.ndarray and kind is not numpy.matrix):
            return False
        if a.size < _SMALL_SIZE and b.size < _SMALL_SIZE:
            return False
        if (a.ndim, b.ndim) not in ((2, 2), (2, 1), (1, 2)) or a.shape[-1] != b.shape[0]:
            return False
        dtype = a.dtype if a.dtype is b.dtype else numpy.result_type(a, b)
        if dtype.char not in "fdFD":
            return False
        shape = a.shape[:-1] + b.shape[1:]
        return out is None or (
            type(out) is kind and out.flags.carray and (out.dtype, out.shape) == (dtype, shape)
        )

    def through_matmul(original: Any) -> Callable[..., Any]:
        """Otherwise `dot` computes one element at a time."""

        def dot(a: Any, b: Any, out: Any = None) -> Any:
            return numpy.matmul(a, b, out) if is_matrix_product(a, b, out) else original(a, b, out)

        return dot

    native.wrap_function(numpy.dot, through_matmul)
    native.wrap_method(numpy.ndarray, "dot", through_matmul)
