"""Gives repeated identical calls sequence numbers that are the same in every run, for `resume=`."""

from __future__ import annotations

import collections

from lull._base.digests import digest_of
from lull._base.occurrences import Occurrences, Undo
from lull._protocol.call_context import CAPTURED, RANDOM_SOURCES
from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal


class CallNumbers:
    """Numbers calls that have the same code and arguments, so that each saves its own result."""

    def __init__(self, journal: Journal, command: str) -> None:
        self._command = command
        self._journal, self._occurrences = journal, Occurrences()
        self._first_turns: dict[str, str] = {}
        self._retried: dict[str, list[str]] = collections.defaultdict(list)
        """The loop iterations of interrupted or failed calls, by digest of code and arguments.

        The next identical call is treated as a retry, and is assigned to that iteration.
        """

    def take(self, call: CallIdentity) -> None:
        """Numbers a call among identical ones, so that the next run finds the same result for it.

        It sets `call.turn` and `call.occurrences`. The callbacks that it adds to `call.undo` free
        the numbers for a retry.
        """
        text, take = call.text, self._occurrences.take
        call.turn = self._retried[text].pop() if self._retried.get(text) else call.loops
        call.undo.append(lambda: self._retried[text].append(call.turn))
        unseeded = {name: self._command + call.turn for name in RANDOM_SOURCES if name != CAPTURED}
        for source, seed in {"": self._round_of(call), **unseeded, **call.seeds}.items():
            call.occurrences[source] = seed, take((text, source, seed), call.undo)
        if former := call.former:
            call.former = former._replace(call=f"{former.call}-{take(former.call, call.undo)}")

    def release(self, call: CallIdentity) -> None:
        """Frees a failed call's sequence numbers among identical calls, for its retry to take.

        The next run will look for the retry's result under those numbers. The failed call must not
        have changed any file.
        """
        run_undo_steps(call.undo[1:])
        del call.undo[1:]
        if self._first_turns.get(call.text) == call.turn:
            del self._first_turns[call.text]

    def _round_of(self, call: CallIdentity) -> object:
        """Returns the loop iteration, such as "replicate=2", if an earlier one made the same call.

        The two results are then saved apart. Otherwise it returns None, so that the result is still
        found if the next run makes the call in another iteration.
        """
        first = self._first_turns.setdefault(call.text, call.turn)
        for turn, label in ((first, None), (call.turn, call.turn)):
            key = round_key(call, turn)
            if first != call.turn and key not in self._journal:
                self._journal.put(key, label)
        return self._journal.get(key)


def round_key(call: CallIdentity, turn: str) -> str:
    return f"round:{digest_of(call.text, turn)}"


def run_undo_steps(steps: Undo) -> None:
    """Calls the callbacks in `steps` in reverse order, and empties the list."""
    while steps:
        steps.pop()()
