"""Unpickles calls and their code in a local worker, and pickles the calls' results."""

from __future__ import annotations

import collections
import functools
import math
import pickle
import sys
import traceback
import types
from collections.abc import Mapping, Sequence
from typing import Any, Callable, cast

from lull._base.errors import LullError, is_lull_module
from lull._checking.cross_check import LocalTask, awaited
from lull._local.calls import MAP_CHUNK, STARMAP_CHUNK, Calls
from lull._local.messages import CodeUpdate, Packed, PackedResult, Scope
from lull._local.origin import WorkerOrigin
from lull._local.pickles import dump_local, find_cloudpickle, numbered_roots
from lull._local.worker_loader import CopyLoader, NativeLoader, PatchLoader
from lull._protocol.call_context import lacks_task, with_item_task
from lull._protocol.row_failure import RowFailure
from lull._shipping.changed_variables import ChangedVariables
from lull._values.numbered_pickles import load_numbered


class _LoadedCode:
    """A copy of the user's code or a patch, as far as a worker has loaded it."""

    def __init__(self, loader: NativeLoader) -> None:
        self.loader, self.changes = loader, ChangedVariables(loader)
        self._error: Exception | None = None

    def load(self, code: CodeUpdate, initialize: Callable[[Callable[[], object]], None]) -> None:
        """Loads further code, and runs its initializer. After a failure, it raises that again."""
        # Code loads on top of the variables as the bundle has them.
        self.changes.apply([])
        try:
            if self._error is None:
                self.loader.update(code)
                if code.is_new and code.initializer is not None:
                    initializer = self.loader.objects[code.initializer]
                    self.changes.initialize(functools.partial(initialize, initializer))
        except Exception as error:
            self._error = error
        if self._error:
            raise self._error


