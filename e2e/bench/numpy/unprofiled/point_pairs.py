"""One call of a pool that estimates pi from rows of two numbers, as in ACCRE's examples."""

import numpy as np


def run() -> object:
    squares = np.power(np.random.rand(10_000, 2), 2)
    return 4 * (squares.sum(1) <= 1).mean()
