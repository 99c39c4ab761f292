"""Simulates eight local cores beside donated ones, by the client's own rules and costs.

Time is virtual, and the costs are taken from the local cores. Donors have a fifth to three fifths
of native speed.
"""

from __future__ import annotations

import heapq
import random
import statistics

from lull._local import payoff

PROCESSES = 8
CALLS, MEAN_SECONDS, BYTES_PER_CALL = 2000, 5, 1000
DONOR_START_SECONDS = 10
# With 2 000 calls, the donors' results with these numbers are checked by a local run.
SAMPLES = {1, 16, 32, 128, 512}
SEEDS = 30


def finish_time(costs: list[float], speeds: list[float]) -> float:
    rules, front, back = payoff.Payoff(), 0, len(costs) - 1
    free = [(0.0, 0.0)] * PROCESSES  # Each core has a time, and a speed if it is donated.
    returns: dict[int, float] = {}
    owed, asked_at, end = 0.0, None, 0.0
    while free:
        now, speed = heapq.heappop(free)
        if speed and back >= front + PROCESSES:
            done = now + costs[back] / speed
            returns[back] = float("inf") if len(returns) + 1 in SAMPLES else done
            owed += payoff.receiving_cost(costs[back])
            back -= 1
            heapq.heappush(free, (done, speed))
        elif not speed:
            while returns.get(front, float("inf")) <= now:
                front += 1
            if front == len(costs):
                end = max(end, now)
                continue
            rules.computed, waiting = now * PROCESSES, sum(costs[front:]) if not asked_at else 0
            if (
                speeds
                and not asked_at
                and rules.repays_start(PROCESSES, waiting, payoff.GATEWAY_SECONDS)
            ):
                asked_at = now
                owed += payoff.GATEWAY_SECONDS
                owed += len(costs) * payoff.sending_cost(1, BYTES_PER_CALL)
                for one in speeds:
                    heapq.heappush(free, (now + DONOR_START_SECONDS, one))
            share = payoff.OPEN_JOB_SHARE / PROCESSES if asked_at else 0
            heapq.heappush(free, (now + costs[front] * (1 + share) + owed, 0))
            front, owed = front + 1, 0
    return end


def share_of_local_time(donated_cores: int, seed: int) -> float:
    rng = random.Random(seed)
    costs = [rng.expovariate(1 / MEAN_SECONDS) for _ in range(CALLS)]
    speeds = [rng.uniform(0.2, 0.6) for _ in range(donated_cores)]
    return finish_time(costs, speeds) / finish_time(costs, [])


if __name__ == "__main__":
    for cores in (8, 24):
        mean = statistics.mean(share_of_local_time(cores, seed) for seed in range(SEEDS))
        print(f"{PROCESSES} cores here and {cores} donated, simulated: {mean:.2f} of the time")
