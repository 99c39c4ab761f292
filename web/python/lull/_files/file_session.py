"""Keeps the files of one pool or job in step with its calls, by optimistic concurrency control.

A call runs against a snapshot. Its outputs are written only if what it used has not changed since.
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
        """Such a file does not travel with a call's arguments, where changes would go unnoticed."""
        workspace = self.workspace
        return workspace.would_include(os.path.abspath(path)) or workspace.is_output(
            workspace.resolve(path)
        )

    def begin_stage(self) -> None:
        """Later calls see the files as they are now, and may replace earlier outputs."""
        self._needs_scan = self.is_strict
        self.effects.writer.written.clear()

    def current_workspace(self) -> Workspace:
        if self._needs_scan:
            self._needs_scan = False
            self.workspace = self.workspace.rescanned()
        return self.workspace

    def detect_conflict(self, effects: Effects, workspace: Workspace) -> bool:
        """If so, the call should run again, and the next workspace is a new one."""
        try:
            has_conflict = self.is_strict and is_outdated(effects, workspace)
        except Exception:
            # Applying malformed effects fails too, and reports why.
            return False
        if has_conflict:
            self._needs_scan = True
        return has_conflict

    def recorder_settings(self) -> dict[str, Any] | None:
        # Output such as an object's address would make the donors of a checked job disagree.
        if self.rules.is_checked and not self.rules.needs_layout:
            return None
        # So would what a call reads, which depends on its interpreter's caches.
        reports_reads = self.is_strict and not self.rules.is_checked
        return {**self.workspace.layout, "reports_reads": reports_reads}
