"""Fits a line by least squares. It follows `lstsqr` of Pyodide's benchmarks."""

import numpy as np

causes, effects = np.random.rand(2, 500_000)


def run() -> object:
    centre, level = causes.mean(), effects.mean()
    offsets = causes - centre
    slope = (offsets * (effects - level)).sum() / (offsets**2).sum()
    return slope, level - slope * centre
