"""Chooses how local workers get a call's code, using the first of these five ways that works.

1. By name, as in a standard pool, if forked workers already have the code.
2. As a patch that workers load into their own modules, if they were spawned or have an initializer.
   Only this lets a value from below the `__main__` guard meet an initializer's queue or lock.
3. By value, as a copy like the one that donors get, if all that the code needs can be copied.
   Notebook cells, lambdas, joblib, Dask and `lull.map` need this.
4. By forking new workers, which inherit what cannot be copied, such as an open connection.
5. Where forking is not possible, with pickle or cloudpickle, which takes functions without source.
"""

from __future__ import annotations

import pickle
import sys
import types
import weakref
from collections.abc import Hashable
from typing import Any, Callable

from lull._base.errors import LullError
from lull._base.modules import is_own_module
from lull._jobs.call_encoder import CallEncoder
from lull._jobs.request import Prepared
from lull._local.messages import Scope
from lull._local.patch import Patch
from lull._local.patched_workers import PatchedWorkers
from lull._local.pickles import dump_local, find_cloudpickle
from lull._local.route import Route
from lull._local.task_executor import TaskExecutor
from lull._random.discovery import find_generators
from lull._shipping.call_bundle import CallBundle
from lull._shipping.captures import Capture
from lull._shipping.pickler import is_importable
from lull._traces.state import UNREADABLE_SUFFIX, StateReader, changed_name

FORKED, SPAWNED, SCRIPTLESS = range(3)
"""The ways in which a pool's workers can start.

They are forked from the script, spawned and import the script, or spawned without importing it.
"""
_ONLY_NAMED = (
    "The pool's processes have run the initializer, and cannot get {} or its values afterwards. "
    "Define it at the top level, before you create the pool."
)
_CheckResults = dict[tuple[int, ...], tuple[object, bool]]
"""Maps the ids of some functions and classes to those objects, and to the result of a check."""


