"""Two chemicals react and spread, in float32. It follows `grayscott` of Pyodide's benchmarks."""

import numpy as np


def spread(field: np.ndarray) -> np.ndarray:
    around = field[:-2, 1:-1] + field[2:, 1:-1] + field[1:-1, :-2] + field[1:-1, 2:]
    return around - 4 * field[1:-1, 1:-1]


def run() -> object:
    food, eater = np.zeros((2, 102, 102), np.float32)
    inner_food, inner_eater = food[1:-1, 1:-1], eater[1:-1, 1:-1]
    inner_food[:] = 1
    food[30:70, 30:70], eater[30:70, 30:70] = 0.5, 0.25
    for inner in (inner_food, inner_eater):
        inner += 0.15 * np.random.random(inner.shape)
    for _ in range(40):
        eaten = inner_food * inner_eater * inner_eater
        inner_food += 0.16 * spread(food) - eaten + 0.04 * (1 - inner_food)
        inner_eater += 0.08 * spread(eater) + eaten - 0.1 * inner_eater
    return eater
