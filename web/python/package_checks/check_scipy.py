"""The job that `lull check-packages` runs for SciPy."""

import math

import scipy
from scipy import integrate, linalg, optimize, sparse, stats
from scipy.sparse.linalg import spsolve


def run(_: object) -> tuple[str, dict[str, tuple[object, object]]]:
    matrix = [[2.0, 1.0], [1.0, 2.0]]
    minimum = optimize.minimize(lambda x: (x[0] - 3) ** 2, [0], method="L-BFGS-B")
    solution = spsolve(sparse.csc_array(matrix), [4, 5])
    return scipy.__version__, {
        "the spectrum": (linalg.eigvalsh(matrix).round(6).tolist(), [1, 3]),
        "the integral": (round(integrate.quad(math.sin, 0, math.pi)[0], 6), 2),
        "the minimum": (minimum.x.round(3).tolist(), [3]),
        "the sparse system's solution": (solution.round(6).tolist(), [1, 2]),
        "the binomial probability": (round(float(stats.binom.cdf(1, 4, 0.5)), 6), 5 / 16),
    }
