"""The model of outbreaks.ts in plain Python, with fewer outbreaks."""

import random


def run(seed: int, task: object = None) -> int:
    draw, cases = random.Random(seed).random, 0
    for _ in range(2000):
        susceptible, infected = 2000, 5
        while infected:
            odds = 1.8 * susceptible / 2000
            if draw() * (odds + 1) < odds:
                susceptible, infected = susceptible - 1, infected + 1
            else:
                infected -= 1
        cases += 2000 - susceptible
    return cases
