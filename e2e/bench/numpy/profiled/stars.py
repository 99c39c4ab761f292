"""Gravity between 25 stars, so the arrays are small. It follows `nbody` of NPBench."""

import numpy as np

masses = np.full((25, 1), 0.8)
start = np.random.rand(2, 25, 3)


def gaps_between(places: np.ndarray) -> list[np.ndarray]:
    return [places[:, axis] - places[:, axis, None] for axis in range(3)]


def pull(places: np.ndarray) -> np.ndarray:
    x, y, z = gaps = gaps_between(places)
    weights = x**2 + y**2 + z**2 + 0.01
    weights[weights > 0] = weights[weights > 0] ** -1.5
    return np.hstack([1.0 * (gap * weights) @ masses for gap in gaps])


def energy(places: np.ndarray, speeds: np.ndarray) -> float:
    x, y, z = gaps_between(places)
    nearness = np.sqrt(x**2 + y**2 + z**2)
    nearness[nearness > 0] = 1 / nearness[nearness > 0]
    return np.sum(masses * speeds**2) / 2 + np.sum(np.triu(-(masses * masses.T) * nearness, 1))


def run() -> object:
    places, speeds = start.copy()
    force, energies = pull(places), []
    for _ in range(40):
        speeds += force * 0.05 / 2
        places += speeds * 0.05
        force = pull(places)
        speeds += force * 0.05 / 2
        energies.append(energy(places, speeds))
    return energies
