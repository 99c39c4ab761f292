"""The model of outbreaks.ts in NumPy, which steps all outbreaks side by side."""

import numpy as np


def run(seed: int, task: object = None) -> int:
    generator, count = np.random.default_rng(seed), 20_000
    susceptible, infected = np.full(count, 2000.0), np.full(count, 5.0)
    while (is_active := infected > 0).any():
        odds = 1.8 * susceptible / 2000
        spreads = is_active & (generator.random(count) * (odds + 1) < odds)
        susceptible -= spreads
        infected += 2.0 * spreads - is_active
    return int((2000 - susceptible).sum())
