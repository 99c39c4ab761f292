"""Reads the options that say how a job treats the user's files, such as `outputs=`."""

from __future__ import annotations

from typing import Any

from lull._base.errors import LullError

FILE_OPTIONS = ("mirror", "outputs", "strict")


class FileRules:
    def __init__(self, options: dict[str, Any]) -> None:
        has_outputs = "outputs" in options
        self.mirrors = bool(options.get("mirror", has_outputs))
        """Whether donors reproduce the user's working folder and the absolute paths of files."""
        self.is_strict = bool(options.get("strict", True))
        """Whether a call fails if it would have gone otherwise in the user's own Python."""
        self.watches_reads = bool(options.get("strict", has_outputs))
        """Whether an item of a map fails if a shared file changes while it runs, as outputs do."""
        self.needs_layout = has_outputs or self.mirrors or self.watches_reads
        self._redundancy = options.get("redundancy")
        self.gateway: Any = None
        """Set once donors may get the calls. Among strangers, checks are the default."""
        self.shared, self.outputs = options.get("shared", ()), options.get("outputs", ())
        if self.needs_layout and "reduce" in options:
            raise LullError("A job with outputs=, strict= or mirror= cannot have a reduce step.")

    @property
    def is_checked(self) -> bool:
        is_default = self._redundancy is None and self.gateway is not None
        return self.gateway.reports("hasStrangers") if is_default else (self._redundancy or 1) != 1
