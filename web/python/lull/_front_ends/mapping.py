"""Submits the job of `lull.map`, `lull.submit` or `lull.run`, with all its items at once."""

from __future__ import annotations

import base64
import datetime
import os
import re
import zlib
from typing import Any

from lull._base.function_names import function_name
from lull._jobs.job import Job
from lull._options.inputs import Inputs
from lull._options.options import Options
from lull._protocol.revision import REVISION_CHECK, worker_call
from lull._receiving.receiver import Receiver
from lull._resume.map_identities import MapIdentities
from lull._resume.saved_results import SavedResults
from lull._shipping.bundle import Bundle
from lull._shipping.session import JobNeeds, Session
from lull._transport.gateway import current_gateway
from lull._transport.typed_json import as_utc
from lull._values.decoder import ENCODED_VALUE


def submit_function(function: Any, inputs: Inputs, options: Options, is_detached: bool) -> Job:
    session = Session(options, gateway := current_gateway())
    receiver = Receiver(session)
    bundle = Bundle(
        function,
        [] if inputs.description else inputs.items,
        options.args,
        session.wheel_names,
        options.seed is not None,
        session.files,
        options.resume is not None,
    )
    if options.files.is_strict:
        bundle.refuse_obstacle()
    job = Job("", gateway, inputs.items, inputs.labelled, bundle, receiver)
    code = f"{bundle.code}\n{tail}" if (tail := session.result_code()) else bundle.code
    # The user's own text must stay first, because of its line numbers and `__future__` imports.
    code = f"{code}\n{REVISION_CHECK}" if isinstance(function, str) else REVISION_CHECK + code
    # The script has no other reference to the rows of a table, and never sees a module's variables.
    keeps_items = inputs.description is None and inputs.labelled is None
    code += session.guard("processes" if isinstance(function, str) else "loop", keeps_items)
    assert job.outputs
    shared = job.outputs.shared_files()
    spec = session.spec(
        function_name(function, "map").strip("<>"), JobNeeds.of(bundle), code, shared
    )
    spec["inputs"] = inputs.description or [{ENCODED_VALUE: item} for item in bundle.items]
    if options.args is not None:
        spec["args"] = {ENCODED_VALUE: bundle.args}
    with receiver.abandoning_on_error():
        if saved := receiver.saved:
            _resume(job, spec, saved, MapIdentities(session, saved, bundle, inputs))
        else:
            job.start(spec, is_detached=is_detached)
        job.start_check()
    return job


def _resume(job: Job, spec: dict[str, Any], saved: SavedResults, identities: MapIdentities) -> None:
    """Starts the job for a map with `resume=`, unless an earlier run saved all of its results."""
    job.stream.look_up(identities.of, identities.known_count)
    is_saved = bytes(index in job.stream.arrived for index in range(identities.known_count))
    is_table = isinstance(spec["inputs"], dict) and "table" in spec["inputs"]
    if any(is_saved):
        job.id = job.stream.arrived[is_saved.index(True)].job
        # The job includes the items with saved results, and donors skip them. Removing them would
        # shift the other items' indices, on which their random numbers depend.
        spec["code"] += worker_call(
            "skip_items", base64.b64encode(zlib.compress(is_saved)).decode()
        )
        if isinstance(spec["inputs"], list):
            spec["inputs"] = [None if skip else one for skip, one in zip(is_saved, spec["inputs"])]
    if is_table or job.stream.needs_donors:
        job.start(spec)
    if is_table:
        job.stream.look_up(identities.of, count := job.status()["progress"]["items"])
        saved.journal.put(identities.count_key, count)
        if not job.stream.needs_donors:
            # The job serves only to provide `inputs()`.
            job.cancel()
    if job.stream.needs_donors:
        job.link_to_earlier_run()


def submit_command(command: str, inputs: Inputs, settings: dict[str, Any]) -> Job:
    items = inputs.description or [
        _exact_dates(_as_arguments(item, command)) for item in inputs.items
    ]
    job = Job("", None, inputs.items, inputs.labelled)
    job.start({**settings, "runtime": "wasi", "code": command, "inputs": items})
    return job


def _as_arguments(item: Any, command: str = "") -> Any:
    """Converts an item's floats and dates to strings, for use as command-line arguments.

    Otherwise Lull's JavaScript code would convert them, and would write 2.0 as "2".
    """
    if isinstance(item, dict):
        return {
            k: _as_arguments(v) if _uses_column(command, k) else without_files(v)
            for k, v in item.items()
        }
    return str(item) if isinstance(item, (float, datetime.date)) else item


def without_files(value: Any) -> Any:
    """Converts paths to text, because they would otherwise bring their files."""
    if isinstance(value, dict):
        return {key: without_files(part) for key, part in value.items()}
    if isinstance(value, (list, tuple, set, frozenset)):
        return (tuple if isinstance(value, (list, tuple)) else frozenset)(map(without_files, value))
    return os.fspath(value) if isinstance(value, os.PathLike) else value


def _exact_dates(value: Any) -> Any:
    """Converts the times that JavaScript would round to milliseconds to their text in JSON."""
    if isinstance(value, dict):
        return {key: _exact_dates(part) for key, part in value.items()}
    if isinstance(value, (list, tuple)):
        return [_exact_dates(part) for part in value]
    is_time = isinstance(value, datetime.datetime)
    if is_time and value.microsecond % 1000 + getattr(value, "nanosecond", 0) > 0:
        return as_utc(value).isoformat().replace("+00:00", "Z")
    return value


def _uses_column(command: str, column: object) -> bool:
    """Whether a command line has a placeholder for this table column, such as {name} or {name/.}.

    If the column's name is a number, placeholders such as {.}, {0} and {-1} count too.
    """
    name = re.escape(str(column))
    source = rf"(?:{name}|0|-\d+|(?=[./]))" if name.isdigit() else name
    return re.search(rf"\{{{source}[./]{{0,2}}\}}", command) is not None
