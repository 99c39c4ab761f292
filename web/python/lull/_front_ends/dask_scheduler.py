"""Implements `dask.compute(..., scheduler="lull")`.

Dask's local scheduler walks the graph on this machine, and donors run the user's functions without
Dask.
"""

from __future__ import annotations

import collections
import concurrent.futures
import functools
import operator
import sys
import types
from typing import Any

from lull._base.errors import LullError
from lull._base.occurrences import Occurrences
from lull._base.unknown_names import notice_near_misses
from lull._front_ends.local_dispatcher import LocalSubmitter, open_dispatcher, open_request
from lull._jobs.call_encoder import WorkerSetup
from lull._jobs.donor_request import DonorRequest
from lull._options.front_ends import DASK
from lull._options.options import POOL_OPTIONS, Options
from lull._shipping.call_bundle import Invocation
from lull._shipping.call_seeds import plain_outline
from lull._traces.state import argument_parts

# These only rearrange values, which is not worth a round trip.
_STRUCTURAL_FUNCTIONS = (operator.getitem, tuple, list, set, dict, slice)
_STRUCTURAL_DASK_MODULES = ("dask.delayed", "dask.graph_manipulation")
_STRUCTURAL_DASK_NAMES = ("_identity_cast", "identity")
_LOST_ARGUMENT = (
    "{}() changed its object or an argument, but donors have only a copy, unlike Dask's threads. "
    "Return it and pass it to the tasks that need it, or change a copy that the task makes."
)
_LOCAL_POOL_OPTIONS = ("num_workers", "chunksize", "pool")


def _dask_get(graph: Any, keys: Any, **keywords: Any) -> Any:
    import dask.local

    if "dask._task_spec" not in sys.modules:
        raise LullError("The scheduler needs Dask 2025.1 or later.")
    notice_near_misses(keywords, POOL_OPTIONS, "option")
    options = {name: keywords.pop(name) for name in POOL_OPTIONS if name in keywords}
    settings = {name: value for name, value in keywords.items() if name not in _LOCAL_POOL_OPTIONS}
    dispatcher = open_dispatcher(
        Options(DASK, options), WorkerSetup(processes=keywords.get("num_workers"))
    )
    request = open_request(dispatcher)
    tasks = sys.modules["dask._task_spec"].convert_legacy_graph(
        graph.__dask_graph__() if hasattr(graph, "__dask_graph__") else graph
    )
    try:
        _declare_functions(request, tasks)
        submit = functools.partial(
            _submit_task,
            request,
            _positions(tasks, keys),
            _uses(tasks, keys),
            dispatcher.options.is_local,
        )
        return dask.local.get_async(submit, sys.maxsize, tasks, keys, chunksize=1, **settings)
    finally:
        dispatcher.end()


def _declare_functions(request: DonorRequest | LocalSubmitter, tasks: dict[Any, Any]) -> None:
    """Adds a Dask graph's functions to the code sent with its tasks, before any task runs."""
    functions = {id(task.func): task.func for task in tasks.values() if hasattr(task, "func")}
    own = [f for f in functions.values() if isinstance(f, types.FunctionType) and not _in_dask(f)]
    # The fixed order gives similar graphs the same code, so that `resume=` finds their saved
    # results.
    for function in sorted(own, key=lambda f: (f.__code__.co_filename, f.__code__.co_firstlineno)):
        request.declare(function)
    if any(isinstance(f, sys.modules["dask.utils"].methodcaller) for f in functions.values()):
        request.declare(operator.methodcaller)


def _positions(tasks: dict[Any, Any], keys: Any) -> dict[Any, int]:
    """Numbers Dask tasks that look alike, such as ten calls of `simulate()`, from 0 upwards.

    Unlike Dask's keys, these numbers are the same in every run, so `seed=` and `resume=` can use
    them to tell the tasks apart.
    """
    spec, alike, positions = sys.modules["dask._task_spec"], Occurrences(), {}
    pending = [spec.TaskRef(key) for key in sys.modules["dask.core"].flatten([keys])]
    for node in pending:
        if isinstance(node, spec.Task):
            pending += [*node.args, *node.kwargs.values()]
        elif isinstance(node, (spec.TaskRef, spec.Alias)):
            key = getattr(node, "target", node.key)
            if key not in positions and key in tasks:
                parts = [getattr(tasks[key], name, None) for name in ("func", "args", "kwargs")]
                positions[key] = alike.take(ascii(plain_outline(parts)))
                pending.append(tasks[key])
    return positions


