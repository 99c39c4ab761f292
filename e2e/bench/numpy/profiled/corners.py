"""Scores the corners of an image. It follows `harris` of Pyodide's benchmarks."""

import numpy as np

image = np.random.randn(512, 512)


def run() -> object:
    down, across = np.diff(image, axis=0)[:, 1:], np.diff(image, axis=1)[1:]
    first, second, mixed = down * down, across * across, down * across
    trace = first + second
    return first * second - mixed * mixed - 0.05 * trace * trace
