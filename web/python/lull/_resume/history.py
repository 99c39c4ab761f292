"""Compares calls with those of the last run, to tell the user why `resume=` runs them again."""

from __future__ import annotations

import atexit
import collections
import functools
import re
import sys
from collections.abc import Sequence
from typing import NamedTuple

from lull._base.digests import digest_of
from lull._base.errors import LullError, notify
from lull._resume.identity import CallIdentity
from lull._resume.journal import Journal
from lull._resume.numbering import round_key
from lull._resume.records import RESULT_KEY, ResultRecord, is_local_context

_CHANGES_NAMED_MAX = 4
COMMAND_LINE = "the command line"
RANDOM_SEED = "the random seed"
_LOOP_VARIABLE = re.compile(r"\w+=")


class StageRecord(NamedTuple):
    """A summary of the code, variables, packages and options that a function was called with.

    `resume=` saves it, so that the next run can tell the user what has changed.
    """

    run: str
    argv: str
    loops: str
    code: str
    context: str
    causes: list[dict[str, str]]
    """Digests of all that can make the calls run again, by labels such as "the variable x"."""
    seeds: dict[str, str]

    def changes_since(self, last: StageRecord, drawn: set[str], is_same_context: bool) -> list[str]:
        pairs = list(zip(last.causes, self.causes))[-1 if is_same_context else 0 :]
        groups = (_changed_names(*pair) for pair in pairs)
        is_reseeded = not drawn.isdisjoint(_changed_names(last.seeds, self.seeds))
        return next(filter(None, groups), [RANDOM_SEED] * is_reseeded)


