"""Judges and writes the files of the items of `lull.map` and of the command `lull map`."""

from __future__ import annotations

import functools
import json
import os
from typing import Any

from lull._base.errors import LullError
from lull._files.file_session import FileSession
from lull._files.output_journal import OutputJournal
from lull._protocol.effects import NO_EFFECTS, WORKSPACE_FILE, Effects


class JobOutputs:
    def __init__(self, session: FileSession) -> None:
        session.announce()
        self.session = session
        self.is_submitter = False
        self._written: set[int] = set()
        self._journal: OutputJournal | None = None

    def shared_files(self) -> dict[str, Any]:
        self.is_submitter = True
        if not self.session.rules.needs_layout:
            return self.session.workspace.files
        settings = json.dumps(self.session.recorder_settings()).encode()
        return {**self.session.workspace.files, WORKSPACE_FILE: settings}

    def apply(self, job: str, index: int, effects: Effects) -> None:
        workspace = self.session.workspace
        # Nobody has to save the files of a job with `keepFiles`, which names its output ".".
        is_optional = "." in effects.outputs and not workspace.outputs
        if index in self._written or effects == NO_EFFECTS or is_optional:
            return
        if not self.is_submitter:
            # Only the submitting process knows what was shared.
            effects = effects._replace(listed=(), globbed=())
        if not workspace.outputs:
            return self.session.effects.apply(effects, workspace, "The code")
        journal = self._journal = self._journal or OutputJournal.of_job(job, workspace.outputs)
        try:
            if not self.is_submitter:
                self._check_collection(effects)
            with journal.locked():
                if index in journal.items:
                    # The item was checked before. A file that it missed may now be its own output.
                    effects = effects._replace(missing=())
                begin_append = functools.partial(journal.begin_append, index)
                self.session.effects.apply(effects, workspace, "The code", begin_append)
                if effects.missing:
                    journal.record(index)
        except (TypeError, ValueError, LookupError):
            raise LullError("The item's list of files is malformed.") from None
        self._written.add(index)

    def _check_collection(self, effects: Effects) -> None:
        """Raises LullError if the `outputs=` of `lull.job` differ from the submitter's."""
        # Outputs are matched by position, so their names may differ from the submitter's.
        outputs, theirs = self.session.workspace.outputs, list(effects.outputs)
        ours = [os.path.basename(path) for path in outputs]
        if theirs == ["."]:
            raise LullError('Each item has its own files. Save them with "lull results --out".')
        if theirs and (
            len(ours) != len(theirs) or any(a != b and a in theirs for a, b in zip(ours, theirs))
        ):
            raise LullError(f"Name the job's outputs in their order: {', '.join(theirs):.200}.")
