"""Compares a function's calls with those of the last run, to say why they are computed again."""

from __future__ import annotations

import atexit
import collections
import functools
import os
import sys
from typing import Any

from lull._base.digests import digest_of
from lull._base.errors import LullError, notify, printable
from lull._resume.file_uses import FileUses
from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal

_CHANGES_NAMED_MAX = 4


class RunHistory:
    """A stage is a function's calls in one context. The nth is compared with the last run's nth."""

    def __init__(self, journal: Journal, uses: FileUses) -> None:
        self._journal, self._uses = journal, uses
        self._contexts: dict[str, set[str]] = collections.defaultdict(set)
        self._has_lasting_write: set[str] = set()
        self._is_interrupted = False
        self.notify_once = functools.cache(notify)
        atexit.register(self.finish)

    def begin_stage(
        self, call: CallIdentity, context: str, ingredients: dict[str, str], is_saved: bool
    ) -> None:
        """Raises if computing it again would repeat what an interrupted run did to a file."""
        journal, contexts = self._journal, self._contexts[call.name]
        if context in contexts:
            return
        key, self._is_interrupted = f"stage:{digest_of(call.name, len(contexts))}", False
        # The first of these that differs also changes the later ones.
        causes = [
            ingredients,
            {"a variable": context},
            {"the first call's input": call.arguments},
            {"the random seed": digest_of(call.seeds)},
        ]
        if not is_saved and (last := journal.get(key)):
            changes = next(
                filter(None, (_changed_names(*pair) for pair in zip(last["causes"], causes))), []
            )
            # Otherwise it may be the next round of a script that keeps track of its own progress.
            is_restart = not contexts and last["loops"] == call.loops and context not in journal
            if is_restart and (
                last["argv"] == digest_of(sys.argv) or last["code"] == call.code.digest
            ):
                self._refuse_repetition(call.name, last, changes)
            if changes:
                self.explain(call.name, changes)
        contexts.add(context)
        run = {"run": journal.writer, "argv": digest_of(sys.argv), "loops": call.loops}
        journal.put(key, {**run, "causes": causes, "context": context, "code": call.code.digest})
        journal.put(context, True)

    def explain(self, name: str, changes: list[str]) -> None:
        self.notify_once(f"{name}() is computed again, because {_as_clause(changes)}.")

    def note_lasting_write(self, context: str, path: str, is_appended: bool) -> None:
        if context not in self._has_lasting_write:
            self._has_lasting_write.add(context)
            self._journal.put(f"lasting:{context}", [path, is_appended])

    def refusal(self, name: str, path: str, reason: str) -> LullError:
        return LullError(
            printable(
                f"resume= cannot continue, because {reason}. {name}() has already changed {path}, "
                "and would do so twice. Undo that change, or else restore your files and delete "
                f"{self._journal.folder}."
            ),
            "refused",
        )

    def interrupt(self) -> None:
        self._contexts.clear()
        self._is_interrupted = True

    def finish(self) -> None:
        if not (self._is_interrupted or hasattr(sys, "last_value")) and self._journal.exists():
            self._journal.put(f"finished:{self._journal.writer}", True)

    def _refuse_repetition(self, name: str, last: dict[str, Any], changes: list[str]) -> None:
        path, is_appended = self._journal.get(f"lasting:{last['context']}") or ("", False)
        # A script that handles an error may go on with other values, and log those calls too.
        is_own_log = is_appended and last["run"] == self._journal.writer
        is_finished = f"finished:{last['run']}" in self._journal
        if path and not (is_finished or is_own_log) and self._uses.last_write(path, os.getcwd()):
            raise self.refusal(name, path, _as_clause(changes))


def _changed_names(before: dict[str, str], now: dict[str, str]) -> list[str]:
    return [name for name in {**now, **before} if before.get(name) != now.get(name)]


def _as_clause(changes: list[str]) -> str:
    *others, last = changes[:_CHANGES_NAMED_MAX] + ["more"] * (len(changes) > _CHANGES_NAMED_MAX)
    return f"{', '.join(others)} and {last} have changed" if others else f"{last} has changed"
