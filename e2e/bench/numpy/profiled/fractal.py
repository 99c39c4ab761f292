"""The Mandelbrot set, with masks. It follows `mandelbrot1` of NPBench."""

import numpy as np


def run() -> object:
    points = np.linspace(-1.75, 0.25, 125) + 1j * np.linspace(-1, 1, 125)[:, None]
    orbits, ages = np.zeros_like(points), np.zeros(points.shape, np.int64)
    for age in range(60):
        is_near = abs(orbits) < 2
        ages[is_near] = age
        orbits[is_near] = orbits[is_near] ** 2 + points[is_near]
    return ages
