"""Squared distances between two sets. It follows `allpairs_distances` of Pyodide's benchmarks."""

import numpy as np

many, few = np.random.randn(100, 50), np.random.randn(40, 50)


def run() -> object:
    rows, columns = (np.einsum("ij,ij->i", points, points) for points in (many, few))
    return rows[:, None] + columns - 2 * np.dot(many, few.T)
