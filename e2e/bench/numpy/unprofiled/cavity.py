"""A fluid in a box whose lid moves. It follows `cavity_flow` of NPBench."""

import numpy as np

gap, tick = 2 / 60, 0.1 / 3600
inner = np.s_[1:-1, 1:-1]
west, east, south, north = np.s_[1:-1, :-2], np.s_[1:-1, 2:], np.s_[:-2, 1:-1], np.s_[2:, 1:-1]
axes = (west, east), (south, north)


def slope(field: np.ndarray, axis: int) -> np.ndarray:
    before, after = axes[axis]
    return (field[after] - field[before]) / (2 * gap)


def moved(field: np.ndarray, flow: np.ndarray, push: np.ndarray) -> np.ndarray:
    result = field[inner] - tick * push
    for speed, (before, after) in zip(flow, axes):
        result = result - speed[inner] * tick / gap * (field[inner] - field[before])
        result = result + 0.1 * tick / gap**2 * (field[after] - 2 * field[inner] + field[before])
    return result


def run() -> object:
    flow, pressure = np.zeros((2, 61, 61)), np.zeros((61, 61))
    u, v = flow
    for _ in range(25):
        source = (slope(u, 0) + slope(v, 1)) / tick - 2 * slope(u, 1) * slope(v, 0)
        source = source - slope(u, 0) ** 2 - slope(v, 1) ** 2
        for _ in range(5):
            old = pressure.copy()
            around = (old[east] + old[west]) * gap**2 + (old[north] + old[south]) * gap**2
            pressure[inner] = around / (4 * gap**2) - gap**2 / 4 * source
            pressure[:, -1], pressure[:, 0] = pressure[:, -2], pressure[:, 1]
            pressure[0], pressure[-1] = pressure[1], 0
        former = flow.copy()
        for axis in (0, 1):
            flow[axis][inner] = moved(former[axis], former, slope(pressure, axis))
        u[-1] = 1
    return flow
