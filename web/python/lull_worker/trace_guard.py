"""Fails a call on a donor if it has any side effect, so that a local worker runs it instead."""

from __future__ import annotations

import contextlib
from collections.abc import Set
from typing import Any, Callable

from lull._protocol.effects import TraceError
from lull._traces.registrations import watching_log_records, watching_registrations
from lull._traces.state import State, StateReader, argument_parts, changed_name
from lull_worker.call_files import CallFiles
from lull_worker.call_guard import GuardedArguments
from lull_worker.notices import differences, note_difference
from lull_worker.platform_errors import check_float_errors


class TraceGuard:
    """Compares the state before and after each call on a donor, and fails a call that changed it.

    It is stricter than `CallGuard`, because a refusal costs only time, and because the worker's
    later calls must find the state that the call would have left. `managed_ids` returns the ids of
    the random generators that Lull seeds for each call.

    A changed variable fails all calls until the code has been loaded anew. A changed setting, or a
    thread or handler that is left behind, cannot be undone, and fails all later calls of the
    interpreter.
    """

    def __init__(self, files: CallFiles, managed_ids: Callable[[], Set[int]]) -> None:
        self._files, self._managed_ids = files, managed_ids
        self._ignored: set[int] = set()
        self._reader = StateReader(self._ignored)
        self._hooks = contextlib.ExitStack()
        self._call: tuple[object, GuardedArguments, State] | None = None
        self._part_digests: list[bytes] = []
        self._imported: list[tuple[object, dict[str, bytes]]] = []
        self.mutation = ""
        """A sentence about the variable that a call has changed, if any."""

    def on_load(self) -> None:
        """Forgets the cached digests. It must be called when code or variables have been loaded."""
        self._reader.forget()

    def begin(self, function: object, arguments: GuardedArguments) -> None:
        self._raise_earlier_failure()
        if (ignored := self._managed_ids()) != self._ignored:
            self._ignored.clear()
            self._ignored.update(ignored)
            self._reader.forget()
        check_float_errors()
        self._call = function, arguments, self._reader.read(function, arguments)
        self._part_digests = self._reader.digests(argument_parts(*arguments))
        self._hooks.enter_context(watching_registrations(_note_trace))
        self._hooks.enter_context(watching_log_records(_note_trace))

    def on_import(self, module: object) -> None:
        """Reads the variables of a user's module that the call has just imported.

        Only changes after that count as side effects of the call.
        """
        if self._call is not None:
            self._imported.append((module, StateReader(self._ignored).read(module, ()).variables))

    def may_have_cached(self) -> bool:
        return True

    def end(self, value: object, raised: BaseException | None) -> dict[str, Any]:
        """Ends the watch on a call, and raises if the call had a side effect.

        Otherwise it returns which arguments were changed, as a field of the call's `Effects`.
        """
        changed = self._stop()
        self._raise_earlier_failure()
        return {"changed_arguments": changed} if changed else {}

    def _stop(self) -> list[int]:
        """Ends the watch on a call, and records its side effects without raising.

        Returns the positions of the arguments that it has changed.
        """
        if self._call is None:
            return []
        (function, arguments, before), self._call = self._call, None
        self._hooks.close()
        # The next call starts from this reading.
        self._reader.forget()
        after = self._reader.read(function, arguments)
        if name := self._changed_variable(before, after):
            self.mutation = f"A call changed {name}."
        if name := changed_name(before.settings, after.settings):
            _note_trace(f"changed {name}")
        if phrase := self._files.take_trace():
            _note_trace(phrase)
        if before.arguments == after.arguments:
            return []
        pairs = zip(self._part_digests, self._reader.digests(argument_parts(*arguments)))
        return [position for position, (was, now) in enumerate(pairs) if was != now]

    def _changed_variable(self, before: State, after: State) -> str:
        imported, self._imported = self._imported, []
        pairs = [(first, self._reader.read(module, ()).variables) for module, first in imported]
        for pair in [(before.variables, after.variables), *pairs]:
            if name := changed_name(*pair):
                return name
        if before.function_generators != after.function_generators:
            return "the random generator in its function"
        return "the state of its function" if before.function != after.function else ""

    def _raise_earlier_failure(self) -> None:
        if self.mutation:
            raise TraceError(self.mutation)
        for description, _ in differences.found:
            raise TraceError(description)


def _note_trace(phrase: str) -> None:
    note_difference(f"A call {phrase}.")
