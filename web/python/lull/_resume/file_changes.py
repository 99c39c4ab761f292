"""Defines the entries of the `FileLedger`, and what it knows of the call that makes them."""

from __future__ import annotations

import dataclasses
from collections.abc import Collection
from typing import Callable, NamedTuple

from lull._resume.identity import CallIdentity


class FileChange(NamedTuple):
    """The ledger's record of one call's write to one file. The journal stores it as a list."""

    id: str
    file: str
    run: str
    command: str
    function: str
    context: str
    place: str
    is_lasting: bool
    """Whether it is an append or an update in place, which must not happen twice."""
    before: str
    start: int | None
    """The offset at which an append begins, or None if the file is replaced.

    Up to `end`, the file may also have the lines of concurrent calls.
    """
    end: int = 0
    after: str | None = None
    """The file's new state, or the digest of the appended range. It is None until the call ends."""
    commit: str = ""
    """The key of the record that commits this change, so that a call's changes count together."""
    turn: str | None = None
    """The `CallIdentity.turn` of the call.

    It is None in records of 0.5.0, which did not note it.
    """
    code: str = ""
    is_planned: bool = False
    """Whether Lull makes this change from a donor's result.

    Such a change is committed at once, since a replay can complete it.
    """


@dataclasses.dataclass(eq=False)
class CallTrace:
    """The inputs that one call has read and the files that it has changed so far."""

    call: CallIdentity
    contexts: tuple[str, ...]
    """The contexts under which the call's result may be saved. See `Setting.contexts`."""
    place: str
    """A digest that tells the call from the others of its context, whatever the seeds are."""
    is_cancelled: Callable[[], bool]
    is_local: bool
    keys: Collection[str] = ()
    """The journal's keys under which the call's result may be saved."""
    reads: dict[str, str] = dataclasses.field(default_factory=dict)
    changes: dict[str, FileChange] = dataclasses.field(default_factory=dict)
    contended: set[str] = dataclasses.field(default_factory=set)
    """The files that another call wrote at the same time."""

    @property
    def context(self) -> str:
        return self.contexts[0]
