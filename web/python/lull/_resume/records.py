"""Defines what the journal keeps of a result, and under which key."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from lull._base.digests import digest_of
from lull._protocol.call_context import CAPTURED
from lull._resume.identity import CallIdentity

LOCAL_CONTEXT_PREFIX = "local:"
CONTEXT_KEY = re.compile(rf"({LOCAL_CONTEXT_PREFIX})?[0-9a-f]{{32}}")
"""Matches the key of the record that a run writes for each context in which it has calls."""
RESULT_KEY = re.compile(rf"({LOCAL_CONTEXT_PREFIX})?[0-9a-f]{{64}}")
"""Matches the start of a result's key, in every release."""


def is_local_context(context: str) -> bool:
    return context.startswith(LOCAL_CONTEXT_PREFIX)


def call_key(call: CallIdentity, context: str, drawn: Collection[str]) -> str:
    """Returns the key of a call's result, given the random sources that it has `drawn` from.

    Only a result shows which sources a call draws from, and so which seeds count.
    """
    numbers = call.occurrences
    sources = [name for name in numbers if name in drawn or name == CAPTURED] or [""]
    return context + digest_of(call.arguments, [(s, numbers[s]) for s in sources])


class ResultRecord(NamedTuple):
    """The saved result of one call, with the inputs that it depends on.

    The value is either in `pickled` or in a donor's `line`. A donor's bytes never get into
    `pickled`.
    """

    reads: Mapping[str, str] = {}
    """The states of the call's inputs, by the names that `CallInputs` gives them."""
    read_logs: Sequence[tuple[str, int]] = ()
    """The logs of what the call's process may have cached, each with its length at that time."""
    changes: dict[str, str] | None = None
    """The ledger's id of the change to each file. It is None if `line` has the files to write."""
    pickled: bytes | None = None
    printed: Sequence[tuple[str, bytes]] = ()
    job: str = ""
    line: dict[str, Any] | None = None
    """The call's line in the results of `job`. It is decoded and validated again at each use."""
    numbers: str = ""
    """The journal's key for the `CodeVersion.numbers` that `job` had."""
    author: str = ""
    """The id of the writes in `line`.

    A call with new input gets a new one, so it appends anew, even the same text.
    """
    turn: str | None = None
    drawn_in: str | None = None
    """The loops around the call, if it has drawn random numbers."""
    is_unseeded: bool = False
    folder: str | None = None
    """The working folder, if the result's value contains its path."""
    position: tuple[str, int] | None = None
    """The record's position in the journal of an earlier release, if it was copied from there."""
    objection: str = ""
    """The reason why a record of an earlier release cannot be used, or ""."""
    variables: list[str] | None = None
    """The `CodeVersion.own_variables` if a donor took part, since none is set on a donor."""
