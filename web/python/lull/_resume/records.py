"""Defines the record in which `resume=` saves a call's result, and the record's key."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from lull._base.digests import digest_of
from lull._protocol.call_context import CAPTURED
from lull._resume.identity import CallIdentity

LOCAL_CONTEXT_PREFIX = "local:"
CONTEXT_KEY = re.compile(rf"({LOCAL_CONTEXT_PREFIX})?[0-9a-f]{{32}}")
"""Matches a storage key that is the digest of a call's code, variables, packages and options."""
RESULT_KEY = re.compile(rf"({LOCAL_CONTEXT_PREFIX})?[0-9a-f]{{64}}")
"""Matches the start of the storage key of a saved result, whichever release of Lull wrote it."""


def is_local_context(context: str) -> bool:
    return context.startswith(LOCAL_CONTEXT_PREFIX)


def call_key(call: CallIdentity, context: str, drawn: Collection[str]) -> str:
    """Returns the key under which `resume=` saves a call's result.

    `context` is a digest of the call's code, variables, packages and options. `drawn` names the
    random generators that the call has used, whose seeds become part of the key. They are known
    only after the call has run.
    """
    numbers = call.occurrences
    sources = [name for name in numbers if name in drawn or name == CAPTURED] or [""]
    return context + digest_of(call.arguments, [(s, numbers[s]) for s in sources])


class ResultRecord(NamedTuple):
    """The saved result of one call, with the inputs that it depends on.

    The value is in the field `pickled` if a local worker computed it, and in `line` if a donor did.
    A donor's bytes never go into `pickled`, since unpickling can run code.
    """

    reads: Mapping[str, str] = {}
    """The digest of each file or other input that the call has used, by its name."""
    read_logs: Sequence[tuple[str, int]] = ()
    """The name and length of each log of the worker's reads, as of when this result was saved.

    The result may depend on any file listed up to there, because the worker may have cached it.
    """
    changes: dict[str, str] | None = None
    """Maps each file that the call wrote to the id of that write in the `FileLedger`.

    It is None without `local=True`, where the donor's result itself contains the written files.
    """
    pickled: bytes | None = None
    printed: Sequence[tuple[str, bytes]] = ()
    job: str = ""
    line: dict[str, Any] | None = None
    """The result as a donor has sent it. It is decoded and validated again at each use."""
    numbers: str = ""
    """The storage key of the table of class and function ids that is needed to decode the result.

    A donor names the user's classes and functions by ids, which may differ in the next run.
    """
    author: str = ""
    """An id for the file writes in a donor's result, which keeps an append from being made twice.

    If the call runs again because an input file has new content, it gets a new id. It then appends
    again, even if the text is the same.
    """
    turn: str | None = None
    drawn_in: str | None = None
    """The call's loop iteration, such as "replicate=2", if the call has drawn random numbers."""
    is_unseeded: bool = False
    folder: str | None = None
    """The path of the working folder if the result's value contains it, and otherwise None.

    Such a result is not reused in another folder.
    """
    position: tuple[str, int] | None = None
    """The file name and offset at which an earlier release of Lull stored the result, or None.

    It is set for converted results only, so that they can still be sorted by age.
    """
    objection: str = ""
    """The reason why a result that an earlier release of Lull saved cannot be reused, or ""."""
    variables: list[str] | None = None
    """The environment variables that the code mentions and that were set here when a donor ran it.

    Donors do not get them, so the result is not reused once the user sets a further one. It is None
    for a local call.
    """
