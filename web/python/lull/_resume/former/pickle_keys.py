"""Computes the keys under which Lull 0.4.0 saved results, which are digests of a job's pickles."""

from __future__ import annotations

import functools
import re
import sys
import types
from typing import Callable, NamedTuple

from lull._base.digests import content_digest, digest_of, files_digest
from lull._options.inputs import Inputs
from lull._resume.file_state import FileState
from lull._shipping.bundle import Bundle
from lull._shipping.call_bundle import CallBundle
from lull._shipping.logging_config import export_logging
from lull._shipping.session import Session

FORMER_KEY = re.compile(r"[0-9a-f]{64}-\d+")


class FormerIdentity(NamedTuple):
    """The two halves of the key under which Lull 0.4.0 saved a call's result.

    `context` is a function that takes the shared files and returns the first half. `call` is the
    second half.
    """

    context: Callable[[FileState], str]
    call: str
    is_reliable: bool
    """Whether the key from Lull 0.4.0 covers everything that the call's result depends on.

    That release's pools left random seeds and changed variables out of the key.
    """


@functools.lru_cache(1)
def _shared_files_digest(files: FileState) -> str:
    workspace = files.workspace
    arranged = workspace.layout if workspace.rules.needs_layout else {}
    layout = {k: v for k, v in arranged.items() if k in ("outputs", "cwd", "moves")}
    return digest_of(sorted(files.fixed.items()), layout, workspace.rules.watches_reads)


class FormerKeys:
    """Computes the keys under which Lull 0.4.0 would have saved the results of a pool or a map."""

    def __init__(self, session: Session) -> None:
        self._session, self._options = session, digest_of(session.options.semantics)
        self._versions: dict[object, tuple[str, Callable[[FileState], str]]] = {}

    def of_call(
        self, bundle: CallBundle, function: object, item: bytes, is_reliable: bool
    ) -> FormerIdentity:
        job, session = bundle.job, self._session
        # Plain arguments need only their function, as it was first sent.
        is_plain = isinstance(function, types.FunctionType) and bundle.encoder.objects_seen == 1
        is_closed = is_plain and not (job.introspects or job.namespaces.dynamic)
        key = bundle, function if is_closed else (bundle.extent(), len(bundle.files))
        if key not in self._versions:
            logs = session.options.files.needs_layout and "logging" in job.requirements.modules
            settings = bundle.initializer_number, session.options.unpickles
            code = digest_of(bundle.digest(), *settings, export_logging() if logs else None)
            wheels = files_digest(session.wheels_for(tuple(job.requirements.libraries)))

            def context(files: FileState) -> str:
                common = (
                    self._options,
                    _shared_files_digest(files),
                    session.gateway.python_versions(),
                )
                return digest_of(code, wheels, digest_of(*common))

            self._versions[key] = code, context
        return FormerIdentity(
            self._versions[key][1], digest_of(self._versions[key][0], item), is_reliable
        )

    def of_map(
        self, bundle: Bundle, inputs: Inputs, files: FileState
    ) -> Callable[[int], FormerIdentity]:
        session, table = self._session, inputs.description if inputs.items is None else None
        text = bundle.local_function if isinstance(bundle.local_function, str) else None
        context = digest_of(
            *(bundle.initial_digest, text, bundle.args, session.options.unpickles),
            files_digest(session.wheels_for(tuple(bundle.libraries))),
            *(session.gateway.python_versions(), self._options, _shared_files_digest(files)),
            table and (sorted(table.items()), content_digest(table["table"])),
        )
        items = bundle.items or inputs.items or range(sys.maxsize)

        def of_item(index: int) -> FormerIdentity:
            position = (
                index if bundle.uses_index or bundle.seeds.drawn or bundle.job.generators else None
            )
            call = digest_of(context, position, type(items), items[index])
            return FormerIdentity(lambda _: context, call, True)

        return of_item
