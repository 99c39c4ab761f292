"""What the journal keeps of a result, and under which key."""

from __future__ import annotations

import dataclasses
import re
from collections.abc import Collection
from typing import Any, NamedTuple

from lull._base.digests import digest_of
from lull._protocol.call_context import CAPTURED
from lull._resume.file_state import FileState
from lull._resume.identity import CallIdentity

RESULT_KEY = re.compile(r"[0-9a-f]{64}")
"""How the key of a result begins, also in 0.4.0."""


def call_key(call: CallIdentity, context: str, drawn: Collection[str]) -> str:
    numbers = call.occurrences
    sources = [name for name in numbers if name in drawn or name == CAPTURED] or [""]
    return context + digest_of(call.arguments, [(s, numbers[s]) for s in sources])


@dataclasses.dataclass
class ResultKey:
    call: CallIdentity
    context: str
    """A digest of the code, variables, packages, options and `files`."""
    files: FileState
    listing: str
    """The key of the outputs' state when it was computed."""
    text: str = ""
    """That of its record. Only a result shows which seeds belong in it."""
    epoch: str = ""
    """With new input a call appends anew, even the same text."""
    is_unseeded: bool = False
    """Whether it has drawn from a source without a seed."""

    def set_drawn(self, drawn: Collection[str]) -> None:
        self.is_unseeded = bool(set(drawn) - {CAPTURED, *self.call.seeds})
        self.text = call_key(self.call, self.context, drawn)

    @property
    def command_key(self) -> str:
        """That of the last command for which the call drew unseeded numbers."""
        return f"unseeded:{digest_of(self.context, self.call.arguments, self.call.turn)}"

    @property
    def update_key(self) -> str:
        return f"updated:{digest_of(self.context, self.call.arguments, self.call.occurrences[''])}"


class ResultRecord(NamedTuple):
    """The defaults are for the records of 0.4.0."""

    job: str
    line: dict[str, Any]
    listing: str
    epoch: str = ""
    chain: str = "lost"
    """The head of its interpreter's `UseChain`."""
    numbers: str | None = None
    """The key of `CodeVersion.numbers` in that job."""
    turn: str | None = None
    drawn_in: str | None = None
    """The loops around it, if it has drawn random numbers."""
    folder: str | None = None
    """The working folder, if its value names that."""
