"""Decides when donors repay what asking them costs. All amounts are seconds of one local core."""

from __future__ import annotations

# These are the costs to the script and its gateway.
GATEWAY_SECONDS = 2.5
JOB_SECONDS = 0.25
SECONDS_PER_CALL = 0.002
SECONDS_PER_ROW = 20e-6
SECONDS_PER_PART = 0.04
OPEN_JOB_SHARE = 0.02
"""The cost of keeping a job open, as a share of the time for which it is open."""
SECONDS_PER_BYTE = 0.25e-6

# A part is about a second of a donor's time, or one longer call.
_PART_SECONDS = 0.4
_ITEM_SECONDS = 0.1
_START_PAYBACK = 10
_CALL_PAYBACK = 4
# This share of the local work may be spent on sending calls that no donor returns.
_RISKED_SHARE = 0.02
# These two are wall times. The first calls are slowed by imports, and donors must load Python.
_OBSERVED_SECONDS_MIN = 2
_DONOR_DELAY_SECONDS = 6


def sending_cost(rows: int, size: float) -> float:
    """Returns the processor seconds that it takes to send `rows` calls of `size` bytes in all."""
    return SECONDS_PER_CALL + rows * SECONDS_PER_ROW + size * SECONDS_PER_BYTE


def rows_per_item(seconds_per_row: float) -> int:
    return max(1, round(_ITEM_SECONDS / (seconds_per_row or _ITEM_SECONDS)))


def receiving_cost(seconds: float) -> float:
    """Returns the processor seconds needed to receive the result of a call of `seconds` length."""
    return SECONDS_PER_PART * min(1, seconds / _PART_SECONDS)


def is_worth_sending(seconds: float, cost: float) -> bool:
    return seconds >= _CALL_PAYBACK * cost


class Payoff:
    """Weighs the work that donors could take over against the time that asking them costs.

    It covers a whole script, so that short pools add up.
    """

    def __init__(self) -> None:
        self.computed = self.donated = self.spent = 0.0
        self.in_earlier_rounds = 0.0
        """The seconds of local work that were done before a pool last ran out of calls."""

    def knows_pace(self, processes: int) -> bool:
        """Whether the workers have computed for long enough to tell how long calls take."""
        return self.computed >= _OBSERVED_SECONDS_MIN * processes

    def repays_start(self, processes: int, waiting: float, cost: float) -> bool:
        """Whether the script is long enough to repay the `cost` of starting to ask donors.

        Its length is estimated from the seconds of work that are `waiting` or done, on the pool's
        `processes`. Work in earlier maps counts one and a half times, because a script that has
        long worked in rounds tends to go on.
        """
        expected = waiting + self.computed + self.in_earlier_rounds / 2
        return (
            self.knows_pace(processes)
            and expected >= _DONOR_DELAY_SECONDS * processes
            and expected >= _START_PAYBACK * cost
        )

    def allowance(self, waiting: float) -> float:
        """Returns the seconds that may still be spent on sending calls to donors.

        That grows with the work that donors return. `waiting` is the seconds of work in the queue.
        """
        return _RISKED_SHARE * (waiting + self.computed) + self.donated / 2 - self.spent
