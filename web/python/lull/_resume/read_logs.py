"""Logs what each process has read, since its later calls may use that unseen, through a cache."""

from __future__ import annotations

import collections
from collections.abc import Iterable
from typing import Callable

from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal


class ReadLogs:
    """The append-only logs of the inputs that each local process, or a job's donors, have read.

    A later call may have used any of them through a cache. Each record is a flat list in which
    names and digests alternate. Callers hold the `resume=` folder's lock.
    """

    def __init__(self, journal: Journal) -> None:
        self._journal = journal
        self._entries: dict[str, set[tuple[str, str]]] = collections.defaultdict(set)
        self.lengths: collections.Counter[str] = collections.Counter()
        self._confirmed: dict[str, list[CallIdentity]] = collections.defaultdict(list)
        """For each log, the call of this run that wrote or checked each of its first records."""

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
        """Names a changed input in the first `length` records of a log, or returns "".

        A record that has passed once is not checked again, since the script may go on to change the
        input.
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
