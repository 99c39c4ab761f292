"""Repeats an array in joblib's calls, and gives a pool further functions. See sent-once.ts."""

from __future__ import annotations

import statistics
import time
from typing import Any

import joblib
import lull
import numpy as np
from sklearn.linear_model import Ridge


def traffic() -> int:
    print(flush=True)
    return int(input())


def row_sum(data: np.ndarray, row: int) -> float:
    return float(data[row].sum())


def repeated_array() -> str:
    def run(data: np.ndarray) -> None:
        calls = (joblib.delayed(row_sum)(data, row) for row in range(20))
        assert np.allclose(joblib.Parallel(backend="lull", n_jobs=2)(calls), data[:20].sum(axis=1))

    # This sends NumPy.
    run(np.ones((20, 1)))
    before = traffic()
    run(np.random.default_rng(0).random((500, 500)))
    return f"one array of 2 MB in 20 joblib calls: {(traffic() - before) / 1e6:.1f} MB"


def fitting(alpha: float) -> Any:
    """Each is a new function."""
    return lambda: float(Ridge(alpha).fit([[0], [1]], [0, 1]).coef_[0])


def further_functions() -> str:
    seconds = []
    with lull.Pool() as pool:
        for alpha in range(1, 11):
            began = time.perf_counter()
            slope = pool.apply(fitting(alpha))
            seconds.append(time.perf_counter() - began)
            assert np.isclose(slope, fitting(alpha)())
    first, second, *later = seconds
    return (
        f"functions on a pool with scikit-learn: the first {first:.1f} s, "
        f"the second {second:.2f} s, later ones {statistics.median(later):.2f} s"
    )


if __name__ == "__main__":
    print(repeated_array(), flush=True)
    print(further_functions(), flush=True)
