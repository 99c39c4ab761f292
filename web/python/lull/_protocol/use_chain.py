"""What an interpreter has used in the outputs, as a hash chain through the results of its calls.

A call may rely on what an earlier one has cached. If that call's result is lost, the gap shows.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Sequence

CHAIN_START = ""


def link_digest(link: Sequence[str]) -> str:
    """A link is the digest of the one before it, and then the new uses, as in `read:out/a`."""
    if len(link) <= 1:
        return link[0] if link else CHAIN_START
    return hashlib.sha256(ascii(list(link)).encode()).hexdigest()[:32]


class UseChain:
    """The donors of a checked job must agree, so there each result starts a chain of its own."""

    def __init__(self, is_checked: bool) -> None:
        self._is_checked = is_checked
        self._head = CHAIN_START
        self._linked: set[str] = set()
        self._pending: set[str] = set()

    def add(self, uses: Iterable[str]) -> None:
        self._pending.update(use for use in uses if use not in self._linked)

    def take_link(self) -> Sequence[str]:
        """For the next result. Empty while nothing has been used."""
        link = [self._head, *sorted(self._pending)]
        if not self._is_checked:
            self._head = link_digest(link)
            self._linked |= self._pending
        self._pending.clear()
        return () if link == [CHAIN_START] else link
