"""Decides when donors repay what asking them costs. All amounts are seconds of one local core."""

from __future__ import annotations

import functools

# What the script and its gateway spend.
GATEWAY_SECONDS = 2.5
JOB_SECONDS = 0.25
SECONDS_PER_CALL = 0.002
SECONDS_PER_ROW = 20e-6
SECONDS_PER_PART = 0.04
OPEN_JOB_SHARE = 0.02
"""Of the time for which a job is open."""
SECONDS_PER_BYTE = 0.25e-6
SECONDS_PER_REPEATED_BYTE = 0.01e-6

# A part is about a second of a donor's time, or one longer call.
_PART_SECONDS = 0.4
_START_PAYBACK = 10
_CALL_PAYBACK = 4
# Of the local work, this much may go into calls that no donor returns.
_RISKED_SHARE = 0.02
# In wall time: the first calls are slowed by imports, and donors must load Python.
_OBSERVED_SECONDS_MIN = 2
_DONOR_DELAY_SECONDS = 6


def sending_cost(rows: int, unique_bytes: float, all_bytes: float) -> float:
    data = unique_bytes * SECONDS_PER_BYTE + all_bytes * SECONDS_PER_REPEATED_BYTE
    return SECONDS_PER_CALL + rows * SECONDS_PER_ROW + data


def receiving_cost(seconds: float) -> float:
    """For the result of a call that would take that long here."""
    return SECONDS_PER_PART * min(1, seconds / _PART_SECONDS)


def is_worth_sending(seconds: float, cost: float) -> bool:
    return seconds >= _CALL_PAYBACK * cost


class Payoff:
    def __init__(self, processes: int) -> None:
        self._processes = processes
        self.computed = self.donated = self.spent = 0.0

    def repays_start(self, waiting: float, running: float, cost: float) -> bool:
        """A script that has long worked in short rounds is likely to go on."""
        expected = waiting + self.computed / 2
        return (
            self.computed + running >= _OBSERVED_SECONDS_MIN * self._processes
            and expected >= _DONOR_DELAY_SECONDS * self._processes
            and expected >= _START_PAYBACK * cost
        )

    def allowance(self, waiting: float) -> float:
        """For sending further calls. It grows with what donors return."""
        return _RISKED_SHARE * (waiting + self.computed) + self.donated / 2 - self.spent


@functools.lru_cache(8)
def shared_payoff(_gateway: object, processes: int) -> Payoff:
    """The loops and graphs of a script have a dispatcher each, but share their jobs."""
    return Payoff(processes)


class Pace:
    """How long one function takes here. The first call of each process counts only at first."""

    def __init__(self, processes: int) -> None:
        self._cold_calls = processes
        self.rows, self._seconds, self._result_bytes = 0, 0.0, 0

    def record(self, rows: int, seconds: float, result_bytes: int) -> None:
        if self._cold_calls == 0:
            self.rows, self._seconds, self._result_bytes = 0, 0.0, 0
        self._cold_calls -= 1
        self.rows += rows
        self._seconds += seconds
        self._result_bytes += result_bytes

    def seconds_per_row(self, running_rows: int = 0, running_seconds: float = 0) -> float:
        """Calls that still run give a lower bound."""
        bound = (self._seconds + running_seconds) / (self.rows + running_rows or 1)
        return max(self._seconds / (self.rows or 1), bound)

    @property
    def result_bytes_per_row(self) -> float:
        return self._result_bytes / (self.rows or 1)
