"""Keeps donors' results in the `resume=` folder until a local worker reaches their calls.

Donors work from the end of the queue, so a killed script would otherwise lose most of their work.
The next run treats such a result as if it had just arrived: a worker still judges it.
"""

from __future__ import annotations

import collections
import contextlib
import functools
import os
from typing import Any

from lull._base.digests import digest_of
from lull._files.workspace import Workspace
from lull._local.messages import Precondition
from lull._local.task import Span, Task
from lull._resume.file_state import FOLDER_ENTRY, FileState
from lull._resume.saved_results import SavedResults

_ANSWER_PREFIX = "answer:"


class SavedAnswers:
    """Saves and finds the results that donors have returned for one pool's waiting calls."""

    def __init__(self, saved: SavedResults) -> None:
        self._journal, self._files = saved.journal, saved.session.files
        self._files_digest = functools.lru_cache(2)(_digest_of_shared)
        self._ranges: dict[str, set[tuple[int, int]]] = collections.defaultdict(set)
        """The ranges of calls that have a record, by the key of their task."""
        for key in self._journal.keys(_ANSWER_PREFIX):
            _, task, start, end = key.split(":")
            self._ranges[task].add((int(start), int(end)))

    def save(self, span: Span, job: str, line: dict[str, Any]) -> None:
        task, files = _task_key(span.task), self._files_digest(span.workspace)
        if not (task and files) or line.get("checked") == "pending":
            return
        # A new terminal has another environment. The task's key covers what the script names of it.
        state = {k: one for k, one in span.precondition.variables.items() if k != "os.environ"}
        record = {
            "job": job,
            "line": {name: line[name] for name in ("index", "value", "logs") if name in line},
            "files": files,
            "state": self._journal.intern("state:", state),
            "precondition": span.precondition[1:],
        }
        with contextlib.suppress(RecursionError):
            self._journal.put(_record_key(task, span.start, span.end), record)
            self._ranges[task].add((span.start, span.end))

    def discard(self, spans: list[Span]) -> None:
        """Keeps later runs from using results, because donors have proved unfit for the calls."""
        for span in spans:
            if (span.start, span.end) in self._ranges.get(task := _task_key(span.task), ()):
                self._journal.put(_record_key(task, span.start, span.end), None)

    def find(self, task: Task) -> list[Span]:
        """Returns the ranges of a task's calls that have a saved result, without overlaps."""
        spans: list[Span] = []
        key = _task_key(task) if self._ranges else ""
        for start, end in sorted(self._ranges.get(key, ())):
            is_free = not spans or spans[-1].end <= start
            record = is_free and self._journal.get(_record_key(key, start, end))
            workspace = self._files.current_workspace()
            if not record or record["files"] != self._files_digest(workspace):
                continue
            if (state := self._journal.get(record["state"])) is not None:
                spans.append(span := Span(task, start, end))
                span.answer, span.workspace = (record["job"], record["line"]), workspace
                span.precondition = Precondition(state, *record["precondition"])
                span.is_restored = True
        return spans


def _task_key(task: Task) -> str:
    """Returns what identifies a task's calls in every run, or "" if their results are not saved."""
    if not task.saved or task.saved.is_saved or (call := task.saved.call).obstacle:
        return ""
    environment = [(name, os.environ.get(name)) for name in sorted(call.code.variables)]
    occurrences = sorted(call.occurrences.items())
    return digest_of(task.saved.context, call.arguments, occurrences, environment)


def _record_key(task: str, start: int, end: int) -> str:
    return f"{_ANSWER_PREFIX}{task}:{start}:{end}"


def _digest_of_shared(workspace: Workspace) -> str:
    """Digests the files that donors get, or returns "" if one has changed since the snapshot."""
    try:
        files = FileState(workspace)
    except OSError:
        return ""
    if any(map(workspace.has_changed, workspace.versions)):
        return ""
    outputs = sorted(entry for entry in files.in_outputs.items() if entry[1] != FOLDER_ENTRY)
    return digest_of(files.digest, outputs)
