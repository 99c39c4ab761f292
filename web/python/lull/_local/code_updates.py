"""Gives a local worker the part of the user's pickled code that it has yet to load."""

from __future__ import annotations

from typing import NamedTuple

from lull._base.errors import held_warnings
from lull._base.modules import finished_modules
from lull._local.messages import CodeUpdate
from lull._local.patch import Patch
from lull._shipping.call_bundle import CallBundle
from lull._shipping.logging_config import export_logging


class Loaded(NamedTuple):
    """How much of a bundle or a patch a worker has been sent."""

    code: CallBundle | Patch | None
    size: int
    sources: int


NOTHING_LOADED = Loaded(None, 0, 0)


def code_update(code: CallBundle | Patch, loaded: Loaded) -> tuple[CodeUpdate, Loaded]:
    """Returns what a worker lacks of `code`, and what it will then have.

    The caller must hold the pool's lock `encoding`.
    """
    job, is_new = code.job, loaded.code is not code
    _, size, count = NOTHING_LOADED if is_new else loaded
    now = Loaded(code, job.output.tell(), len(job.sources))
    with job.output.getbuffer() as pickles:
        parts = job.sources[count:], bytes(pickles[size:]), job.first_lines[count:]
    paths = {alias: path for path, alias in job.file_aliases.items()}
    update = CodeUpdate(is_new, now.size, *parts, paths, finished_modules())
    if isinstance(code, Patch):
        return update._replace(is_patch=True), now
    with held_warnings([]):
        logs = export_logging() if is_new and "logging" in job.requirements.modules else {}
    initializer, filters = code.initializer_number, code.filters
    return update._replace(initializer=initializer, warning_filters=filters, logging=logs), now
