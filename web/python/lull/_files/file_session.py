"""Keeps the files of a pool or job consistent with its calls, by optimistic concurrency control.

A call runs against a snapshot of the files. In strict mode, its outputs are written only if the
files that it used have not changed since.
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
        if self.is_strict and self.workspace.files:
            print(f"lull: {self.workspace.describe()}", file=sys.stderr)

    def covers(self, path: pathlib.Path) -> bool:
        """Whether `path` is within `outputs=` or, in strict mode, within `shared=`.

        Such a file is not sent with a call's arguments, because changes to it would then go
        unnoticed.
        """
        workspace = self.workspace
        return workspace.would_include(os.path.abspath(path)) or workspace.is_output(
            workspace.resolve(path)
        )

    def begin_stage(self) -> None:
        """Starts a new stage of calls, which may replace earlier outputs without a warning.

        In strict mode, these calls also get a new snapshot of the files.
        """
        self._needs_scan = self.is_strict
        self.effects.writer.written.clear()

    def current_workspace(self) -> Workspace:
        if self._needs_scan:
            self._needs_scan = False
            self.workspace = self.workspace.rescanned()
        return self.workspace

    def detect_conflict(self, effects: Effects, workspace: Workspace) -> bool:
        """Whether, in strict mode, a call must run again because files that it used have changed.

        If so, `current_workspace` takes a new snapshot the next time it is called.
        """
        try:
            has_conflict = self.is_strict and is_outdated(effects, workspace)
        except Exception:
            # Applying malformed effects fails too, and reports why.
            return False
        if has_conflict:
            self._needs_scan = True
        return has_conflict

    def recorder_settings(self) -> dict[str, Any] | None:
        # With `redundancy`, printed output such as an object's address would make donors disagree.
        if self.rules.is_checked and not self.rules.needs_layout:
            return None
        # So would the list of files that a call reads, which depends on its interpreter's caches.
        reports_reads = self.is_strict and not self.rules.is_checked
        return {**self.workspace.layout, "reports_reads": reports_reads}