class RunHistory:
    """Tells the user why saved results are reused or not, and records when a run finishes.

    A script may map one function several times, with other variables or options. Each such "stage"
    is compared with the one at the same position in the last run.
    """

    def __init__(self, journal: Journal, command: str) -> None:
        self._journal, self._command = journal, command
        self._contexts: dict[str, dict[str, CallIdentity]] = collections.defaultdict(dict)
        """The identity of each function's first call in this run, by function and then by context.

        A context is a digest of the function's code and options.
        """
        self._is_interrupted = False
        self._notify_once = functools.cache(notify)
        self._drawing_turns: dict[str, set[object]] = {}
        self._is_first_stage = any(
            map(RESULT_KEY.match, journal.keys("") + journal.untrusted.keys(""))
        )
        """Whether the `resume=` folder has saved results, and this run has yet to look up a call.

        Only the first lookup may tell the user that the folder's results are of other code.
        """
        atexit.register(self.finish)

    def changes(
        self,
        call: CallIdentity,
        contexts: Sequence[str],
        ingredients: dict[str, str],
        drawn: set[str],
    ) -> list[str]:
        """Lists what has changed since the last run, to explain why a call has no saved result.

        An example is `["the variable x", "an option"]`. A changed seed is listed only if saved
        calls used its generator, as `drawn` says.
        """
        commands = {self._journal.get(_command_key(call, context)) for context in contexts}
        if commands - {None, self._command}:
            return [COMMAND_LINE]
        is_first = contexts[0] not in self._contexts[call.name]
        if not (fields := is_first and self._journal.get(self._stage_key(call))):
            return []
        last, now = StageRecord(*fields), self._stage(call, contexts[0], ingredients)
        is_same_context = last.context in contexts
        if not is_same_context and is_local_context(last.context) != is_local_context(now.context):
            # The ingredients of a local context and of the donors' cannot be compared, and `local=`
            # alone would not have mattered.
            return ["the code or its input, besides local=,"]
        return now.changes_since(last, drawn, is_same_context)

    def begin_stage(
        self,
        call: CallIdentity,
        context: str,
        ingredients: dict[str, str],
        is_saved: bool,
        reason: str,
    ) -> None:
        """Tells the user why a call has to run, if it does, and records its stage if that is new.

        A stage is the calls of one function with the same code, variables and options. `context`
        digests those together and `ingredients` separately, so the next run can say which changed.

        `reason` is why no saved result is used, or "" if none is known. `is_saved` means that the
        call has a saved result, valid or not, and suppresses the notice that it "starts anew".
        """
        self._is_interrupted, name = False, call.name
        if call.obstacle:
            self.note_unsaved(name, f"use {call.obstacle}, so every run computes them again")
        elif reason:
            self._notify_once(f"saved results of {name}() are not used, because {reason}.")
        elif self._is_first_stage and not is_saved and self._stage_key(call) not in self._journal:
            notify(
                f"{name}() starts anew: {self._journal.folder.parent} has results of other code."
            )
        if context not in self._contexts[name]:
            self._is_first_stage = False
            self._journal.put(self._stage_key(call), self._stage(call, context, ingredients))
            self._journal.put(context, True)
            self._contexts[name][context] = call

    def note_unseeded(self, call: CallIdentity, context: str) -> None:
        self._journal.put(_command_key(call, context), self._command)

    def announce_replay(self, call: CallIdentity, context: str, record: ResultRecord) -> None:
        """Tells the user that `resume=` is reusing saved results.

        It warns or raises if that would repeat random numbers, for example by giving `replicate=2`
        of the script's loop the result that was saved for `replicate=1`.
        """
        self._notify_once(f"resuming with the results in {self._journal.folder.parent}")
        if record.is_unseeded and record.drawn_in is not None:
            self._notify_once(
                f"the saved random draws of {call.name}() are reused. For new ones, give each run "
                "its own seed, command-line argument or resume= folder."
            )
        if call.turn == call.loops and record.drawn_in not in (None, call.loops):
            message = (
                f"{call.name}() repeats random numbers from another turn of your loop. "
                "If the script skips finished turns, give each its own seed, or skip none."
            )
            if self._may_be_replicate(call, context, record):
                raise LullError(f"resume= cannot continue: {message}", "refused")
            self._notify_once(f"warning: {message}")

    def note_unsaved(self, name: str, reason: str) -> None:
        self._notify_once(f"warning: resume= does not save calls of {name}() that {reason}.")

    def note_database(self, name: str, file: str) -> None:
        self._notify_once(
            f"warning: tables of {file} change while {name}() runs. resume= takes them for output: "
            "it ignores edits to them, and cannot undo an interrupted call's writes. Such a call "
            "runs again, so give its rows a unique key."
        )

    def note_reused_despite(self, name: str, change: str) -> None:
        self._notify_once(
            f"warning: {change} has changed since calls of {name}() were saved. They are reused "
            "nevertheless, because they would otherwise change your files twice."
        )

    def interrupt(self, rewound: set[CallIdentity]) -> None:
        for name, contexts in self._contexts.items():
            self._contexts[name] = {k: call for k, call in contexts.items() if call not in rewound}
        self._is_interrupted = True

    def finish(self) -> None:
        if not (self._is_interrupted or hasattr(sys, "last_value")) and self._journal.exists():
            self._journal.put(f"finished:{self._command}", True)

    def _stage_key(self, call: CallIdentity) -> str:
        return stage_key(call.name, len(self._contexts[call.name]))

    def _stage(self, call: CallIdentity, context: str, ingredients: dict[str, str]) -> StageRecord:
        # A change in one group can alter the later ones too, so only the first is reported.
        causes = [ingredients, {"a variable": context}, {"the first call's input": call.arguments}]
        seeds = {name: digest_of(seed) for name, seed in call.seeds.items()}
        run = self._journal.writer, digest_of(sys.argv), call.loops
        return StageRecord(*run, call.code.digest, context, causes, seeds)

    def _may_be_replicate(self, call: CallIdentity, context: str, record: ResultRecord) -> bool:
        """Whether the call may be in a new iteration of a loop, and so needs new random numbers.

        If so, it must not reuse `record`, which an identical call saved in another iteration.
        """
        journal, turn, former = self._journal, call.turn, str(record.drawn_in)
        if round_key(call, former) in journal:
            return True
        # Neither a retry nor a loop whose variables were edited is a new iteration.
        if turn == record.turn or _LOOP_VARIABLE.findall(turn) != _LOOP_VARIABLE.findall(former):
            return False
        if context not in self._drawing_turns:
            indexes = journal, journal.untrusted
            saved = (index.get(key) for index in indexes for key in index.keys(context))
            self._drawing_turns[context] = {
                one.get("drawn_in") for one in saved if type(one) is dict
            }
        # An iteration that has saved random results is not new.
        return turn not in self._drawing_turns[context]


def stage_key(function: str, number: int) -> str:
    return f"stage:{digest_of(function, number)}"


def _command_key(call: CallIdentity, context: str) -> str:
    """Returns the storage key that records with which command line the call last ran.

    The record exists only if the call has drawn from a random generator that had no seed.
    """
    return f"unseeded:{digest_of(context, call.arguments, call.turn)}"


def _changed_names(before: dict[str, str], now: dict[str, str]) -> list[str]:
    return [name for name in {**now, **before} if before.get(name) != now.get(name)]


def as_clause(changes: list[str]) -> str:
    """Joins the names of changes into a clause, such as "a and b have changed"."""
    *others, last = changes[:_CHANGES_NAMED_MAX] + ["more"] * (len(changes) > _CHANGES_NAMED_MAX)
    return f"{', '.join(others)} and {last} have changed" if others else f"{last} has changed"