def _uses(tasks: dict[Any, Any], keys: Any) -> collections.Counter[Any]:
    """Counts the tasks that get each result. The script counts as one if it asks for the result."""
    uses = collections.Counter(sys.modules["dask.core"].flatten([keys]))
    uses.update(key for task in tasks.values() for key in task.dependencies)
    return uses


def _submit_task(
    request: DonorRequest | LocalSubmitter,
    positions: dict[Any, int],
    uses: collections.Counter[Any],
    is_local: bool,
    _execute: Any,
    chunk: list[Any],
) -> concurrent.futures.Future[Any]:
    """Submits the single Dask task in `chunk`, and returns a future.

    The future's result has the form that `dask.local.batch_execute_tasks` returns.
    """
    key, (task, dependencies), *_ = chunk[0]
    outer: concurrent.futures.Future[Any] = concurrent.futures.Future()

    def finish(value: Any) -> None:
        outer.set_result([(key, (value, None), False)])

    def is_shared(position: int) -> bool:
        """Whether anything but this task could see a change to one of its arguments."""
        parts = dict(enumerate(argument_parts(call.args, call.kwargs)))
        own = (value for name, value in dependencies.items() if uses[name] == 1)
        return position not in parts or not any(value is parts[position] for value in own)

    def on_done(future: concurrent.futures.Future[Any]) -> None:
        if future.cancelled():
            return
        if (error := future.exception()) is not None:
            outer.set_exception(error)
        elif any(map(is_shared, getattr(future, "changed_arguments", ()))):
            message = _LOST_ARGUMENT.format(_name_of(call.function))
            outer.set_exception(LullError(message, "refused"))
        else:
            finish(future.result())

    call = _invocation_of(task, dependencies)
    if _is_structural(call.function):
        finish(call.function(*call.args, **(call.kwargs or {})))
    elif _in_dask(call.function) and not is_local:
        raise LullError(
            f"The graph calls {call.function.__module__}.{_name_of(call.function)}, but Lull runs "
            "only dask.delayed graphs. For arrays, bags and data frames, pass local=True or use "
            "another scheduler."
        )
    else:
        request.submit(call, positions.get(key, 0)).add_done_callback(on_done)
    return outer


def _invocation_of(task: Any, dependencies: dict[Any, Any]) -> Invocation:
    """Converts a Dask task to a plain function call, with its dependencies' values filled in.

    Dask's wrappers around the function are removed, so that donors do not need Dask.
    """
    utils, plain_task = sys.modules["dask.utils"], sys.modules["dask._task_spec"].Task
    if type(task) is not plain_task:
        return Invocation(operator.getitem, ([task(dependencies)], 0), {})
    collect = plain_task(None, lambda *args, **kwargs: (args, kwargs), *task.args, **task.kwargs)
    function, (args, kwargs) = task.func, collect(dependencies)
    while function is utils.apply:
        function, args, kwargs = args[0], tuple(args[1]), dict(*filter(None, args[2:]))
    if isinstance(function, utils.methodcaller):
        return Invocation(operator.methodcaller(function.method, *args[1:], **kwargs), args[:1], {})
    if function is getattr and [*map(type, task.args[1:])] == [str]:
        return Invocation(operator.attrgetter(args[1]), args[:1], {})
    if isinstance(function, functools.partial) and _in_dask(function.func, "_swap"):
        return Invocation(function.args[0], args[::-1], {})
    return Invocation(function, args, kwargs)


def _in_dask(function: Any, name: str | None = None) -> bool:
    is_named = name is None or getattr(function, "__name__", None) == name
    return is_named and str(getattr(function, "__module__", "")).partition(".")[0] == "dask"


def _is_structural(function: Any) -> bool:
    if not _in_dask(function):
        return any(function is known for known in _STRUCTURAL_FUNCTIONS)
    is_helper = _name_of(function) in _STRUCTURAL_DASK_NAMES
    return is_helper or function.__module__ in _STRUCTURAL_DASK_MODULES


def _name_of(function: Any) -> str:
    return getattr(function, "__name__", type(function).__name__)


def register_with_dask(base: Any) -> None:
    base.named_schedulers["lull"] = _dask_get
