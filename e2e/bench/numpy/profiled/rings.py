"""The mean brightness in each ring of a detector. It follows `azimint_naive` of NPBench."""

import numpy as np

brightness, radii = np.random.rand(2, 400_000)


def run() -> object:
    width = radii.max() / 1000
    return [
        brightness[(ring * width <= radii) & (radii < (ring + 1) * width)].mean()
        for ring in range(0, 1000, 50)
    ]
