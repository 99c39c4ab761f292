"""Chooses how local workers get a call's code, using the first of these four ways that works.

1. By name, as in a standard pool, if the workers already have the code and its variables.
2. By value, as a copy like the one that donors get, if all that the code needs can be copied.
3. By forking new workers, which inherit everything.
4. Where forking is not possible, with pickle or cloudpickle.
"""

from __future__ import annotations

import pickle
import sys
import threading
import types
import weakref
from collections.abc import Hashable
from typing import Any, Callable

from lull._base.errors import LullError, held_warnings
from lull._base.modules import is_own_module
from lull._jobs.call_encoder import CallEncoder
from lull._jobs.request import Prepared
from lull._local.messages import CodeUpdate, Scope
from lull._local.pickles import dump_local, find_cloudpickle
from lull._local.route import Route
from lull._local.task_executor import TaskExecutor
from lull._random.discovery import find_generators
from lull._shipping.call_bundle import CallBundle
from lull._shipping.captures import Capture
from lull._shipping.logging_config import export_logging
from lull._shipping.pickler import is_importable
from lull._traces.state import UNREADABLE_SUFFIX, StateReader, changed_name
from lull._traces.variables import short_name

_INITIAL_STATE_POLL_SECONDS = 0.1

FORKED, SPAWNED, SCRIPTLESS = range(3)
"""The ways in which a pool's workers can start.

They are forked from the script, spawned and import the script, or spawned without importing it.
"""
_CheckResults = dict[tuple[int, ...], tuple[object, bool]]
"""Maps the ids of some functions and classes to those objects, and to the result of a check."""


