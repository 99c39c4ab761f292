"""Tells equal calls apart in the same way in every run."""

from __future__ import annotations

import collections

from lull._base.digests import digest_of
from lull._base.occurrences import Occurrences, Undo
from lull._protocol.call_context import CAPTURED, RANDOM_SOURCES
from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal


class CallNumbers:
    """Numbers the equal calls of a run, so that each has a saved result of its own."""

    def __init__(self, journal: Journal, command: str) -> None:
        self._command = command
        self._journal, self._occurrences = journal, Occurrences()
        self._first_turns: dict[str, str] = {}
        self._retried: dict[str, list[str]] = collections.defaultdict(list)
        """The loop iterations of interrupted or failed calls, which their retries take over."""

    def take(self, call: CallIdentity) -> None:
        """Gives a call its loop iteration (`turn`) and numbers among equal calls (`occurrences`).

        It adds to `call.undo` the steps that give them back for a retry.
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
        """Frees a failed call's numbers among equal calls. It must have changed no file.

        Its retry takes them, since the next run looks for the retry's result under those numbers.
        """
        run_undo_steps(call.undo[1:])
        del call.undo[1:]
        if self._first_turns.get(call.text) == call.turn:
            del self._first_turns[call.text]

    def _round_of(self, call: CallIdentity) -> object:
        """Returns the call's loop iteration if an equal call came in an earlier one, or else None.

        A call without such a predecessor may move to another iteration and keep its saved result.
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
    """Runs the steps of an undo list, last first, and empties the list."""
    while steps:
        steps.pop()()
