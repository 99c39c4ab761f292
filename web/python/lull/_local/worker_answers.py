"""Decides whether a local worker may use a donor's result instead of running the calls itself.

The donor must have started from the variables and arguments that the worker has now. The calls must
have no side effects except printed text and declared output files, which the donor checks. As a
spot check, the worker also runs some of the calls, watches for side effects, and compares the
results.
"""

from __future__ import annotations

import pickle
import sys
import time
import types
from typing import Any, Callable

from lull._base.errors import ItemError, LullError, printable
from lull._base.modules import is_own_module
from lull._checking.call_check import compare_call
from lull._local.calls import Calls
from lull._local.messages import Answer
from lull._local.script_requests import CHECK_ANSWER, DROP_ANSWER, ScriptRequests
from lull._local.worker_streams import LocalStreams
from lull._progress.display import Display
from lull._receiving.outcomes import OutcomeDecoder
from lull._receiving.result_decoder import Outcome
from lull._traces.state import State, StateReader, argument_parts, changed_name
from lull._traces.watch import Watch
from lull._values.instances import attributes_of, defines_hook

_UNPICKLING_HOOKS = ("__reduce__", "__reduce_ex__", "__setstate__", "__getnewargs__")


def state_digests(state: State) -> tuple[dict[str, bytes], bytes]:
    """Returns the digests of a call's variables and settings, and of its function and arguments.

    A worker uses a donor's result only if its own digests equal those of what the donor was sent.
    """
    return {**state.variables, **state.settings}, state.function + state.arguments


