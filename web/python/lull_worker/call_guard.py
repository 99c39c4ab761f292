"""Fails a call that has met a limit of donors, or changed what the submitter's run would keep."""

from __future__ import annotations

import types
from collections.abc import Container, Iterable, Mapping
from typing import Any, Callable, Optional

from lull._protocol.effects import PATH_CHARS_MAX, TraceError
from lull._protocol.guard_rules import GuardRules
from lull._shipping.loader import Loader
from lull._traces.buffers import ATOM_TYPES
from lull._traces.state import argument_parts
from lull._traces.variables import own_modules
from lull_worker.cache_names import cache_names
from lull_worker.change_watch import ChangeWatch
from lull_worker.notices import differences
from lull_worker.open_figures import close_unsaved_figures, watch_figures

GuardedArguments = tuple[Iterable[object], Optional[Mapping[str, object]]]
"""The `args` and `kwargs` of a call, or for a chunk the arguments of all its calls, and None."""

_RETURNED_PARTS_MAX = 16


class CallGuard:
    """Judges each call of a job that has no local workers. The client judges its use of files.

    A refusal is an error here, so only what can make an answer wrong counts. `retire` has the
    interpreter replaced before the next call.
    """

    def __init__(self, rules: GuardRules, loader: Loader, retire: Callable[[], None]) -> None:
        self._rules, self._loader, self._retire = rules, loader, retire
        self._keeps_changes = rules.counterpart != "processes"
        self._all = self._kept = ChangeWatch(())
        self._caches: set[str] = set()
        self._allows_fits = False
        self._has_cached: bool | None = None
        self._arguments: list[tuple[int, object, ChangeWatch]] = []
        self._of_loading: list[tuple[str, BaseException | None]] = []
        if self._keeps_changes:
            watch_figures()

    def on_load(self) -> None:
        """Must be called when code or variables have been loaded."""
        # What the job's module or its initializer has met spoils every call.
        self._of_loading, differences.found = [*self._of_loading, *differences.found][:1], []
        loader = self._loader
        loaded = loader.entry_function, *own_modules(), *loader.objects.values()
        roots = [("its function", one) for one in loaded]
        self._all = ChangeWatch(roots)
        if self._keeps_changes:
            self._caches = cache_names(loader.sources)
            self._allows_fits = not any("partial_fit" in one for one in loader.sources)
            self._kept = self._watch(roots)

    def begin(self, function: object, arguments: GuardedArguments) -> None:
        if self._keeps_changes and self._rules.keeps_items:
            # The state of a plain function, and of the function of a map, is among the variables.
            own = None if type(function) is types.FunctionType else function
            known = self._kept.visited
            self._arguments = [
                (position, one, self._watch([("its item", one)], known))
                for position, one in enumerate([own, *argument_parts(*arguments)], -1)
                if type(one) not in ATOM_TYPES
            ]

    def may_have_cached(self) -> bool:
        """Whether later calls could use something that this one has found out."""
        if self._has_cached is None:
            self._has_cached = bool(self._all.changed())
        return self._has_cached

    def end(self, value: object, raised: BaseException | None) -> dict[str, Any]:
        """Raises TraceError if the call has met a limit of donors.

        Otherwise it returns what the call has changed, as fields of its `Effects`. An error would
        have the item tried again, which would find the change already made, and succeed.
        """
        if differences.found or self._of_loading:
            self._refuse_difference(raised)
        self._has_cached = None
        if not self._keeps_changes:
            return {}
        watched, self._arguments = self._arguments, []
        is_loop = self._rules.counterpart == "loop"
        name = self._kept.changed()
        if close_unsaved_figures():
            name = name or "pyplot's figure"
        changed = [
            at for at, one, watch in watched if watch.changed() and not _has_part(value, one)
        ]
        if name and (raised is not None or not is_loop):
            # The next attempt, or the next graph of the same job, must find the script's values.
            self._retire()
        if (name or (changed and is_loop)) and raised is None:
            return {"changed": [name[:PATH_CHARS_MAX] or "its item"]}
        # Only the client knows whether anything else holds a task's arguments.
        return {"changed_arguments": changed} if changed else {}

    def _watch(
        self, roots: Iterable[tuple[str, object]], known: Container[int] = ()
    ) -> ChangeWatch:
        return ChangeWatch(roots, self._caches, known, self._allows_fits)

    def _refuse_difference(self, raised: BaseException | None) -> None:
        found, differences.found = [*self._of_loading, *differences.found], []
        if self.may_have_cached() and not self._of_loading:
            self._retire()
        for description, error in found:
            # An error that reaches the script speaks for itself.
            if error is None or error is not raised:
                self._kept.changed()
                self._has_cached, self._arguments = None, []
                raise TraceError(f"{description} {self._rules.remedy}".strip()) from raised


def _has_part(result: Any, argument: object) -> bool:
    """Whether a call has returned its argument, which brings the changes back with it."""
    is_small = type(result) in (tuple, list, dict) and len(result) <= _RETURNED_PARTS_MAX
    parts = (result.values() if type(result) is dict else result) if is_small else ()
    return any(one is argument for one in (result, *parts))
