"""Estimates whether asking donors for help saves more time than it costs.

Costs and savings are measured in seconds of one local core.
"""

from __future__ import annotations

# These are the costs to the script and its gateway.
GATEWAY_SECONDS = 2.5
JOB_SECONDS = 0.25
SECONDS_PER_CALL = 0.002
SECONDS_PER_ROW = 20e-6
SECONDS_PER_PART = 0.04
OPEN_JOB_SHARE = 0.02
"""The local processor time that it costs to keep a job open on the network, per second."""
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
    """Returns the processor seconds needed to receive the result of a call that runs `seconds`."""
    return SECONDS_PER_PART * min(1, seconds / _PART_SECONDS)


def is_worth_sending(seconds: float, cost: float) -> bool:
    return seconds >= _CALL_PAYBACK * cost


class Payoff:
    """Weighs the work that donors could take over against the local time spent on asking them.

    One instance covers the whole script, so that the work of many short-lived pools adds up.
    """

    def __init__(self) -> None:
        self.computed = self.donated = self.spent = 0.0
        # It is updated whenever a pool becomes idle.
        self.in_earlier_rounds = 0.0
        """The seconds that local workers spent on earlier maps, used to predict further work."""

    def knows_pace(self, processes: int) -> bool:
        """Whether the workers have computed for long enough to tell how long calls take."""
        return self.computed >= _OBSERVED_SECONDS_MIN * processes

    def repays_start(self, processes: int, waiting: float, cost: float) -> bool:
        """Whether the script has enough work to justify the one-time `cost` of involving donors.

        `waiting` is the work queued for the `processes` workers. Both amounts are in seconds.
        """
        # Work in earlier maps counts one and a half times, because a script that has run many maps
        # tends to run more.
        expected = waiting + self.computed + self.in_earlier_rounds / 2
        return (
            self.knows_pace(processes)
            and expected >= _DONOR_DELAY_SECONDS * processes
            and expected >= _START_PAYBACK * cost
        )

    def allowance(self, waiting: float) -> float:
        """Returns how many more seconds of local time may be spent on sending calls to donors.

        This budget grows with the work that donors complete, and with the local work that is done
        or `waiting` in the queue.
        """
        return _RISKED_SHARE * (waiting + self.computed) + self.donated / 2 - self.spent
