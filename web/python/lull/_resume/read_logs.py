"""Logs the inputs that each worker has read, since its later calls may use them from a cache."""

from __future__ import annotations

import collections
from collections.abc import Iterable
from typing import Callable

from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal


class ReadLogs:
    """Append-only logs of the inputs, such as files, that each local worker or donor job has read.

    A worker may cache what it reads, so a result depends on everything in the log up to its call.
    Each record is a flat list of alternating names and digests. Callers hold the `resume=` folder's
    lock.
    """

    def __init__(self, journal: Journal) -> None:
        self._journal = journal
        self._entries: dict[str, set[tuple[str, str]]] = collections.defaultdict(set)
        self.lengths: collections.Counter[str] = collections.Counter()
        # For each record that matches the present files, it holds the call that wrote or checked it
        # in this run.
        self._confirmed: dict[str, list[CallIdentity]] = collections.defaultdict(list)
        """The part of each worker's log of file reads that `resume=` need not check again."""

    def extend(self, log: str, reads: Iterable[tuple[str, str]], call: CallIdentity) -> None:
        entries, length = self._entries[log], self.lengths[log]
        if new := [entry for entry in reads if entry not in entries]:
            self._journal.put(f"read:{log}:{length}", [part for entry in new for part in entry])
            if len(self._confirmed[log]) == length:
                self._confirmed[log].append(call)
            entries.update(new)
            self.lengths[log] += 1

    def changed_input(
        self, log: str, length: int, call: CallIdentity, holds: Callable[[str, str], bool]
    ) -> str:
        """Returns the name of an input that has changed since it was logged, or "" if none has.

        It checks the first `length` records of the log with `holds(name, digest)`. A record that
        has passed once is not checked again, since the script itself may change the input later.
        """
        confirmed = self._confirmed[log]
        # Before a retry, the user may have edited the inputs of the rewound calls.
        while confirmed and not confirmed[-1].undo:
            confirmed.pop()
        while (at := len(confirmed)) < length:
            if not (parts := self._journal.get(f"read:{log}:{at}")):
                return str(self._journal.folder)
            for name, state in zip(parts[::2], parts[1::2]):
                if not holds(name, state):
                    return str(name)
            confirmed.append(call)
        return ""
