"""What the journal keeps of a result, and under which key."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from lull._base.digests import digest_of
from lull._protocol.call_context import CAPTURED
from lull._resume.identity import CallIdentity

LOCAL_CONTEXT_PREFIX = "local:"
CONTEXT_KEY = re.compile(rf"({LOCAL_CONTEXT_PREFIX})?[0-9a-f]{{32}}")
"""Each run that has calls in a context writes this record."""
RESULT_KEY = re.compile(rf"({LOCAL_CONTEXT_PREFIX})?[0-9a-f]{{64}}")
"""How the key of a result begins, in every release."""


def is_local_context(context: str) -> bool:
    return context.startswith(LOCAL_CONTEXT_PREFIX)


def call_key(call: CallIdentity, context: str, drawn: Collection[str]) -> str:
    """Only a result shows which random sources a call draws from, and so which seeds count."""
    numbers = call.occurrences
    sources = [name for name in numbers if name in drawn or name == CAPTURED] or [""]
    return context + digest_of(call.arguments, [(s, numbers[s]) for s in sources])


class ResultRecord(NamedTuple):
    """A result has either `pickled` or `line`. A donor's bytes never get into `pickled`."""

    reads: Mapping[str, str] = {}
    """The states of the call's inputs, by the names that `CallInputs` gives them."""
    read_logs: Sequence[tuple[str, int]] = ()
    """The logs of what its process may have cached, each with its length at that time."""
    changes: dict[str, str] | None = None
    """The id in the ledger of each file's change. None if `line` has the files to write."""
    pickled: bytes | None = None
    printed: Sequence[tuple[str, bytes]] = ()
    job: str = ""
    line: dict[str, Any] | None = None
    """The line of that job's results. It is decoded and validated again whenever it is used."""
    numbers: str = ""
    """The key of `CodeVersion.numbers` in that job."""
    author: str = ""
    """Identifies the writes in `line`. A call with new input appends anew, even the same text."""
    turn: str | None = None
    drawn_in: str | None = None
    """The loops around the call, if it has drawn random numbers."""
    is_unseeded: bool = False
    folder: str | None = None
    """The working folder, if the value names it."""
    position: tuple[str, int] | None = None
    """Its place among the records of an earlier release, if it was copied from there."""
    objection: str = ""
    """Why a record of an earlier release cannot be used."""
    variables: list[str] | None = None
    """If a donor took part, `CodeVersion.own_variables`, since a donor finds none of them set."""
