"""Builds a donor's chain of reports on the files that it used (lull/_protocol/use_chain.py)."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from lull._protocol.use_chain import CHAIN_START, link_digest


class UseChain:
    """Collects the output files that a donor uses, to report with each result for `resume=`."""

    def __init__(self, is_checked: bool) -> None:
        self._is_checked = is_checked
        self._head = CHAIN_START
        self._linked: set[str] = set()
        self._pending: set[str] = set()

    def add(self, uses: Iterable[str]) -> None:
        self._pending.update(use for use in uses if use not in self._linked)

    def take_link(self) -> Sequence[str]:
        """Returns the report to send with the donor's next result: `[previous_hash, *new_uses]`.

        `new_uses` are the file uses, such as "read:out/a", added since this method was last called.
        `previous_hash` identifies the report returned then, so that the client can look up the
        earlier uses. The report is empty until a file is used.
        """
        link = [self._head, *sorted(self._pending)]
        # In a checked job, several donors must return identical results, so each result starts a
        # new chain.
        if not self._is_checked:
            self._head = link_digest(link)
            self._linked |= self._pending
        self._pending.clear()
        return () if link == [CHAIN_START] else link
