"""Defines what a pool's worker may ask of the script's process, and what it gets in reply."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from typing import Protocol

from lull._local.messages import CodeUpdate, EncodedCalls, PackedResult, PollReply, Printed, Scope
from lull._local.origin import OriginDigests
from lull._local.worker_files import FileUse
from lull._protocol.effects import Effects

USE_ANSWER, CHECK_ANSWER, DROP_ANSWER = range(3)


class ScriptRequests(Protocol):
    """A worker calls these methods on its `Link`, and its `WorkerSession` answers them."""

    def poll(self, id: int, row: int) -> PollReply:
        """Records that the worker has reached call number `row` of task `id`, and replies to it.

        The reply may cancel the task, deliver a donor's result for the call, or ask the worker to
        serialize waiting calls for donors.
        """

    def report_work(self, id: int, rows: int, seconds: float) -> None: ...

    def offer(self, encoded: EncodedCalls | None) -> None: ...

    def refuse(self, id: int, start: int, reason: str) -> None:
        """Handles a worker's rejection of a donor's result, for task `id`'s calls from `start`.

        The worker runs those calls itself. This logs `reason` and counts a failure for the
        function. After too many failures, its calls are kept from donors for a while.
        """

    def accept(self, id: int, start: int, effects: Effects, seconds: float) -> int:
        """Tells a worker whether to use a donor's result, spot-check it by rerunning, or drop it.

        If it is to be used, this writes its output files. `seconds` is the time that the worker has
        spent on validating it.
        """

    def report_check(
        self, id: int, difference: str, has_compared: bool = True, omissions: Iterable[str] = ()
    ) -> int:
        """Records the outcome of rerunning a donor's calls locally to compare the results.

        `difference` describes the mismatch, and is "" if there was none. Returns how many of the
        donors' results the script has already used.
        """

    def keep_local(self, id: int, reason: str) -> None:
        """Stops sending the function of task `id` to donors for a while, and tells the user why.

        A worker calls this if it finds that a call has a side effect or cannot be serialized.
        """

    def say(self, line: str) -> None: ...

    def print(self, printed: Printed) -> None: ...

    def report_origin(self, digests: OriginDigests) -> CodeUpdate | None:
        """Takes a spawned worker's variables, and returns what it needs for the initializer."""

    def route(self, id: int, is_helper: bool) -> tuple[Scope, CodeUpdate | None]:
        """Returns the settings for running task `id`, and any of its code that the worker lacks."""

    def run_in_helper(self, id: int) -> PackedResult:
        """Runs task `id` in a process of its route's extra pool, and returns the result.

        The pool's own worker, which cannot load the task's code, waits meanwhile.
        """

    def begin_saved(self, id: int) -> bool:
        """Begins task `id` under `resume=`, and returns whether the worker must run it.

        If an earlier run saved the task's result, this replays the result and returns False.
        """

    def permit(self, use: FileUse) -> str | None:
        """Records for `resume=` that the running task is about to use a file.

        Returns "" if the use is allowed, the reason if it is forbidden, and None if no task is
        being recorded.
        """

    def end_saved(
        self, result: PackedResult, drawn: Collection[str], uses: Iterable[FileUse]
    ) -> None:
        """Saves the result of the task that the worker has just run, for `resume=`.

        `drawn` names the sources of random numbers that the task used. `uses` lists its other
        inputs, such as environment variables.
        """
