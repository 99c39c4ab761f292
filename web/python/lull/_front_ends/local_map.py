"""`lull.map(local=True)`. Its items are a pool's calls, since a closed job cannot give any back."""

from __future__ import annotations

import itertools
from typing import Any

from lull._base.errors import ItemError, LullError
from lull._jobs.results import Results, raise_first_failure
from lull._local.dispatcher import LocalDispatcher
from lull._options.inputs import Inputs
from lull._options.options import Options
from lull._protocol.call_context import ITEM_TASK
from lull._protocol.row_failure import RowFailure
from lull._shipping.bundle import needs_task
from lull._transport.tables import read_table


def map_locally(
    function: Any, inputs: Inputs, options: Options, return_exceptions: bool
) -> Results:
    if isinstance(function, str):
        raise LullError("local=True needs a function, not a module's text.")
    items = read_table(inputs.description or {}) if inputs.items is None else inputs.items
    tasks = ({ITEM_TASK: (index, options.args)} for index in itertools.count())
    rows = list(zip(items, tasks) if needs_task(function) else zip(items))
    dispatcher, values = LocalDispatcher(options), list[Any]()
    try:
        request = dispatcher.request(rows)
        with request.mapping():
            calls = list(request.submit_chunks(function, rows, 1, len(rows)))
        for size, future in calls:
            if isinstance(error := future.exception(), Exception):
                values += [RowFailure(type(error).__name__, str(error), "")] * size
            else:
                values += future.result()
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
