"""Makes `numpy.linalg` raise LinAlgError as it does on other machines.

Its routines report a failure by filling the result with NaN and setting a floating-point flag.
WebAssembly has no such flags, so the failure is recognised by the NaN.
"""

from __future__ import annotations

import importlib
import types
from typing import Any, Callable

_MATRIX_AXES = (-2, -1)
_INVALID_FLAG = 8


def raise_linalg_errors() -> None:
    import numpy

    linalg: Any = importlib.import_module("numpy.linalg._linalg")
    routines = linalg._umath_linalg

    def cannot(decompose: Callable[[Any], Any]) -> Callable[[Any], bool]:
        def has_failed(matrices: Any) -> bool:
            is_nan = numpy.isnan(decompose(matrices)).all(_MATRIX_AXES)
            return bool((is_nan & numpy.isfinite(matrices).all(_MATRIX_AXES)).any())

        return has_failed

    def has_nan(*arrays: Any) -> bool:
        return any(numpy.isnan(array).any() for array in arrays)

    def checked(routine: Callable[..., Any], has_failed: Callable[[Any], bool]) -> Any:
        def run(matrices: Any, *args: Any, **kwargs: Any) -> Any:
            result = routine(matrices, *args, **kwargs)
            outputs = result if isinstance(result, tuple) else (result,)
            if has_nan(*outputs) and numpy.geterr()["invalid"] == "call" and has_failed(matrices):
                numpy.geterrcall()("invalid value", _INVALID_FLAG)
            return result

        return run

    checks = {
        **dict.fromkeys(("inv", "solve", "solve1"), cannot(routines.inv)),
        "cholesky_lo": cannot(routines.cholesky_lo),
        "cholesky_up": cannot(routines.cholesky_up),
        **dict.fromkeys(("svd", "svd_f", "svd_s", "lstsq"), has_nan),
    }
    replaced = {name: checked(getattr(routines, name), check) for name, check in checks.items()}
    linalg._umath_linalg = types.SimpleNamespace(**{**vars(routines), **replaced})
