"""Turns scores into weights, in float32. It follows `softmax` of NPBench."""

import numpy as np

scores = np.random.default_rng(1).random((16, 16, 128, 128), np.float32)


def run() -> object:
    weights = np.exp(scores - scores.max(-1, keepdims=True))
    return weights / weights.sum(-1, keepdims=True)
