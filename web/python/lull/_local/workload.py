"""Keeps statistics on the calls of one function, over all pools of the script."""

from __future__ import annotations

from lull._checking.sampling import sample

# Each new report multiplies the weight of older ones by this, so slow first calls are soon
# forgotten.
_PACE_DECAY = 0.7
_FIRST_CHECKS_MAX = 3
# Each check wastes a donor's work, which matters if there are few calls.
_ANSWERS_PER_CHECK = 16
_FAILURES_TOLERATED = 8
_PAUSE_SECONDS_MIN = 10
_PAUSE_SECONDS_MAX = 3600


class Workload:
    """How long one function's calls take, and how well donors have done with them."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.local_reason = "Lull was still timing the first calls."
        """The latest reason why some of the calls were not offered to donors."""
        self.seconds = 0.0
        """The time that local workers have spent on the function."""
        self.argument_bytes = self.result_bytes = 0.0
        """Two averages per call, in bytes: the size of the arguments, and that of the result.

        Each is measured on the latest calls sent to or returned by donors, and is 0 until then.
        """
        self.submitted = self.answers = self.checks = self.used_rows = 0
        self.judged = 0
        """How many of the donors' results have been used or checked."""
        self.has_differed = self.was_offered = False
        self._recent_rows = self._recent_seconds = self._paused_until = 0.0
        self._credit = _FAILURES_TOLERATED

    @property
    def seconds_per_row(self) -> float:
        return self._recent_seconds / (self._recent_rows or 1)

    @property
    def is_local(self) -> bool:
        """Whether the function's calls must stay on this machine, for now or for good."""
        return self.has_differed or self.seconds < self._paused_until

    @property
    def needs_check(self) -> bool:
        """Whether a donor's next result must be checked by also running its calls locally."""
        # One to three are checked before any is used. The sample of the others grows ever more
        # slowly with the number that have arrived.
        count = min(self.answers // _ANSWERS_PER_CHECK, self.answers.bit_length())
        due = sum(position <= self.judged for position in sample(self.answers, count))
        return self.checks < min(1 + count, _FIRST_CHECKS_MAX) + due

    def note_check(self) -> None:
        self.checks, self.judged = self.checks + 1, self.judged + 1

    def record(self, rows: int, seconds: float) -> None:
        self.seconds += seconds
        self._recent_rows = self._recent_rows * _PACE_DECAY + rows
        self._recent_seconds = self._recent_seconds * _PACE_DECAY + seconds

    def note_gain(self) -> None:
        self._credit += 2

    def note_failure(self) -> bool:
        """Counts a donor's failed or rejected result, and returns whether there are too many."""
        self._credit -= 1
        return self._credit <= 0

    def pause(self) -> None:
        """Stops sending the function's calls to donors for a while.

        The pause is temporary because most problems are: the server may come back, a cache may fill
        up, or a missing file may be shared.
        """
        pause = min(_PAUSE_SECONDS_MIN + self.seconds, _PAUSE_SECONDS_MAX)
        self._paused_until, self._credit = self.seconds + pause, _FAILURES_TOLERATED
