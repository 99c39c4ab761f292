"""Defines the records with which `resume=` tracks the files that calls read and write."""

from __future__ import annotations

import dataclasses
from collections.abc import Collection
from typing import Callable, NamedTuple

from lull._resume.identity import CallIdentity


class FileChange(NamedTuple):
    """One call's write to one file, which `resume=` logs to undo, redo or refuse to repeat it.

    It is saved on disk as a list of its fields.
    """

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
    """The digest of the file's new content, or of the appended bytes. None until the call ends."""
    commit: str = ""
    """The key of the call's saved result. Saving that makes all its writes final at once."""
    turn: str | None = None
    """The script's loop iteration that the writing call belongs to, such as "replicate=2".

    It is None in records of Lull 0.5.0, which did not note it.
    """
    code: str = ""
    is_planned: bool = False
    """Whether Lull makes this write from a donor's result, as opposed to a local call making it.

    Such a write is final at once, since the next run can complete it from the saved result.
    """


@dataclasses.dataclass(eq=False)
class CallTrace:
    """The inputs that one call has read and the files that it has changed so far."""

    call: CallIdentity
    contexts: tuple[str, ...]
    """Digests of the call's code, variables, packages and options, under which results are saved.

    Donors and local processes each have one. New results go under the first.
    """
    place: str
    """A digest of the call's arguments and its number among equal calls, but not of its seeds."""
    is_cancelled: Callable[[], bool]
    is_local: bool
    keys: Collection[str] = ()
    """The keys under which the call's result may be saved in the `resume=` folder."""
    reads: dict[str, str] = dataclasses.field(default_factory=dict)
    changes: dict[str, FileChange] = dataclasses.field(default_factory=dict)
    contended: set[str] = dataclasses.field(default_factory=set)
    """The files that another call wrote at the same time."""

    @property
    def context(self) -> str:
        return self.contexts[0]
