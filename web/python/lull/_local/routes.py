"""Chooses how local processes get a call's code, so that they see the values that donors see.

1. By name, in the forks of a pool, for the calls that multiprocessing would run there.
2. From the donors' bundle, in fresh interpreters, if it has all that the code needs.
3. In new forks, which have everything.
4. Without forks, by name or by cloudpickle. Then the values may differ, so donors do not help.
"""

from __future__ import annotations

import ast
import collections
import dataclasses
import functools
import linecache
import pickle
import sys
import weakref
from collections.abc import Mapping
from typing import Any

from lull._base.errors import LullError, held_warnings
from lull._jobs.base_dispatcher import BaseDispatcher
from lull._jobs.request import Prepared
from lull._local.messages import CodeUpdate, Scope
from lull._local.pickles import dump_local, find_cloudpickle, numbered_roots
from lull._local.processes import Crew, FreshInterpreter, LocalProcess, start_child
from lull._local.witness import Witness
from lull._shipping.call_bundle import CallBundle
from lull._shipping.captures import Capture
from lull._shipping.definition import parse_if_valid
from lull._shipping.logging_config import export_logging

_CREWS_FORKED_AHEAD_MAX = 4


@dataclasses.dataclass(eq=False)
class Route:
    crew: Crew
    scope: Scope
    roots: list[Any]
    objects: Mapping[int, Any]
    """What its calls and their results may refer to."""
    bundle: CallBundle | None = None
    """If its processes load it."""
    obstacle: str = ""
    """Why donors cannot help."""


# Like joblib's own, the fresh interpreters serve later loops too.
_shared_crews: dict[str, Crew] = {}


