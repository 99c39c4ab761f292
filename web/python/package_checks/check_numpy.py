"""The job that `lull check-packages` runs for NumPy."""

import numpy as np


def run(_: object) -> tuple[str, dict[str, tuple[object, object]]]:
    solution = np.linalg.solve([[3, 1], [1, 2]], [9, 8])
    return np.__version__, {
        "the 64-bit sum": (int(np.arange(100_000, dtype=np.int64).sum()), 4_999_950_000),
        "the linear system's solution": (solution.round(6).tolist(), [2, 3]),
        "the Fourier transform": (np.fft.fft([1, 0, -1, 0]).real.round(6).tolist(), [0, 2, 0, 2]),
        "the seeded random number": (round(np.random.default_rng(42).random(), 6), 0.773956),
        "the singular matrix's error": (singular_matrix_error(), "Singular matrix"),
    }


def singular_matrix_error() -> str:
    """WebAssembly has no floating-point flags, so this relies on lull_worker/linalg_errors.py."""
    try:
        np.linalg.inv([[1, 2], [2, 4]])
    except np.linalg.LinAlgError as error:
        return str(error)
    return "missing"
