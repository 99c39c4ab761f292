"""Runs `lull.map(local=True)` in a local process pool, with donors' help.

A plain `lull.map` submits all its items as one job. That would not work here, because local
processes cannot take items back from such a job.
"""

from __future__ import annotations

import concurrent.futures
import itertools
from collections.abc import Iterator, Sequence
from typing import Callable

from lull._base.errors import ItemError, LullError
from lull._base.interruptible import wait_interruptibly
from lull._front_ends.local_dispatcher import LocalDispatcher, LocalSubmitter
from lull._jobs.results import Results, raise_first_failure
from lull._local.calls import STARMAP_CHUNK, Calls
from lull._local.offers import script_offers
from lull._options.inputs import Inputs
from lull._options.options import Options
from lull._protocol.call_context import ITEM_TASK
from lull._protocol.row_failure import RowFailure
from lull._shipping.bundle import needs_task
from lull._transport.tables import read_table

# A chunk should take about a hundred times as long as handing it to a worker does.
_CHUNK_SECONDS = 0.05
_CHUNKS_PER_PROCESS_MIN = 16


def map_locally(
    function: Callable[..., object] | str, inputs: Inputs, options: Options, return_exceptions: bool
) -> Results:
    if isinstance(function, str):
        raise LullError("local=True needs a function, not a module's text.")
    items = read_table(inputs.description or {}) if inputs.items is None else inputs.items
    tasks = ({ITEM_TASK: (index, options.args)} for index in itertools.count())
    rows = list(zip(items, tasks) if needs_task(function) else zip(items))
    dispatcher = LocalDispatcher(options)
    try:
        values = _values_of(dispatcher, function, rows)
    finally:
        dispatcher.end()
    for index, value in enumerate(values):
        if type(value) is RowFailure:
            values[index] = ItemError(index, {**value._asdict(), "input": items[index]})
    results = Results(values, None, inputs.labelled, items)
    if not return_exceptions:
        with dispatcher.receiver.abandoning_on_error():
            raise_first_failure(results)
    return results


def _values_of(
    dispatcher: LocalDispatcher, function: Callable[..., object], rows: Sequence[object]
) -> list[object]:
    request, values = LocalSubmitter(dispatcher, rows).request, list[object]()
    # `resume=` finds a saved chunk only if the next run splits the items in the same way.
    is_saved = dispatcher.receiver.saved is not None
    chunks = _chunks(dispatcher, function, rows, 1 if is_saved else len(rows))
    tasks = dispatcher.tasks(request, function, chunks, len(rows), is_lazy=True)
    for size, future in [(task.rows, dispatcher.start(task)) for task in tasks]:
        wait_interruptibly(lambda s: concurrent.futures.wait([future], s).done)  # noqa: B023
        if request.refusal:
            raise request.refusal
        if isinstance(error := future.exception(), Exception):
            values += [RowFailure(type(error).__name__, str(error), "")] * size
        else:
            values += future.result()
    return values


def _chunks(
    dispatcher: LocalDispatcher, function: Callable[..., object], rows: Sequence[object], count: int
) -> Iterator[Calls]:
    """Yields a map's calls in chunks, which grow once workers report that calls are quick.

    Each of `rows` holds the arguments of one call.
    """
    workload, start = script_offers().workload_of(function, dispatcher.options), 0
    size_max = count / (_CHUNKS_PER_PROCESS_MIN * dispatcher.tracker.processes)
    while start < len(rows):
        pace = workload.seconds_per_row
        end = start + (pace and int(min(_CHUNK_SECONDS / pace, size_max)) or 1)
        yield Calls(STARMAP_CHUNK, function, rows[start:end])
        start = int(end)