class AnswerJudge:
    """Uses, checks or rejects the donors' results for one task, in the worker that runs it.

    `script` is the worker's connection to the script's process.
    """

    def __init__(
        self, script: ScriptRequests, task: int, calls: Calls, streams: LocalStreams
    ) -> None:
        self._script, self._task, self._calls, self._streams = script, task, calls, streams

    def settle(
        self, answer: Answer, start: int, reader: StateReader, run: Callable[[], list[object]]
    ) -> list[object] | None:
        """Judges a donor's `answer` for the calls from index `start` on, and returns their results.

        These are normally the donor's results. For a spot check, they come from `run()`, which runs
        the calls locally. Returns None if the answer is rejected, and the caller must then run the
        calls.
        """
        part, began_at = self._calls.part(start, answer.end), time.perf_counter()
        try:
            state = reader.read(part.function, part.rows)
            outcome = self._outcome(answer, part, state)
            if changed := set(outcome.effects.changed_arguments):
                self._require_own_arguments(start, answer.end, changed, reader)
        except Exception as error:
            self._script.refuse(self._task, start, reason_for(error))
            return None
        seconds = time.perf_counter() - began_at
        verdict = self._script.accept(self._task, start, outcome.effects, seconds)
        if verdict == CHECK_ANSWER:
            self._streams.begin_row(start)
            return self._check(answer, outcome, state, reader, run)
        if verdict == DROP_ANSWER:
            return None
        self._streams.adopt(outcome.effects)
        self._print(outcome)
        return list(outcome.value) if part.is_chunk else [outcome.value]

    def _outcome(self, answer: Answer, part: Calls, state: State) -> Outcome:
        """Decodes a donor's answer, and raises if this worker may not use it."""
        precondition, (variables, arguments) = answer.precondition, state_digests(state)
        if name := changed_name(precondition.variables, variables):
            raise LullError(f"Donors got another value of {name} than this worker has.")
        if arguments != precondition.arguments or len(state.definitions) != len(
            precondition.numbers
        ):
            raise LullError("Its arguments changed after donors got them.")
        objects = {
            n: one for n, one in zip(precondition.numbers, state.definitions) if n is not None
        }
        known: Any = types.SimpleNamespace(objects=objects, file_aliases=precondition.file_aliases)
        decoder = OutcomeDecoder(known, (lambda: True) if answer.may_unpickle else None)
        rows = len(part.rows) if part.is_chunk else None
        outcome = decoder.outcome("", answer.line, part.invocation().name, rows)
        if outcome.error is not None:
            raise outcome.error
        if refusal := self._streams.refusal(outcome.effects):
            raise LullError(refusal)
        if not answer.may_unpickle:
            _PicklingHookFinder().dump(outcome.value)
        return outcome

    def _require_own_arguments(
        self, start: int, end: int, changed: set[int], reader: StateReader
    ) -> None:
        """Rejects a donor's result if its call has mutated an argument that other calls also get.

        In a local worker, the other calls of the chunk would have seen that change.
        """
        parts = argument_parts(*self._calls.part(start, end).invocation()[1:])
        own = reader.read(None, [one for position, one in enumerate(parts) if position in changed])
        later = reader.read(None, self._calls.rows[end:])
        earlier = reader.read(None, self._calls.rows[:start])
        if own.argument_ids & (later.argument_ids | earlier.argument_ids):
            raise LullError("It changes an argument that other calls of its chunk get too.")

    def _check(
        self,
        answer: Answer,
        donated: Outcome,
        before: State,
        reader: StateReader,
        run: Callable[[], list[object]],
    ) -> list[object]:
        """Reruns a donor's calls locally as a spot check, and returns the local results.

        Any side effect, or difference from the donor's results, is reported to the script.
        """
        try:
            with (
                self._streams.checking(answer.precondition.context),
                Watch(answer.outputs) as watch,
            ):
                values = run()
        except Exception as error:
            self._report(f"a call returns there, but raises {error!r:.200} here.")
            raise
        reader.forget()
        part = self._calls.part(answer.end - len(values), answer.end)
        after = reader.read(part.function, part.rows)
        changed = changed_name(state_digests(before)[0], state_digests(after)[0])
        changed = changed or "the state of its function" * (before.function != after.function)
        if trace := watch.trace or (changed and f"changed {changed}"):
            self._script.keep_local(self._task, f"A call {trace}.")
            return values
        local = values if part.is_chunk else values[0]
        verdict = compare_call(donated.value, donated.effects, local, watch, answer.outputs)
        self._report(*verdict)
        return values

    def _report(self, difference: str, *details: Any) -> None:
        """Reports a check to the script, and raises if the difference comes too late."""
        if (used := self._script.report_check(self._task, difference, *details)) and difference:
            raise LullError(
                f"Donors give other results: {difference} {used:,} of theirs were already used, "
                "and may be wrong too. Run the program without donors, or pass cross_check=False "
                "if the difference is harmless.",
                "mismatch",
            )

    def _print(self, outcome: Outcome) -> None:
        """Prints the output of a donor's calls, as if this worker had printed it."""
        for text in outcome.line.get("logs", ()):
            if text.startswith("Lull: "):
                self._script.say(f"a donor reports: {printable(text.removeprefix('Lull: '))}")
            else:
                print(printable(text), file=sys.stderr)
        Display(None, progress=False).write_output(outcome.effects.stdout)


class _PicklingHookFinder(pickle.Pickler):
    """A pickler that raises if an object in a donor's result has user-defined pickling hooks.

    The pool pickles each result, which would run hooks such as `__setstate__` on untrusted data.
    """

    def __init__(self) -> None:
        super().__init__(types.SimpleNamespace(write=len))

    def reducer_override(self, value: object) -> Any:
        kind = type(value)
        if issubclass(kind, (type, types.FunctionType)):
            return NotImplemented if value is int else (int, ())
        own = (base for base in kind.__mro__ if is_own_module(str(base.__module__)))
        is_tuple = issubclass(kind, tuple) and hasattr(kind, "_fields")
        has_hook = not is_tuple and any(defines_hook(base, _UNPICKLING_HOOKS) for base in own)
        if has_hook or any(name.endswith("__") for name in attributes_of(value)):
            raise LullError(
                f"Its result has a {kind.__name__}, whose pickling would run on a donor's data. "
                "On your own cores or in a private network, unpickle=True allows that."
            )
        return NotImplemented


def reason_for(error: BaseException) -> str:
    """Returns a sentence that tells the user why a donor's answer is of no use."""
    if type(error) is LullError:
        return str(error)
    return (
        f"On donors, {error}"
        if isinstance(error, ItemError)
        else f"On donors, calls raised {error!r}."
    )
