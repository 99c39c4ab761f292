"""Compares calls with those of the last run, to say why they run again, or to refuse that."""

from __future__ import annotations

import atexit
import collections
import functools
import re
import sys
from typing import NamedTuple

from lull._base.digests import digest_of
from lull._base.errors import LullError, notify, printable
from lull._protocol.effects import Effects
from lull._resume.file_uses import FileUses
from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal
from lull._resume.numbering import round_key
from lull._resume.records import RESULT_KEY, ResultKey, ResultRecord

_CHANGES_NAMED_MAX = 4
_SEED = "the random seed"
_LOOP_VARIABLE = re.compile(r"\w+=")


class StageRecord(NamedTuple):
    run: str
    argv: str
    loops: str
    code: str
    context: str
    causes: list[dict[str, str]]
    """Digests by name. The first group that differs also changes the later ones."""
    seeds: dict[str, str]

    def changes_since(self, last: StageRecord, drawn: set[str]) -> list[str]:
        groups = (_changed_names(*pair) for pair in zip(last.causes, self.causes))
        is_reseeded = not drawn.isdisjoint(_changed_names(last.seeds, self.seeds))
        return next(filter(None, groups), [_SEED] * is_reseeded)


class RunHistory:
    """A stage is a function's calls in one context. The nth is compared with the last run's nth."""

    def __init__(self, journal: Journal, uses: FileUses, command: str) -> None:
        self._journal, self._uses, self._command = journal, uses, command
        self._contexts: dict[str, dict[str, CallIdentity]] = collections.defaultdict(dict)
        """By function, each with its first call."""
        self._has_lasting_write: set[str] = set()
        self._is_interrupted = False
        self._notify_once = functools.cache(notify)
        self._drawing_turns: dict[str, set[str]] = {}
        self._is_first_stage = any(
            RESULT_KEY.match(key) and not journal.position(key)[0].startswith(journal.writer)
            for key in journal.keys("")
        )
        """In a folder with the results of an earlier run."""
        atexit.register(self.finish)

    def begin_stage(
        self, key: ResultKey, ingredients: dict[str, str], is_saved: bool, drawn: set[str]
    ) -> None:
        """Raises if computing it again would repeat what an interrupted run did to a file.

        `drawn` are the random sources whose seeds have mattered to any saved call.
        """
        call, context = key.call, key.context
        if context in (contexts := self._contexts[call.name]):
            return
        last, now = self._stages(call, context, ingredients)
        if last and not is_saved:
            changes = now.changes_since(last, drawn)
            # Otherwise it may be the next round or replicate of a script that tracks its progress.
            is_restart = not contexts and last.loops == now.loops
            is_new = context not in self._journal
            is_edited = last.argv == now.argv and (changes == [_SEED] or is_new)
            if changes and is_restart and (is_edited or (last.code == now.code and is_new)):
                self._refuse_repetition(key, last.context, last.run, changes)
            if changes:
                self.explain(call.name, changes)
        elif self._is_first_stage and not is_saved and not self._has_former_results(key):
            folder = self._journal.folder.parent
            notify(f"{call.name}() starts anew: {folder} has results of other code.")
        self._enter(call, now)

    def begin_local_stage(
        self,
        call: CallIdentity,
        context: str,
        ingredients: dict[str, str],
        is_saved: bool,
        drawn: set[str],
    ) -> None:
        """With `local=True`, whose refusals come from the `FileLedger`."""
        self._is_interrupted = False
        if is_saved:
            self._announce_resuming()
        if context not in self._contexts[call.name]:
            last, now = self._stages(call, context, ingredients)
            if last and not is_saved and (changes := now.changes_since(last, drawn)):
                self.explain(call.name, changes)
            self._enter(call, now)

    def compare_commands(self, key: ResultKey) -> None:
        """For an unsaved call. After an interruption, another command may be meant to continue."""
        if (last := self._journal.get(key.command_key)) not in (None, self._command):
            self._refuse_repetition(key, key.context, last, ["the command line"])
            self.explain(key.call.name, ["the command line"])

    def announce_replay(self, key: ResultKey, record: ResultRecord) -> None:
        call = key.call
        self._announce_resuming()
        if key.is_unseeded and record.drawn_in is not None:
            self._notify_once(
                f"the saved random draws of {call.name}() are reused. For new ones, give each run "
                "its own seed, command-line argument or resume= folder."
            )
        if call.turn == call.loops and record.drawn_in not in (None, call.loops):
            message = (
                f"{call.name}() repeats random numbers from another turn of your loop. "
                "If the script skips finished turns, give each its own seed, or skip none."
            )
            if self._may_be_replicate(key, record):
                raise LullError(f"resume= cannot continue: {message}", "refused")
            self._notify_once(f"warning: {message}")

    def note_unsaved(self, name: str, reason: str) -> None:
        self._notify_once(f"warning: resume= does not save calls of {name}() that {reason}.")

    def note_unseen(self, name: str, reader: str) -> None:
        self._notify_once(
            f"warning: resume= does not see the files that {name}() may use through {reader}. It "
            "notices changed inputs only in shared=, and cannot undo an interrupted call's writes."
        )

    def explain(self, name: str, changes: list[str]) -> None:
        self._notify_once(f"saved results of {name}() are not used, because {_as_clause(changes)}.")

    def note_writes(self, key: ResultKey, effects: Effects) -> None:
        for path, is_appended in self._uses.log_writes(key.context, effects, key.files.workspace):
            if key.context not in self._has_lasting_write:
                self._has_lasting_write.add(key.context)
                self._journal.put(f"lasting:{key.context}", [path, is_appended])
            if not is_appended:
                self._journal.put(key.update_key, [path, key.listing, key.call.turn])

    def refuse_second_update(self, key: ResultKey, is_saved: bool, change: str | None) -> None:
        """Of a file that the call has read and replaced."""
        path, listing, loops = self._journal.get(key.update_key) or ("", "", "")
        if not path or (is_saved and loops == key.call.turn):
            return
        uses = self._uses
        write = uses.last_write(path, key.files.workspace.cwd)
        if write and (write.context == key.context or uses.follows(write, key.context + listing)):
            reason = f"{change} has changed" if change else "a call has no saved result"
            if loops != key.call.turn:
                reason = f"the call for {key.call.turn:.80} equals the one for {loops:.80}"
            raise self.refusal(key.call.name, path, reason)

    def refusal(self, name: str, path: str, reason: str) -> LullError:
        return LullError(
            printable(
                f"resume= cannot continue, because {reason}. {name}() has already changed {path}, "
                "and would do so twice. Undo that change, or else restore your files and delete "
                f"{self._journal.folder}."
            ),
            "refused",
        )

    def interrupt(self, rewound: set[CallIdentity]) -> None:
        for name, contexts in self._contexts.items():
            self._contexts[name] = {k: call for k, call in contexts.items() if call not in rewound}
        self._is_interrupted = True

    def finish(self) -> None:
        if not (self._is_interrupted or hasattr(sys, "last_value")) and self._journal.exists():
            for run in (self._journal.writer, self._command):
                self._journal.put(f"finished:{run}", True)

    def _stage_key(self, call: CallIdentity) -> str:
        return f"stage:{digest_of(call.name, len(self._contexts[call.name]))}"

    def _stages(
        self, call: CallIdentity, context: str, ingredients: dict[str, str]
    ) -> tuple[StageRecord | None, StageRecord]:
        """The one in this place of the last run, and the one that the call begins."""
        self._is_interrupted, fields = False, self._journal.get(self._stage_key(call))
        causes = [ingredients, {"a variable": context}, {"the first call's input": call.arguments}]
        seeds = {name: digest_of(seed) for name, seed in call.seeds.items()}
        run = self._journal.writer, digest_of(sys.argv), call.loops
        now = StageRecord(*run, call.code.digest, context, causes, seeds)
        return StageRecord(*fields) if fields else None, now

    def _enter(self, call: CallIdentity, stage: StageRecord) -> None:
        self._is_first_stage = False
        self._journal.put(self._stage_key(call), stage)
        self._journal.put(stage.context, True)
        self._contexts[call.name][stage.context] = call

    def _announce_resuming(self) -> None:
        self._notify_once(f"resuming with the results in {self._journal.folder.parent}")

    def _may_be_replicate(self, key: ResultKey, record: ResultRecord) -> bool:
        """Unlike a retry, a call in an edited loop, or one that has moved to another's turn."""
        journal, turn, former = self._journal, key.call.turn, str(record.drawn_in)
        if round_key(key.call, former) in journal:
            return True
        if turn == record.turn or _LOOP_VARIABLE.findall(turn) != _LOOP_VARIABLE.findall(former):
            return False
        if key.context not in self._drawing_turns:
            saved = (journal.get(text) for text in journal.keys(key.context) if text != key.context)
            self._drawing_turns[key.context] = {fields["drawn_in"] for fields in saved if fields}
        return turn not in self._drawing_turns[key.context]

    def _has_former_results(self, key: ResultKey) -> bool:
        return bool(key.call.former and self._journal.keys(key.call.former.context(key.files)))

    def _refuse_repetition(
        self, key: ResultKey, context: str, run: str, changes: list[str]
    ) -> None:
        """`run` is the writer or the command that has made calls in that context."""
        path, is_appended = self._journal.get(f"lasting:{context}") or ("", False)
        # A script that handles an error may go on with other values, and log those calls too.
        is_own_log = is_appended and run == self._journal.writer
        is_finished = f"finished:{run}" in self._journal
        is_at_risk = path and not (is_finished or is_own_log)
        if is_at_risk and self._uses.last_write(path, key.files.workspace.cwd):
            raise self.refusal(key.call.name, path, _as_clause(changes))


def _changed_names(before: dict[str, str], now: dict[str, str]) -> list[str]:
    return [name for name in {**now, **before} if before.get(name) != now.get(name)]


def _as_clause(changes: list[str]) -> str:
    *others, last = changes[:_CHANGES_NAMED_MAX] + ["more"] * (len(changes) > _CHANGES_NAMED_MAX)
    return f"{', '.join(others)} and {last} have changed" if others else f"{last} has changed"
