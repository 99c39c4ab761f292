"""`outputs=` for the items of `lull.map` and `lull map`."""

from __future__ import annotations

import json
import os
from typing import Any

from lull._calls.effects import WORKSPACE_FILE, Effects
from lull._errors import LullError, warn
from lull._files.file_session import FileSession
from lull._revision import revision_check


class JobOutputs:
    CODE = f"\n{revision_check(5)}"
    """Follows the job's own."""

    def __init__(self, options: dict[str, Any]) -> None:
        if "reduce" in options:
            raise LullError("A job with outputs cannot have a reduce step.")
        self.session = FileSession(options)
        self._is_submitter = False
        self._written: set[int] = set()

    def shared_files(self) -> dict[str, Any]:
        self._is_submitter = True
        settings = json.dumps(self.session.recorder_settings()).encode()
        return {**self.session.workspace.files, WORKSPACE_FILE: settings}

    def apply(self, index: int, effects: Effects) -> None:
        """Results may be read twice, but must not be appended twice."""
        if index in self._written:
            return
        try:
            if not self._is_submitter:
                self._check_collection(effects)
                # Only the submitting process knows what was shared.
                effects = effects._replace(listed=())
            self.session.effects.apply(effects, self.session.workspace, "The code")
        except (TypeError, ValueError, LookupError):
            raise LullError("The item's list of files is malformed.") from None
        self._written.add(index)

    def _check_collection(self, effects: Effects) -> None:
        """Outputs may have new names, but are matched by position."""
        outputs, theirs = self.session.workspace.outputs, list(effects.outputs)
        ours = [os.path.basename(path) for path in outputs]
        if theirs and (
            len(ours) != len(theirs) or any(a != b and a in theirs for a, b in zip(ours, theirs))
        ):
            raise LullError(f"Name the job's outputs in their order: {', '.join(theirs):.200}.")
        if any(is_appended and data for _, _, data, is_appended in effects.written):
            warn("The job appends to files. What you have collected before is appended again.")
