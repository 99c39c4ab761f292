"""Defines the records with which `resume=` tracks the files that calls read and write."""

from __future__ import annotations

import dataclasses
from collections.abc import Collection
from typing import Callable, NamedTuple

from lull._resume.identity import CallIdentity


class FileChange(NamedTuple):
    """A log record of one call's write to one file.

    `resume=` uses it to undo the write, to redo it, or to keep it from happening twice. It is saved
    on disk as a list of its fields.
    """

    id: str
    file: str
    run: str
    command: str
    function: str
    context: str
    place: str
    is_lasting: bool
    """Whether the write is an append or an update in place, which must not happen twice."""
    before: str
    start: int | None
    """The file offset at which an append begins, or None if the write replaces the file.

    The bytes from `start` to `end` may include some that concurrent calls have appended.
    """
    end: int = 0
    after: str | None = None
    """The digest of the file's new content, or of the appended bytes.

    It is None until the writing call has ended.
    """
    commit: str = ""
    """The key under which the writing call's result is saved.

    Saving the result commits all of the call's writes at once, as in a transaction.
    """
    turn: str | None = None
    """The iteration of the script's loop in which the write was made, such as "replicate=2".

    It is None in records of Lull 0.5.0, which did not store it.
    """
    code: str = ""
    is_planned: bool = False
    """Whether Lull writes the file on behalf of a donor, rather than a local call writing it.

    Such a write is never rolled back. If it is interrupted, the next run completes it from the
    donor's saved result.
    """


@dataclasses.dataclass(eq=False)
class CallTrace:
    """The inputs that one call has read and the files that it has changed so far."""

    call: CallIdentity
    contexts: tuple[str, ...]
    """The digests of the call's code, variables, packages and options, on donors and locally.

    `resume=` looks for a saved result under each, and saves a new one under the first.
    """
    place: str
    """A digest of the call's arguments, and of how many identical calls came before it.

    It identifies the call in the next run, even if the random seeds have changed.
    """
    is_cancelled: Callable[[], bool]
    is_local: bool
    keys: Collection[str] = ()
    """The keys under which the call's result may be saved in the `resume=` folder."""
    reads: dict[str, str] = dataclasses.field(default_factory=dict)
    changes: dict[str, FileChange] = dataclasses.field(default_factory=dict)
    contended: set[str] = dataclasses.field(default_factory=set)
    """The files that both this call and another one wrote to while they ran at the same time."""

    @property
    def context(self) -> str:
        return self.contexts[0]
