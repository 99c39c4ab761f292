"""Builds and sends the HTTP request that submits a job."""

from __future__ import annotations

import os
import pathlib
from typing import Any

from lull._base.errors import notify, warn
from lull._base.file import File
from lull._files.shared_files import expand_folders, files_by_name
from lull._progress.display import notes_of
from lull._transport.gateway import Gateway
from lull._transport.request_body import post_fields


def post_job(
    gateway: Gateway, spec: dict[str, Any], path: str = "/jobs", is_detached: bool = False
) -> str:
    # As text, a seed may have any size.
    if (seed := spec.pop("seed", None)) is not None:
        spec["seed"] = str(seed)
    shared = expand_folders(files_by_name(spec.get("shared", {})))
    spec = with_uploads(gateway, {**spec, "shared": {}}, inline=True)
    status = post_fields(gateway, path, spec, shared)
    for note in notes_of(status, "input"):
        warn(note)
    if is_detached:
        for note in notes_of(status, "sole-copy"):
            notify(f"warning: {note}")
    return str(status["id"])


def with_uploads(gateway: Gateway, spec: dict[str, Any], inline: bool = False) -> dict[str, Any]:
    """Uploads the files named in a job's description, and returns a copy that refers to them.

    With `inline`, the files' contents are embedded in the description instead. They then belong to
    the job, and are freed with it.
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
