"""Keeps donors' results consistent with the user's files, which may change while calls run.

A call runs against a snapshot of the files. Its outputs are written only if the files that it used
have not changed since. This is optimistic concurrency control.
"""

from __future__ import annotations

import os
import pathlib
import sys
from typing import Any

from lull._files.file_effects import FileEffects, is_outdated
from lull._files.workspace import Workspace
from lull._options.file_rules import FileRules
from lull._protocol.effects import Effects


class FileSession:
    def __init__(self, rules: FileRules) -> None:
        self.rules = rules
        self.is_strict = rules.is_strict
        self.workspace = Workspace(rules.shared, rules.outputs, rules)
        self.effects = FileEffects()
        self._needs_scan = False

    def announce(self) -> None:
        if self.rules.needs_layout and self.workspace.files:
            print(f"lull: {self.workspace.describe()}", file=sys.stderr)

    def attaches(self, path: pathlib.Path) -> bool:
        """Whether a `Path` in the input brings a copy of its file.

        Only a shared file does, and only if donors would not find it at that path, as with an
        absolute path when folders are not mirrored.
        """
        workspace = self.workspace
        if path.as_posix() in workspace.files or not workspace.shares(path):
            return False
        is_placed = self.rules.needs_layout and workspace.would_include(os.path.abspath(path))
        return path.is_file() and not (is_placed or workspace.is_output(workspace.resolve(path)))

    def begin_stage(self) -> None:
        """Starts a new stage: the calls that a pool gets after all its earlier calls have finished.

        They may overwrite the output files of earlier stages without a warning. They also see
        the shared files as they are now.
        """
        self._needs_scan = True
        self.effects.writer.written.clear()

    def current_workspace(self) -> Workspace:
        if self._needs_scan:
            self._needs_scan = False
            self.workspace = self.workspace.rescanned()
        return self.workspace

    def detect_conflict(self, effects: Effects, workspace: Workspace) -> bool:
        """Whether a call must run again because the donor's copy of a file that it needed is stale.

        That is so if anyone, such as the script or another call, has changed or created the file
        here since the snapshot `workspace` was taken.
        """
        try:
            has_conflict = self.is_strict and is_outdated(effects, workspace)
        except Exception:
            # Applying malformed effects fails too, and reports why.
            return False
        if has_conflict:
            # The next attempt must get a new snapshot of the files.
            self._needs_scan = True
        return has_conflict

    def recorder_settings(self) -> dict[str, Any]:
        return {**self.workspace.layout, "reports_reads": self.is_strict}
