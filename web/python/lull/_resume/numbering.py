"""Tells equal calls apart in the same way in every run."""

from __future__ import annotations

import collections

from lull._base.occurrences import Occurrences, Undo
from lull._protocol.call_context import CAPTURED, RANDOM_SOURCES
from lull._resume.identity import CallIdentity


class CallNumbers:
    def __init__(self) -> None:
        self._occurrences = Occurrences()
        self._retried: dict[str, list[str]] = collections.defaultdict(list)
        """The turns of rewound calls, which their retries take over."""

    def take(self, call: CallIdentity) -> None:
        text, take = call.code.digest + call.arguments, self._occurrences.take
        if self._retried.get(text):
            call.loops = self._retried[text].pop()
        call.undo.append(lambda: self._retried[text].append(call.loops))
        unseeded = {name: call.loops for name in RANDOM_SOURCES if name != CAPTURED}
        for source, seed in {"": None, **unseeded, **call.seeds}.items():
            call.occurrences[source] = seed, take((text, source, seed), call.undo)
        if former := call.former:
            call.former = former._replace(call=f"{former.call}-{take(former.call, call.undo)}")


def give_back(steps: Undo) -> None:
    while steps:
        steps.pop()()
