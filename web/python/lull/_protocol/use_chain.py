"""Records which output files a donor's interpreter has used, as a hash chain through its results.

A call may rely on a file that an earlier call has read and cached. If the earlier call's result is
lost, the gap in the chain reveals that.
"""

from __future__ import annotations

import hashlib
from collections.abc import Iterable, Sequence

CHAIN_START = ""


def link_digest(link: Sequence[str]) -> str:
    """Returns the digest of the chain up to and including `link`.

    A link consists of the previous link's digest, followed by the new uses, such as `read:out/a`.
    """
    if len(link) <= 1:
        return link[0] if link else CHAIN_START
    return hashlib.sha256(ascii(list(link)).encode()).hexdigest()[:32]


class UseChain:
    """Collects an interpreter's uses of output files, and makes a link of them for each result.

    If `is_checked`, several donors must return identical results, so each result starts a new
    chain.
    """

    def __init__(self, is_checked: bool) -> None:
        self._is_checked = is_checked
        self._head = CHAIN_START
        self._linked: set[str] = set()
        self._pending: set[str] = set()

    def add(self, uses: Iterable[str]) -> None:
        self._pending.update(use for use in uses if use not in self._linked)

    def take_link(self) -> Sequence[str]:
        """Returns the link to send with the next result. It is empty until a file is used."""
        link = [self._head, *sorted(self._pending)]
        if not self._is_checked:
            self._head = link_digest(link)
            self._linked |= self._pending
        self._pending.clear()
        return () if link == [CHAIN_START] else link
