"""What each process has read so far. Its later calls may use that unseen, through a cache."""

from __future__ import annotations

import collections
from collections.abc import Iterable

from lull._resume.file_ledger import CallTrace, FileLedger
from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal


class ReadLogs:
    """Hold the ledger's lock."""

    def __init__(self, journal: Journal, ledger: FileLedger) -> None:
        self._journal, self._ledger = journal, ledger
        self._entries: dict[str, set[tuple[str, str]]] = collections.defaultdict(set)
        self._confirmed: dict[str, list[CallIdentity]] = collections.defaultdict(list)
        """For the first entries of each log, the call of this run for which it held."""
        self._assumed: set[str] = set()

    def extend(self, reader: str, reads: Iterable[tuple[str, str]], call: CallIdentity) -> None:
        """By files with their states."""
        entries = self._entries[reader]
        for entry in reads:
            if entry not in entries:
                self._journal.put(f"read:{reader}:{len(entries)}", entry)
                if len(self._confirmed[reader]) == len(entries):
                    self._confirmed[reader].append(call)
                entries.add(entry)

    def assume(self, reader: str, paths: Iterable[str], call: CallIdentity) -> None:
        """For a reader whose reads cannot be seen. Only its first assumption counts."""
        if reader not in self._assumed:
            self._assumed.add(reader)
            files = (self._ledger.name_of(path) for path in paths)
            self.extend(reader, ((file, self._ledger.state_of(file)) for file in files), call)

    def length(self, reader: str) -> int:
        return len(self._entries[reader])

    def changed_file(self, reader: str, length: int, trace: CallTrace) -> str:
        """Checks an entry only until it holds, since the script may go on to change the file."""
        confirmed = self._confirmed[reader]
        # Before a retry, the user may have edited the files of the rewound calls.
        while confirmed and not confirmed[-1].undo:
            confirmed.pop()
        while (at := len(confirmed)) < length:
            if not (entry := self._journal.get(f"read:{reader}:{at}")):
                return str(self._journal.folder)
            if not self._ledger.could_cache(entry[0], entry[1], trace.context):
                return str(entry[0])
            confirmed.append(trace.call)
        return ""
