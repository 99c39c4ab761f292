"""`outputs=` for the items of `lull.map` and `lull map`."""

from __future__ import annotations

import json
from typing import Any

from lull._calls.effects import WORKSPACE_FILE, Effects
from lull._errors import LullError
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
        if not self._is_submitter:
            # Another process knows what was shared.
            effects = effects._replace(listed=())
        try:
            self.session.effects.apply(effects, self.session.workspace, "The code")
        except (TypeError, ValueError, LookupError):
            raise LullError("The item's list of files is malformed.") from None
        self._written.add(index)