class Router:
    def __init__(self, dispatcher: BaseDispatcher, processes: int, context: Any) -> None:
        import multiprocessing

        if vars(multiprocessing.current_process()).get("_inheriting"):
            raise RuntimeError('Create the pool below `if __name__ == "__main__":`.')
        self._front_end = front_end = dispatcher.options.front_end
        self._initializer, self._processes = dispatcher.initializer, processes
        self._encoding, self._resumes = dispatcher.encoding, bool(dispatcher.options.resume)
        context = context or multiprocessing
        method = context.get_start_method(allow_none=True)
        default = multiprocessing.get_all_start_methods()[0]
        self.pool_forks = front_end.inherits_globals and (method or default) == "fork"
        # Since Python 3.14, Linux has another default, but forks still work there.
        self.can_fork = method == "fork" or (not method and default != "spawn")
        self._context = context.get_context("fork" if self.can_fork else method or default)
        self._imports_script = front_end.inherits_globals and not self.pool_forks and _has_guard()
        fresh = FreshInterpreter(processes, self._imports_script)
        self.crews: weakref.WeakSet[Crew] = weakref.WeakSet()
        """Those that end with the dispatcher."""
        if front_end.shares_jobs and self._initializer is None:
            self._fresh = _shared_crews.get(fresh.key) or Crew(fresh.start)
            _shared_crews.clear()
            _shared_crews[fresh.key] = self._fresh
        else:
            self._fresh = self._own(Crew(fresh.start))
        self.pool = self._children({}, 0)
        self._witness: Witness | None = None

    def fork(self) -> None:
        """When a process pool would."""
        if self.pool_forks:
            self.pool = self._children({}, self._processes)
            self._witness = Witness(self._context, self._initializer)
            self._own(self._witness.crew)

    def route(
        self, roots: list[Any], scope: Scope, prepared: Prepared | None, is_named: bool, calls: int
    ) -> Route:
        """`prepared` is None without a bundle. `is_named` says that a forked pool has the code."""

        def through(crew: Crew, objects: dict[int, Any], numbers: dict[int, int]) -> Route:
            known = collections.ChainMap(numbered_roots(roots), objects)
            return Route(crew, scope._replace(roots=dump_local(roots, numbers)), roots, known)

        def through_bundle(bundle: CallBundle, capture: Capture) -> Route:
            route = through(self._fresh, bundle.job.objects, bundle.job.numbers)
            route.bundle = bundle
            route.scope = route.scope._replace(changes=capture.changes, digests={})
            return route

        if self.pool_forks and is_named:
            return through(self.pool, {}, {})
        # Such a pool keeps its processes, with what their initializer has set up.
        forks = self.can_fork and not (self._imports_script and is_named)
        is_doubtful = forks and prepared and prepared.bundle.warnings
        if prepared and not (prepared.bundle.job.substitutes or is_doubtful):
            return through_bundle(prepared.bundle, prepared.capture)
        if forks:
            known = filter(None, prepared.capture.definitions if prepared else ())
            objects = dict(enumerate([*roots, *known]))
            if not self._front_end.inherits_globals:
                # A Parallel that returns a generator lets the script go on and change its values.
                # Forking ahead for each closure of a long loop would take too many processes.
                calls = self._processes if len(self.crews) < _CREWS_FORKED_AHEAD_MAX else 0
            numbers = {id(one): number for number, one in objects.items()}
            return through(self._children(objects, min(calls, self._processes)), objects, numbers)
        try:
            if self._imports_script and is_named:
                route = through(self.pool, {}, {})
            else:
                route = self._pickled(roots, scope)
        except Exception:
            if prepared is None:
                raise
            return through_bundle(prepared.bundle, prepared.capture)
        if prepared:
            route.obstacle = "It reaches a value that cannot be sent."
        return route

    def code_for(self, process: LocalProcess, route: Route) -> CodeUpdate | None:
        """What it lacks. It must be sent."""
        bundle, (loaded, size, count) = route.bundle, process.loaded
        if bundle is None:
            process.loaded = None, 0, 0
            return CodeUpdate(True, [], b"", [], {}, set(), None, [], {}) if loaded else None
        job, is_new = bundle.job, loaded is not bundle
        if not is_new and size == job.output.tell():
            return None
        size, count = (0, 0) if is_new else (size, count)
        with self._encoding:
            process.loaded = bundle, job.output.tell(), len(job.sources)
            code = job.sources[count:], job.output.getvalue()[size:], job.first_lines[count:]
            paths = {alias: path for path, alias in job.file_aliases.items()}
        with held_warnings([]):
            logs = export_logging() if "logging" in job.requirements.modules else {}
        setup = bundle.initializer_number, bundle.filters, logs
        return CodeUpdate(is_new, *code, paths, _loaded_modules(), *setup)

    def verify(self, route: Route, prepared: Prepared) -> None:
        """Raises if donors would see other values than its processes."""
        if route.crew.has_latecomers:
            raise LullError("A process was forked later, and may have other variables.")
        if self._witness and route.crew is self.pool:
            self._witness.verify(route.scope, route.roots, prepared)

    def _pickled(self, roots: list[Any], scope: Scope) -> Route:
        cloudpickle = find_cloudpickle()
        is_of_script = any(getattr(root, "__module__", "") == "__main__" for root in roots)
        if self._initializer is not None or (is_of_script and not cloudpickle):
            raise pickle.PicklingError("Other processes cannot import it. Move it to a module.")
        scope = scope._replace(roots=(cloudpickle or pickle).dumps(roots))
        return Route(self._fresh, scope, roots, numbered_roots(roots))

    def _children(self, objects: dict[int, Any], size: int) -> Crew:
        arguments = self._context, self._initializer, objects, self._front_end.is_daemon
        return self._own(Crew(functools.partial(start_child, *arguments, self._resumes), size))

    def _own(self, crew: Crew) -> Crew:
        self.crews.add(crew)
        return crew


def _has_guard() -> bool:
    """Whether other processes can import the script without running its pool again."""
    source = linecache.getlines(getattr(sys.modules["__main__"], "__file__", None) or "")
    ifs = (node for node in ast.walk(parse_if_valid("".join(source))) if isinstance(node, ast.If))
    return any("'__main__'" in ast.unparse(node.test) for node in ifs)


def _loaded_modules() -> set[str]:
    """One that is still loading has made this call, and would make it again."""
    modules = {name: one for name, one in sys.modules.copy().items() if type(one) is type(sys)}
    specs = {name: vars(module).get("__spec__") for name, module in modules.items()}
    loading = tuple(f"{k}." for k, spec in specs.items() if getattr(spec, "_initializing", False))
    return {name for name, spec in specs.items() if spec and not f"{name}.".startswith(loading)}
