"""Defines what `resume=` saves of a result, and under which key."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from lull._base.digests import digest_of
from lull._protocol.call_context import CAPTURED
from lull._resume.identity import CallIdentity

LOCAL_CONTEXT_PREFIX = "local:"
CONTEXT_KEY = re.compile(rf"({LOCAL_CONTEXT_PREFIX})?[0-9a-f]{{32}}")
"""Matches the key that a run saves for each version of code, variables, packages and options."""
RESULT_KEY = re.compile(rf"({LOCAL_CONTEXT_PREFIX})?[0-9a-f]{{64}}")
"""Matches the start of a result's key, in every release."""


def is_local_context(context: str) -> bool:
    return context.startswith(LOCAL_CONTEXT_PREFIX)


def call_key(call: CallIdentity, context: str, drawn: Collection[str]) -> str:
    """Returns the key under which a call's result is saved.

    `context` digests the call's code, variables, packages and options. `drawn` names the kinds of
    random generator that the call has used, and so which seeds count. Only a result shows that.
    """
    numbers = call.occurrences
    sources = [name for name in numbers if name in drawn or name == CAPTURED] or [""]
    return context + digest_of(call.arguments, [(s, numbers[s]) for s in sources])


class ResultRecord(NamedTuple):
    """The saved result of one call, with the inputs that it depends on.

    A local process's value is in `pickled`, and a donor's in `line`. A donor's bytes never get into
    `pickled`, since unpickling can run code.
    """

    reads: Mapping[str, str] = {}
    """The digest of each file or other input that the call has used, by its name."""
    read_logs: Sequence[tuple[str, int]] = ()
    """The logs of what the call's process may have cached, each with its length at that time."""
    changes: dict[str, str] | None = None
    """The id of the logged write to each file, or None if a donor's result holds the files."""
    pickled: bytes | None = None
    printed: Sequence[tuple[str, bytes]] = ()
    job: str = ""
    line: dict[str, Any] | None = None
    """The result as a donor has sent it. It is decoded and validated again at each use."""
    numbers: str = ""
    """The key of the saved list of numbers by which `line` refers to functions and classes."""
    author: str = ""
    """An id for the writes in a donor's result, by which a repeated append is recognised.

    A call with new input gets a new one, so it appends anew, even the same text.
    """
    turn: str | None = None
    drawn_in: str | None = None
    """The call's loop iteration, such as "replicate=2", if the call has drawn random numbers."""
    is_unseeded: bool = False
    folder: str | None = None
    """The working folder, if the result's value contains its path."""
    position: tuple[str, int] | None = None
    """Where an earlier release stored the result, if it was copied from there. It sorts by age."""
    objection: str = ""
    """The reason why a record of an earlier release cannot be used, or ""."""
    variables: list[str] | None = None
    """The set environment variables that the code mentions, if the call ran on a donor.

    A donor has none of them, so the result is outdated once another one is set.
    """
