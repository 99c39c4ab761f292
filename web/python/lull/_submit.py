"""Builds the request that submits a job."""

from __future__ import annotations

import datetime
import os
import pathlib
from typing import Any, Callable

from lull._errors import LullError, warn
from lull._gateway import Gateway, current_gateway
from lull._job import ENCODED_VALUE, Job
from lull._shipping.bundle import Bundle
from lull._typed_json import dump_fields

_TABLE_OPTIONS = ("table", "separator", "decimal", "header", "skip", "types", "encoding", "sheet")


class Inputs:
    """The items of a job. Takes the options that describe a table out of `options`."""

    def __init__(self, rows: Any, options: dict[str, Any]) -> None:
        table = {name: options.pop(name) for name in _TABLE_OPTIONS if name in options}
        self.index: Any = None
        self.items: Any = None
        self.description: dict[str, Any] | None = None
        """Set if the site produces the items, from a range or a table."""
        if "table" in table:
            if rows is not None:
                raise LullError("Pass either rows or table=, not both.")
            self.description = {**table, "table": pathlib.Path(table["table"])}
        elif rows is None:
            raise LullError(
                'Missing input: call lull.map(fn, rows) or lull.map(fn, table="a.csv").'
            )
        elif table:
            raise LullError(f"{next(iter(table))}= requires table=.")
        elif (
            isinstance(rows, range) and rows.step == 1 and -(2**52) < rows.start < rows.stop < 2**52
        ):
            self.items, self.description = rows, {"range": [rows.start, rows.stop]}
        elif hasattr(rows, "iloc") and hasattr(rows, "columns"):
            if not rows.columns.is_unique:
                raise LullError("The DataFrame has duplicate column names. Rename them.")
            self.items, self.index = rows.to_dict("records"), rows.index
        else:
            self.items, self.index = list(rows), rows.index if hasattr(rows, "iloc") else None


def submit_function(function: Any, inputs: Inputs, options: dict[str, Any]) -> Job:
    wheels = [os.path.basename(name) for name in _by_name(options.get("packages", ()))]
    items = [] if inputs.description else inputs.items
    bundle = Bundle(function, items, options.get("args"), wheels, options.get("seed") is not None)
    spec = {
        "name": getattr(function, "__name__", "map").strip("<>"),
        "runtime": "python",
        **options,
        "code": bundle.code,
        "shared": {**bundle.files, **_by_name(options.get("shared", ()))},
        "inputs": inputs.description or [{ENCODED_VALUE: item} for item in bundle.items],
    }
    if "args" in options:
        spec["args"] = {ENCODED_VALUE: bundle.args}
    gateway = current_gateway()
    if not gateway.reads_encoded_values:
        # An older gateway passes this on to the site's SDK, which refuses it if it is older too.
        spec["encodedResults"] = True
    id = _post_job(gateway, spec)
    return Job(id, gateway, inputs.items, inputs.index, bundle.objects, bundle.file_aliases)


def submit_command(command: str, inputs: Inputs, options: dict[str, Any]) -> Job:
    given = inputs.description or [_as_arguments(item, command) for item in inputs.items]
    gateway = current_gateway()
    id = _post_job(gateway, {**options, "runtime": "wasi", "code": command, "inputs": given})
    return Job(id, gateway, inputs.items, inputs.index)


def _as_arguments(item: Any, command: str = "") -> Any:
    """Spells floats and dates as Python does: JavaScript would write 2.0 as 2."""
    if isinstance(item, dict):
        return {k: _as_arguments(v) if f"{{{k}}}" in command else v for k, v in item.items()}
    return str(item) if isinstance(item, (float, datetime.date)) else item


def _post_job(gateway: Gateway, spec: dict[str, Any]) -> str:
    # As text, a seed may have any size.
    if (seed := spec.pop("seed", None)) is not None:
        spec["seed"] = str(seed)
    try:
        status = gateway.request("POST", "/jobs", dump_fields(with_uploads(gateway, spec)))
    except LullError as error:
        if '"encodedResults"' not in str(error):
            raise
        raise LullError(
            "This lull.py is newer than the site, or than the site was when the gateway started. "
            "Restart the gateway, or download lull.py from the site.",
            "not-built",
        ) from None
    for note in status.get("notes", ()):
        warn(note)
    return str(status["id"])


def with_uploads(gateway: Gateway, spec: dict[str, Any]) -> dict[str, Any]:
    """Stores the files that `spec` names, and puts references in their place."""

    def upload(files: dict[str, Any]) -> dict[str, Any]:
        return {
            name: gateway.put(file, os.path.basename(name))
            if isinstance(file, bytes)
            else gateway.put(pathlib.Path(file).read_bytes(), os.path.basename(file))
            for name, file in files.items()
        }

    spec = dict(spec)
    if "shared" in spec:
        spec["shared"] = upload(_by_name(spec["shared"]))
    if "programs" in spec:
        spec["programs"] = upload(_by_name(spec["programs"], lambda path: path.stem))
    if "packages" in spec:
        spec["packages"] = list(upload(_by_name(spec["packages"])).values())
    return spec


def _shared_name(path: pathlib.Path) -> str:
    return path.name if path.is_absolute() else path.as_posix()


def _by_name(files: Any, name_of: Callable[[pathlib.Path], str] = _shared_name) -> dict[str, Any]:
    if isinstance(files, dict):
        return files
    named: dict[str, pathlib.Path] = {}
    for file in [files] if isinstance(files, (str, os.PathLike)) else files:
        path = pathlib.Path(file)
        if named.setdefault(name_of(path), path) != path:
            raise LullError(f"Two files are called {name_of(path)}. Pass {{name: path}} instead.")
    return named