class Router:
    """Chooses how one pool's workers get each call's code: by name, by value, or by forking.

    `open_forks` forks new workers that inherit the given objects, and returns their executor. It is
    None if the pool may not fork.
    """

    def __init__(
        self,
        encoder: CallEncoder,
        kind: int,
        open_forks: Callable[[dict[int, object], int], TaskExecutor] | None,
    ) -> None:
        self._encoder, self._kind, self._open_forks = encoder, kind, open_forks
        self._initial_state: dict[str, bytes] = {}
        """Digests of the variables that the workers started with, collected only if needed."""
        self._workers_lack_initializer = False
        self._has_initial_state = threading.Event()
        self.has_failed_start: Callable[[], bool | None] = bool
        self._script_names: set[str] | None = None
        self._generator_checks: _CheckResults = {}
        self._value_checks = weakref.WeakKeyDictionary[CallBundle, _CheckResults]()
        self._routes: weakref.WeakValueDictionary[Hashable, Route] = weakref.WeakValueDictionary()
        # The cache `_routes` is weak, and would otherwise lose this entry between calls.
        self._last_route: Route | None = None
        """The latest choice of how to send code to workers, kept so that `submit` can reuse it."""

    @property
    def awaits_initial_state(self) -> bool:
        is_asked = self._kind == SPAWNED and self._encoder.options.is_explicit
        return is_asked and not self._has_initial_state.is_set()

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

    def note_initial_state(self, state: dict[str, bytes] | None) -> None:
        """Records the digests of a spawned worker's variables and settings.

        `state` is None if the worker cannot import the pool's initializer.
        """
        self._initial_state, self._workers_lack_initializer = state or {}, state is None
        self._has_initial_state.set()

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

    def has_imported(self, roots: list[Any], bundle: CallBundle, capture: Capture) -> bool:
        """Whether spawned workers already have all that a copy of the code would bring them.

        `bundle` is that copy, and `capture` lists the variables that the code in `roots` uses.
        """
        is_spawned = self._kind == SPAWNED and self._encoder.options.is_explicit
        if not (is_spawned and self._has_code(roots)):
            return False

        def fits() -> bool:
            is_different = bundle.assigns_to_libraries or _outdated_name(capture)
            return not is_different and self._fits_initial_state(roots)

        return _check_once(self._checks_of(bundle, capture), roots, fits)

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
        if prepared and not (prepared.bundle.job.substitutes or is_doubtful):
            return self._through_bundle(roots, scope, prepared)
        if self._open_forks:
            known = filter(None, prepared.capture.definitions if prepared else ())
            objects = dict(enumerate([*roots, *known]))
            forks = self._open_forks(objects, calls)
            numbers = {id(one): number for number, one in objects.items()}
            return Route(scope._replace(needs_fork=True), objects, None, forks), dump_local(
                roots, numbers
            )
        try:
            return self._shared(scope, None), self._pickled(roots)
        except Exception:
            if prepared is None:
                raise
            return self._through_bundle(roots, scope, prepared)

    def code_update(
        self, bundle: CallBundle, loaded: tuple[object, int, int]
    ) -> tuple[CodeUpdate, tuple[object, int, int]]:
        """Returns the user's code that a worker has yet to load, and what it will then have."""
        # `loaded` is what the worker has so far: (bundle, number of bytes, number of source files).
        job, is_new = bundle.job, loaded[0] is not bundle
        size, count = (0, 0) if is_new else loaded[1:]
        with self._encoder.encoding:
            now = bundle, job.output.tell(), len(job.sources)
            with job.output.getbuffer() as pickles:
                code = job.sources[count:], bytes(pickles[size:]), job.first_lines[count:]
            paths = {alias: path for path, alias in job.file_aliases.items()}
        with held_warnings([]):
            logs = export_logging() if is_new and "logging" in job.requirements.modules else {}
        setup = bundle.initializer_number, bundle.filters, logs
        return CodeUpdate(is_new, now[1], *code, paths, _loaded_modules(), *setup), now

    def _through_bundle(
        self, roots: list[Any], scope: Scope, prepared: Prepared
    ) -> tuple[Route, bytes]:
        streams = scope.streams._replace(digests={})
        scope = scope._replace(streams=streams, changes=prepared.capture.changes)
        return self._shared(scope, prepared.bundle), dump_local(roots, prepared.bundle.job.numbers)

    def _shared(self, scope: Scope, bundle: CallBundle | None) -> Route:
        """Returns the same `Route` object for all calls that have this code and these settings.

        A worker reloads the code, and so resets its global variables, when that object changes.
        """
        key = bundle, repr(scope.streams), *scope.changes
        objects = bundle.job.objects if bundle else {}
        self._last_route = self._routes.get(key) or Route(scope, objects, bundle)
        return self._routes.setdefault(key, self._last_route)

    def _pickled(self, roots: list[Any]) -> bytes:
        code = [root for root in roots if hasattr(root, "__qualname__")]
        is_found = self._kind == SPAWNED and all(self.can_find(one) for one in code)
        if is_found and self._can_initialize():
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

    def _wait_for_initial_state(self) -> bool:
        """Waits for a spawned worker to report its variables. Returns False if it cannot start."""
        while not self._has_initial_state.wait(_INITIAL_STATE_POLL_SECONDS):
            if self.has_failed_start():
                return False
        return True

    def _can_initialize(self) -> bool:
        """Whether spawned workers run the pool's initializer without getting a copy of its code."""
        if self._encoder.initializer and self.awaits_initial_state:
            self._wait_for_initial_state()
        return not self._workers_lack_initializer

    def _with_initializer(self, roots: list[Any]) -> list[Any]:
        initializer = self._encoder.initializer
        return [*roots, initializer.function] if initializer else roots

    def _reaches_generators(self, roots: list[Any]) -> bool:
        initializer = self._encoder.initializer
        return any(find_generators([*roots, *(initializer or ())], ()))

    def _fits_initial_state(self, roots: list[Any]) -> bool:
        if not self._wait_for_initial_state():
            return True
        if self._workers_lack_initializer:
            return False
        code = [one for one in self._with_initializer(roots) if callable(one)]
        state = (reader := StateReader()).read(None, code)
        names = (
            short_name(f"{one.__module__}.{one.__qualname__.partition('.')[0]}")
            for one in code
            if is_own_module(str(one.__module__)) and hasattr(one, "__qualname__")
        )
        return all(name in self._initial_state for name in names) and reader.fits(
            state, self._initial_state
        )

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


def _loaded_modules() -> set[str]:
    """Returns the names of the modules that the script has finished importing.

    A module that is still being imported is the one using the pool, so a worker that imported it
    would submit the same calls again.
    """
    modules = {name: one for name, one in sys.modules.copy().items() if type(one) is type(sys)}
    specs = {name: vars(module).get("__spec__") for name, module in modules.items()}
    loading = tuple(f"{k}." for k, spec in specs.items() if getattr(spec, "_initializing", False))
    return {name for name, spec in specs.items() if spec and not f"{name}.".startswith(loading)}