class Router:
    """Chooses how one pool's workers get each call's code: by name, by value, or by forking.

    `patched` is None unless the workers get a patch. `open_forks` forks new workers
    that inherit the given objects, and is None if the pool may not fork. `open_helpers` starts
    workers that have not run the initializer. Both return the new workers' executor.
    """

    def __init__(
        self,
        encoder: CallEncoder,
        kind: int,
        patched: PatchedWorkers | None,
        open_forks: Callable[[dict[int, object], int], TaskExecutor] | None,
        open_helpers: Callable[[], TaskExecutor],
    ) -> None:
        self._encoder, self._kind, self.patched = encoder, kind, patched
        self._open_forks, self._open_helpers = open_forks, open_helpers
        self.encoding = encoder.encoding
        self._helpers: TaskExecutor | None = None
        self._initial_state: dict[str, bytes] = {}
        """Digests of the variables that forked workers started with, collected only if needed."""
        self._import_checks: _CheckResults = {}
        self._unsendable_checks: _CheckResults = {}
        self._script_names: set[str] | None = None
        self._generator_checks: _CheckResults = {}
        self._value_checks = weakref.WeakKeyDictionary[CallBundle, _CheckResults]()
        self._routes: weakref.WeakValueDictionary[Hashable, Route] = weakref.WeakValueDictionary()
        # The cache `_routes` is weak, and would otherwise lose this entry between calls.
        self._last_route: Route | None = None
        """The latest choice of how to send code to workers, kept so that `submit` can reuse it."""

    @property
    def can_fork(self) -> bool:
        return self._open_forks is not None

    def note_start(self) -> None:
        """Records the script's globals just before the workers start, to know what they inherit."""
        if self._script_names is None:
            self._script_names = set(vars(sys.modules["__main__"]))
            self._encoder.inherit()
            if self._kind == FORKED and self._encoder.options.resume:
                self._initial_state = StateReader().read_all()

    def can_find(self, definition: Any) -> bool:
        """Whether the standard pool's workers would find this function or class by its name."""
        if definition.__module__ == "__main__":
            outer = definition.__qualname__.partition(".")[0]
            is_late = self._kind == FORKED and outer not in (self._script_names or ())
            if is_late or self._kind == SCRIPTLESS:
                return False
        return not is_own_module(str(definition.__module__)) or is_importable(definition)

    def is_named(self, roots: list[Any]) -> bool:
        """Whether these functions and classes go to workers by name, whatever their variables are.

        That holds for forked workers that have the code. Under `python -m lull` it also holds for
        spawned ones, which then keep the standard pool's values.
        """
        is_standard = self._kind == FORKED or not self._encoder.options.is_explicit
        return self._has_code(roots) and is_standard

    def needs_copy(self, roots: list[Any], bundle: CallBundle, capture: Capture) -> bool:
        """Whether only a copy can bring workers this code, although `bundle` lacks some values."""
        if self._open_forks or self._keeps_imported_values(roots, bundle, capture):
            return False
        return self._add_to_patch(roots, bundle, capture) is None

    def has_generators(self, roots: list[Any]) -> bool:
        return _check_once(self._generator_checks, roots, lambda: self._reaches_generators(roots))

    def require_unchanged(self, roots: list[Any], prepared: Prepared) -> None:
        """Raises if forked workers have other values than those recorded in `prepared`.

        The workers would compute with their own values, but `resume=` would save the result under
        the recorded ones.
        """
        if self._kind == FORKED:
            known = self._checks_of(prepared.bundle, prepared.capture)
            _check_once(known, roots, lambda: self._is_as_forked(roots, prepared.capture))

    def route(
        self, roots: list[Any], scope: Scope, prepared: Prepared | None, is_named: bool, calls: int
    ) -> tuple[Route, bytes]:
        """Chooses whether workers get the functions and classes in `roots` by name, copy or fork.

        Returns that choice and a pickle of `roots`.
        """
        if is_named:
            return self._shared(scope, None), dump_local(roots, {})
        # `prepared` is a snapshot of the code and its variables, for sending them by value.
        is_doubtful = prepared and self._open_forks and prepared.bundle.warnings
        is_complete = prepared and not (prepared.bundle.job.substitutes or is_doubtful)
        # Named functions stay in the pool's own workers if they can, with what those have set up.
        prefers_forks = self._open_forks and not (is_complete or self._has_code(roots))
        if (
            prepared
            and not prefers_forks
            and (found := self._through_patch(roots, scope, prepared))
        ):
            return found
        if self._kind == FORKED and self._encoder.initializer:
            raise LullError(_ONLY_NAMED.format(getattr(roots[0], "__name__", "the call")))
        if prepared and is_complete:
            return self._through_bundle(roots, scope, prepared)
        if self._open_forks and not self._has_imported(roots):
            known = filter(None, prepared.capture.definitions if prepared else ())
            objects = dict(enumerate([*roots, *known]))
            forks = self._open_forks(objects, calls)
            numbers = {id(one): number for number, one in objects.items()}
            route = Route(scope._replace(needs_helper=True), objects, None, forks)
            return route, dump_local(roots, numbers)
        try:
            pickled = self._pickled(roots)
        except Exception:
            if prepared is None:
                raise
            return self._through_bundle(roots, scope, prepared)
        # With the patch, the call sees the same values whichever worker runs it.
        return self._shared(scope, self.patched.patch if self.patched else None), pickled

    def _add_to_patch(
        self, roots: list[Any], bundle: CallBundle, capture: Capture
    ) -> list[bytes] | None:
        """Adds what spawned workers lack to their patch, and returns the calls' changed variables.

        Returns None if the patch cannot serve these calls.
        """
        if self.patched is None or self.patched.lack_initializer:
            return None
        if self._keeps_imported_values(roots, bundle, capture):
            return None
        return self.patched.patch.add(roots, bundle, capture)

    def _keeps_imported_values(
        self, roots: list[Any], bundle: CallBundle, capture: Capture
    ) -> bool:
        """Whether the code runs with the values that workers have imported, as in a standard pool.

        That is so for a named function that reaches a value that cannot be sent, such as a lock.
        """
        if self._open_forks or not (self.patched and bundle.job.substitutes):
            return False
        if not self._has_code(roots) or self._has_imported(roots):
            return False
        return _check_once(self._unsendable_checks, roots, lambda: not bundle.can_send(capture))

    def _has_imported(self, roots: list[Any]) -> bool:
        """Whether the import has given spawned workers this code and the script's values for it."""
        if not ((patched := self.patched) and self._has_code(roots)):
            return False
        return _check_once(self._import_checks, roots, lambda: patched.have_imported(roots))

    def _through_patch(
        self, roots: list[Any], scope: Scope, prepared: Prepared
    ) -> tuple[Route, bytes] | None:
        changes = self._add_to_patch(roots, prepared.bundle, prepared.capture)
        if changes is None or self.patched is None:
            return None
        patch = self.patched.patch
        # Only the generators among `roots` have keys that mean something in a spawned worker.
        digests = {key: one for key, one in scope.streams.digests.items() if key < 0}
        scope = scope._replace(streams=scope.streams._replace(digests=digests), changes=changes)
        return self._shared(scope, patch), dump_local(roots, patch.job.numbers)

    def _through_bundle(
        self, roots: list[Any], scope: Scope, prepared: Prepared
    ) -> tuple[Route, bytes]:
        streams = scope.streams._replace(digests={})
        # A copy has its own globals for the initializer to set, and no process may run it twice.
        needs_helper = bool(self._encoder.initializer) and self._runs_initializer()
        changes = prepared.capture.changes
        scope = scope._replace(streams=streams, changes=changes, needs_helper=needs_helper)
        if needs_helper and self._helpers is None:
            self._helpers = self._open_helpers()
        return self._shared(scope, prepared.bundle), dump_local(roots, prepared.bundle.job.numbers)

    def _shared(self, scope: Scope, code: CallBundle | Patch | None) -> Route:
        """Returns the same `Route` object for all calls that have this code and these settings.

        A worker reloads the code, and so resets its global variables, when that object changes.
        """
        key = code, repr(scope.streams), *scope.changes
        objects = code.job.objects if code else {}
        helpers = self._helpers if scope.needs_helper else None
        self._last_route = self._routes.get(key) or Route(scope, objects, code, helpers)
        return self._routes.setdefault(key, self._last_route)

    def _pickled(self, roots: list[Any]) -> bytes:
        code = [root for root in roots if hasattr(root, "__qualname__")]
        is_found = self._kind == SPAWNED and all(self.can_find(one) for one in code)
        if is_found and self._runs_initializer():
            return dump_local(roots, {})
        cloudpickle = find_cloudpickle()
        is_of_script = any(one.__module__ == "__main__" for one in code)
        if self._encoder.initializer is not None or (is_of_script and not cloudpickle):
            raise pickle.PicklingError("Other processes cannot import it. Move it to a module.")
        return bytes((cloudpickle or pickle).dumps(roots))

    def _has_code(self, roots: list[Any]) -> bool:
        inheritance = self._encoder.inherit()
        if not inheritance or self._kind == SCRIPTLESS:
            return False
        inheritance.note_redefinitions()
        has_module = any(type(root) is types.ModuleType for root in roots)
        return not has_module and inheritance.has_code(roots)

    def _checks_of(self, bundle: CallBundle, capture: Capture) -> _CheckResults:
        """Returns the cache for comparisons of the workers' values with those in `bundle`."""
        # Workers keep their values. So does a bundle, except for variables that calls carry along.
        return {} if capture.changes else self._value_checks.setdefault(bundle, {})

    def _runs_initializer(self) -> bool:
        """Whether the pool's own workers run its initializer, if it has one, when they start."""
        return self._kind != SCRIPTLESS and not (self.patched and self.patched.lack_initializer)

    def _with_initializer(self, roots: list[Any]) -> list[Any]:
        initializer = self._encoder.initializer
        return [*roots, initializer.function] if initializer else roots

    def _reaches_generators(self, roots: list[Any]) -> bool:
        initializer = self._encoder.initializer
        return any(find_generators([*roots, *(initializer or ())], ()))

    def _is_as_forked(self, roots: list[Any], capture: Capture) -> bool:
        state = StateReader().read(None, self._with_initializer(roots))
        variables = {k: v for k, v in state.variables.items() if "random generator" not in k}
        # An unreadable entry of a cache only keeps the calls from being saved.
        for entry in [k for k in variables if " #" in k and k.endswith(UNREADABLE_SUFFIX)]:
            del variables[entry], variables[entry.removesuffix(UNREADABLE_SUFFIX)]
        if name := changed_name(self._initial_state, variables) or _outdated_name(capture):
            raise LullError(f"{name} has changed since the pool's processes started.")
        return True


def _check_once(known: _CheckResults, roots: list[Any], check: Callable[[], bool]) -> bool:
    """Returns `check()`, which is cached in `known` if all of `roots` are functions or classes."""
    if not all(callable(root) for root in roots):
        return check()
    if (key := tuple([id(root) for root in roots])) not in known:
        known[key] = roots, check()
    return known[key][1]


def _outdated_name(capture: Capture) -> str:
    """Returns the name of a variable whose recorded value is not its current one, or ""."""
    outdated = (one for one in capture.variables if not one.now.has_data_of(one.seen))
    return next((one.slot.name for one in outdated), "")
