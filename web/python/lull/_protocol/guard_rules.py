"""Defines the line with which a job tells donors what the submitter's own run would keep."""

from __future__ import annotations

import ast
import re
from typing import Any, Literal, NamedTuple

Counterpart = Literal["loop", "threads", "processes", "local worker"]


class GuardRules(NamedTuple):
    """A job without these comes from no Python, and donors only log how they may differ from one.

    web/terminal/submission/python-outputs.ts writes the same line for `lull map job.py`.
    """

    counterpart: Counterpart = "processes"
    """How the submitter would run the calls without Lull.

    A loop and threads keep changes to variables and arguments, whereas processes lose them. A local
    worker is waiting to run a call that donors refuse.
    """
    keeps_items: bool = True
    """False if the script cannot hold the items, as with the rows of a table."""
    remedy: str = ""
    """A sentence to end each refusal with."""
    layout: dict[str, Any] | None = None
    """The folders to create for a map that has no `WORKSPACE_FILE`."""

    def declaration(self) -> str:
        return f"_lull_guard = {self._asdict()!a}\n"


def declared_rules(code: str) -> GuardRules | None:
    """Reads the rules before the job's code runs, since its first line may already meet a limit."""
    found = re.search(r"^_lull_guard = (.*)", code, re.MULTILINE)
    return GuardRules(**ast.literal_eval(found[1])) if found else None
