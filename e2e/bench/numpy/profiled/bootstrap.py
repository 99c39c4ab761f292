"""One call of a pool that bootstraps a median, as in the package montecarlino."""

import numpy as np

measured = np.random.rand(1000)


def run() -> object:
    return [np.median(row) for row in measured[np.random.randint(0, 1000, (500, 1000))]]
