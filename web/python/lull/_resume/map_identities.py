"""Identifies each item of a `lull.map` across runs, so that `resume=` finds its saved result."""

from __future__ import annotations

import functools

from lull._base.digests import content_digest, digest_of
from lull._base.function_names import function_name
from lull._options.inputs import Inputs
from lull._resume.identity import (
    Arguments,
    CallIdentity,
    code_version,
    describe_arguments,
    enclosing_loops,
)
from lull._resume.saved_results import SavedResults
from lull._shipping.bundle import Bundle
from lull._shipping.fingerprint import StableFingerprint
from lull._shipping.ordering import DEFINITION_TYPES
from lull._shipping.session import Session
from lull._values.nans import is_nan


class MapIdentities:
    """Identifies each item of one `lull.map`, so that the next run finds its saved result."""

    def __init__(
        self, session: Session, saved: SavedResults, bundle: Bundle, inputs: Inputs
    ) -> None:
        self._saved, self._bundle, self._items = saved, bundle, inputs.items
        self._loops, function = enclosing_loops(), bundle.local_function
        self._fingerprint = functools.partial(
            StableFingerprint, scratch=bundle.variables.scratch, sends_file=bundle.may_send_file
        )
        entry = self._fingerprint((function, bundle.local_args))
        numbered = [one for one in bundle.objects.values() if not is_nan(one)]
        self._capture = bundle.variables.capture([*entry.references, *numbered], {})
        self._entry = describe_arguments(entry, self._capture, is_local=False)
        extras = {"the function or args=": self._entry.digest}
        # Only the job's pickles tell which of several equal objects such an item is.
        self._has_objects = not all(isinstance(one, DEFINITION_TYPES) for one in numbered)
        if self._has_objects:
            extras["an object that items refer to"] = bundle.initial_digest
        if table := inputs.description if inputs.items is None else None:
            settings = sorted({**table, "table": content_digest(table["table"])}.items())
            extras["the table"] = digest_of(settings)
        self._code = code_version(bundle, self._capture, extras)
        files = saved.file_state(session.files.workspace)
        self._former = saved.former and saved.former.of_map(bundle, inputs, files)
        # Only the gateway can read a table, so the journal keeps its length.
        self.count_key = f"rows:{extras.get('the table')}"
        count = saved.journal.get(self.count_key) if table else len(self._items)
        if count is None and self._former:
            count = saved.journal.untrusted.get(self._former(0).context(files))
        self.known_count = count or 0

    def of(self, index: int) -> CallIdentity:
        bundle, own = self._bundle, Arguments("", "", [], False)
        if not bundle.items:
            item = index if self._items is None else self._items[index]
        elif self._has_objects:
            item = bundle.items[index]
        else:
            own = describe_arguments(self._fingerprint(self._items[index]), self._capture, False)
            item = own.digest
        return self._saved.number(
            CallIdentity(
                function_name(bundle.local_function, "run").strip("<>"),
                self._code,
                digest_of(item, index if bundle.uses_index else None),
                {source: (seed, index) for source, seed in bundle.seeds.by_source.items()},
                self._loops,
                bundle.seeds.undo,
                self._former(index) if self._former else None,
                own.obstacle or self._entry.obstacle or self._code.obstacle,
                was_ambiguous=own.was_ambiguous,
            )
        )
