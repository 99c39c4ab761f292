"""One call of a pool that estimates pi, as in the book High Performance Python."""

import numpy as np


def run() -> object:
    across, up = (np.random.uniform(0, 1, 1_000_000) for _ in range(2))
    return np.sum(across * across + up * up <= 1)
