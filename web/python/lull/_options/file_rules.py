"""The options that say how a job treats the user's files. Each switches one thing."""

from __future__ import annotations

from typing import Any

from lull._base.errors import LullError

FILE_OPTIONS = ("mirror", "outputs", "strict")


class FileRules:
    def __init__(self, options: dict[str, Any]) -> None:
        # Existing scripts may depend on each of these defaults, with outputs= and without.
        has_outputs = "outputs" in options
        self.hidden_default = "skip" if has_outputs else "send"
        self.mirrors = bool(options.get("mirror", has_outputs))
        """Donors have the user's working folder, and the files at their absolute paths."""
        self.is_strict = bool(options.get("strict", has_outputs))
        """A call sees the files as a local process would, or fails."""
        self.needs_layout = has_outputs or self.mirrors or self.is_strict
        self.is_checked = options.get("redundancy", 1) != 1
        self.shared, self.outputs = options.get("shared", ()), options.get("outputs", ())
        if self.needs_layout and "reduce" in options:
            raise LullError("A job with outputs=, strict= or mirror= cannot have a reduce step.")
