"""Builds the request that submits a job."""

from __future__ import annotations

import datetime
import os
import pathlib
import re
from typing import Any, Callable

from lull._base.errors import LullError, notify, warn
from lull._base.file import File
from lull._base.function_names import function_name
from lull._files.job_outputs import JobOutputs
from lull._files.shared_files import expand_folders, files_by_name
from lull._jobs.job import Job
from lull._options.file_rules import FILE_OPTIONS, FileRules
from lull._options.inputs import Inputs
from lull._options.unpickling import PICKLING_CODE, take_unpickle_option
from lull._progress.display import is_expiry_note, show_expiry
from lull._shipping.bundle import Bundle
from lull._shipping.local_packages import local_wheels
from lull._transport.gateway import Gateway, current_gateway
from lull._transport.request_body import post_fields
from lull._transport.sole_copies import SOLE_COPY_NOTE
from lull._values.decoder import ENCODED_VALUE


def submit_function(
    function: Any, inputs: Inputs, options: dict[str, Any], is_detached: bool = False
) -> Job:
    gateway = current_gateway()
    spec, bundle, outputs, trusts_donors = prepare_function(function, inputs, options)
    id = post_job(gateway, spec, is_detached=is_detached)
    return Job(
        id,
        gateway,
        inputs.items,
        inputs.labelled,
        bundle,
        outputs,
        trusts_donors,
        is_submitter=True,
    )


def prepare_function(
    function: Any, inputs: Inputs, options: dict[str, Any], is_stable: bool = False
) -> tuple[dict[str, Any], Bundle, JobOutputs | None, Callable[[], bool] | None]:
    """The job, and what reading its results takes."""
    gateway = current_gateway()
    trusts_donors = take_unpickle_option(options, gateway)
    outputs = JobOutputs(options) if FileRules(options).needs_layout else None
    items = [] if inputs.description else inputs.items
    is_seeded = options.get("seed") is not None
    files = outputs.session if outputs else None
    bundle = Bundle(
        function, items, options.get("args"), wheel_names(options), is_seeded, files, is_stable
    )
    if outputs:
        options["shared"] = outputs.shared_files()
        bundle.code += outputs.CODE
    if trusts_donors:
        bundle.code += f"\n{PICKLING_CODE}"
    spec = function_spec(gateway, function_name(function, "map").strip("<>"), bundle, options)
    spec["inputs"] = inputs.description or [{ENCODED_VALUE: item} for item in bundle.items]
    if "args" in options:
        spec["args"] = {ENCODED_VALUE: bundle.args}
    if not gateway.has("encodedValues"):
        # An older gateway passes this on to the site's SDK, which refuses it if it is older too.
        spec["encodedResults"] = True
    return spec, bundle, outputs, trusts_donors


def function_spec(
    gateway: Gateway, name: str, bundle: Bundle, options: dict[str, Any]
) -> dict[str, Any]:
    """All of the job but its input."""
    shared = {**bundle.files, **files_by_name(options.get("shared", ()))}
    given = {key: value for key, value in options.items() if key not in FILE_OPTIONS}
    spec = {"name": name, "runtime": "python", **given, "code": bundle.code, "shared": shared}
    if local := wheels_for(gateway, bundle, tuple(bundle.libraries), options):
        spec["packages"] = {**files_by_name(options.get("packages", ())), **local}
    return spec


def wheels_for(
    gateway: Gateway, bundle: Bundle, libraries: tuple[str, ...], options: dict[str, Any]
) -> dict[str, bytes]:
    """Those that neither the site nor `packages=` has."""
    if libraries not in bundle.local_wheels:
        bundle.local_wheels[libraries] = local_wheels(
            libraries, wheel_names(options), lambda name: _site_has(gateway, name)
        )
    return bundle.local_wheels[libraries]


def _site_has(gateway: Gateway, package: str) -> bool:
    try:
        return gateway.request("GET", f"/python-packages/{package}") is True
    except LullError as error:
        # An older gateway cannot tell. Its site will name what is missing.
        if error.code != "not-found":
            raise
        return True


def wheel_names(options: dict[str, Any]) -> list[str]:
    return [os.path.basename(name) for name in files_by_name(options.get("packages", ()))]


def submit_command(command: str, inputs: Inputs, options: dict[str, Any]) -> Job:
    given = inputs.description or [_as_arguments(item, command) for item in inputs.items]
    gateway = current_gateway()
    id = post_job(gateway, {**options, "runtime": "wasi", "code": command, "inputs": given})
    return Job(id, gateway, inputs.items, inputs.labelled, is_submitter=True)


def _as_arguments(item: Any, command: str = "") -> Any:
    """Spells floats and dates as Python does: JavaScript would write 2.0 as 2."""
    if isinstance(item, dict):
        return {k: _as_arguments(v) if _uses_column(command, k) else v for k, v in item.items()}
    return str(item) if isinstance(item, (float, datetime.date)) else item


def _uses_column(command: str, column: object) -> bool:
    """As {name} or {name/.}, or a numbered column through {.}, {0} or {-1}."""
    name = re.escape(str(column))
    source = rf"(?:{name}|0|-\d+|(?=[./]))" if name.isdigit() else name
    return re.search(rf"\{{{source}[./]{{0,2}}\}}", command) is not None


def post_job(
    gateway: Gateway, spec: dict[str, Any], path: str = "/jobs", is_detached: bool = False
) -> str:
    if spec.pop("resume", None) is not None:
        raise LullError("resume= is for lull.map and pools. Collect other jobs with lull.job(id).")
    # As text, a seed may have any size.
    if (seed := spec.pop("seed", None)) is not None:
        spec["seed"] = str(seed)
    shared = {}
    if spec.get("shared") and gateway.has("attachedFiles"):
        shared, spec = expand_folders(files_by_name(spec["shared"])), {**spec, "shared": {}}
    spec = with_uploads(gateway, spec, inline=gateway.has("releases"))
    try:
        status = post_fields(gateway, path, spec, shared)
    except LullError as error:
        if '"encodedResults"' not in str(error):
            raise
        raise LullError(
            "This lull.py is newer than the site, or than the site was when the gateway started. "
            "Restart the gateway, or download lull.py from the site.",
            "not-built",
        ) from None
    show_expiry(status)
    for note in status.get("notes", ()):
        if note.startswith(SOLE_COPY_NOTE):
            if is_detached:
                notify(f"warning: {note}")
        elif not is_expiry_note(note):
            warn(note)
    return str(status["id"])


def with_uploads(gateway: Gateway, spec: dict[str, Any], inline: bool = False) -> dict[str, Any]:
    """Stores the files that `spec` names, and puts references in their place.

    `inline` files travel in the request instead. They belong to the job, and are freed with it.
    """

    def store(name: str, file: Any) -> Any:
        if not isinstance(file, bytes):
            name, file = file, pathlib.Path(file).read_bytes()
        name = os.path.basename(name)
        return File(name, file) if inline else gateway.put(file, name)

    def upload(files: dict[str, Any]) -> dict[str, Any]:
        return {name: store(name, file) for name, file in files.items()}

    spec = dict(spec)
    if "shared" in spec:
        spec["shared"] = upload(expand_folders(files_by_name(spec["shared"])))
    if "programs" in spec:
        spec["programs"] = upload(files_by_name(spec["programs"], lambda path: path.stem))
    if "packages" in spec:
        spec["packages"] = list(upload(files_by_name(spec["packages"])).values())
    return spec