class WorkerCode:
    """Loads the user's code and calls in a local worker, and pickles their results.

    If the process was forked so that it would inherit some code, `inherited` maps the numbers used
    in pickles to that code's functions and classes.
    """

    scope: Scope

    def __init__(
        self, inherited: Mapping[int, object], initialize: Callable[[Callable[[], object]], None]
    ) -> None:
        self._inherited, self._initialize = inherited, initialize
        self._copy = _LoadedCode(CopyLoader())
        self._patch: _LoadedCode | None = None
        self._known: Mapping[int, object] = {}
        self._route, self._extent = 0, math.inf
        self._roots_pickle: bytes | None = None
        self.roots: dict[int, object] = {}
        self._objects: dict[int, object] = {}

    @property
    def others(self) -> list[object]:
        return list(self._known.values())

    def expect_patch(self, origin: WorkerOrigin) -> None:
        self._patch = _LoadedCode(PatchLoader(origin))

    def start(self, patch: CodeUpdate) -> None:
        """Loads what the pool's initializer needs, and runs it if it is part of the patch."""
        assert self._patch
        self._patch.load(patch, self._initialize)

    def initialize(self, initializer: Callable[[], object]) -> None:
        """Runs the initializer with which the worker was started."""
        if self._patch:
            self._patch.changes.initialize(functools.partial(self._initialize, initializer))
        else:
            self._initialize(initializer)

    def lacks(self, packed: Packed) -> bool:
        return packed.route != self._route or packed.extent > self._extent

    def leave(self) -> None:
        """Restores the worker's own modules in `sys.modules`, in place of copies sent by value.

        Functions that are pickled by name are then looked up in the real modules again.
        """
        self._route, self._roots_pickle = 0, None
        self._copy.loader.unload()

    def follow(self, route: int, scope: Scope, code: CodeUpdate | None) -> None:
        """Switches the worker to the user's code and settings that its next task needs.

        `route` is an id for that combination, and `code` is whatever the worker has yet to load.
        """
        self.leave()
        self.scope, self._known, self._extent = scope, self._inherited, math.inf
        if code:
            if code.is_new and not code.is_patch:
                self._copy.changes.apply([])
                self._copy = _LoadedCode(CopyLoader())
            loaded = self._patch if code.is_patch else self._copy
            assert loaded
            loaded.load(code, self._initialize)
            loaded.changes.apply(scope.changes)
            self._known, self._extent = loaded.loader.objects, code.extent
        self._route = route

    def enter(self, packed: Packed) -> bool:
        """Unpickles and keeps the functions and classes that the calls in `packed` use.

        Returns False if they are the same as for the previous task.
        """
        if packed.roots == self._roots_pickle:
            return False
        self.roots = numbered_roots(load_numbered(packed.roots, self._known))
        self._objects, self._roots_pickle = {**self._known, **self.roots}, packed.roots
        self._numbers = {id(one): number for number, one in self._objects.items()}
        return True

    def unpack(self, packed: Packed) -> Calls:
        """Unpickles calls, whose code the worker must already have loaded.

        They may belong to a waiting task that is meant for donors. The running task is unaffected.
        """
        objects = self._objects
        if packed.roots != self._roots_pickle:
            objects = {**self._known, **numbered_roots(load_numbered(packed.roots, self._known))}
        arrays = {
            f"array {at}": array.view(sys.modules["numpy"].ndarray)
            for at, array in enumerate(packed.arrays)
        }
        return Calls(*load_numbered(packed.calls, collections.ChainMap[Any, Any](arrays, objects)))

    def runner(self, calls: Calls) -> Callable[[int, int], list[object]]:
        """Returns a function `run(start, end)` that returns the values of that slice of calls.

        It supplies a parameter named `task` if the user's function has one, and awaits coroutines.
        """
        if not calls.is_chunk:
            rows = [
                (_with_task(one, args, kwargs), args, kwargs) for one, args, kwargs in calls.rows
            ]
            calls = calls._replace(rows=rows)
        elif calls.rows:
            first = calls.rows[:1] if calls.shape == MAP_CHUNK else calls.rows[0]
            calls = calls._replace(function=_with_task(calls.function, first, {}))
        if self.scope.catches_errors:
            assert calls.shape in (MAP_CHUNK, STARMAP_CHUNK)
            return calls._replace(function=functools.partial(_caught, calls.function)).run

        def run(start: int, end: int) -> list[object]:
            values = calls.run(start, end)
            is_async = types.CoroutineType in map(type, values)
            return [awaited(value) for value in values] if is_async else values

        return run

    def pack_result(self, value: Any) -> PackedResult:
        try:
            return PackedResult(self._dump(value))
        except Exception:
            if not self.scope.catches_errors:
                raise
        for at, row in enumerate(value):
            try:
                self._dump(row)
            except Exception as error:
                value[at] = RowFailure("ResultError", str(error), "")
        return PackedResult(self._dump(value))

    def pack_error(self, error: BaseException) -> PackedResult:
        """Pickles `error`, which must be the exception being handled, with its traceback."""
        text = _own_traceback()
        try:
            return PackedResult(self._dump(error), text)
        except Exception as failure:
            return PackedResult(
                self._dump(LullError(f"{error!r} cannot be returned: {failure}")), text
            )

    def _dump(self, value: object) -> bytes:
        numbers = self._numbers if self._roots_pickle else {}
        try:
            return dump_local(value, numbers)
        except (AttributeError, TypeError, pickle.PicklingError):
            if (cloudpickle := find_cloudpickle()) is None:
                raise
            return dump_local(value, numbers, cloudpickle.Pickler)


def _with_task(
    function: Callable[..., object], args: Sequence[object], kwargs: Mapping[str, object]
) -> Callable[..., object]:
    if lacks_task(function, args, kwargs):
        function = functools.partial(function, task=LocalTask(0, None))
    return cast("Callable[..., object]", with_item_task(function, args, LocalTask))


def _caught(function: Callable[..., object], *args: object) -> object:
    try:
        return awaited(function(*args))
    except Exception as error:
        return RowFailure(type(error).__name__, str(error), _own_traceback())


def _own_traceback() -> str:
    """Returns the traceback of the current exception, from the user's first frame on."""
    kind, error, frames = sys.exc_info()
    while (
        frames and frames.tb_next and is_lull_module(frames.tb_frame.f_globals.get("__name__", ""))
    ):
        frames = frames.tb_next
    return "".join(traceback.format_exception(kind, error, frames))
