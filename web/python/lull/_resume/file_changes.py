"""The entries of the `FileLedger`, and what it knows of the call that makes them."""

from __future__ import annotations

import dataclasses
from collections.abc import Collection
from typing import Callable, NamedTuple

from lull._resume.identity import CallIdentity


class FileChange(NamedTuple):
    id: str
    file: str
    run: str
    command: str
    function: str
    context: str
    place: str
    is_lasting: bool
    """An append or an update in place, which must not happen twice."""
    before: str
    start: int | None
    """The start of an append. Up to `end`, the file may also have concurrent calls' lines."""
    end: int = 0
    after: str | None = None
    """The state of the file, or the digest of that range. None until the call ends."""
    commit: str = ""
    """The key of the record whose arrival completes it, so that a call's changes count together."""
    turn: str | None = None
    """The turn of its call. 0.5.0 did not note it."""
    code: str = ""
    is_planned: bool = False
    """Lull makes it from a donor's result. It counts at once, since a replay can complete it."""


@dataclasses.dataclass(eq=False)
class CallTrace:
    call: CallIdentity
    contexts: tuple[str, ...]
    """The contexts of its `Setting`."""
    place: str
    """A digest that tells it from the other calls of its context, whatever the seeds are."""
    is_cancelled: Callable[[], bool]
    is_local: bool
    keys: Collection[str] = ()
    """The keys under which its record may be."""
    reads: dict[str, str] = dataclasses.field(default_factory=dict)
    changes: dict[str, FileChange] = dataclasses.field(default_factory=dict)
    contended: set[str] = dataclasses.field(default_factory=set)
    """The files that another call wrote at the same time."""

    @property
    def context(self) -> str:
        return self.contexts[0]
