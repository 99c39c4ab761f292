"""Collects what calls print, and what they do with files."""

from __future__ import annotations

import io
import sys
from typing import Any, NamedTuple

from lull._calls.effects import Effects
from lull_worker.call_files import CallFiles


class ResultWithEffects(NamedTuple):
    value: Any
    effects: dict[str, Any]


class _Printed(io.BytesIO):
    def close(self) -> None:
        """A call that wraps or closes its output must not break later calls."""


class EffectRecorder:
    """`files` is None outside the sandbox."""

    def __init__(self, files: CallFiles | None) -> None:
        self._files = files
        self._printed = _Printed()
        self._stdout = sys.stdout = io.TextIOWrapper(self._printed, "utf-8", "surrogateescape")
        self._of_initializer = Effects()

    def begin(self) -> None:
        if self._files is not None:
            self._files.begin()

    def end_initializer(self) -> None:
        self._of_initializer = self._take()

    def end_call(self, value: Any) -> Any:
        earlier = self._of_initializer
        # A file that the initializer lacked may spoil every call.
        self._of_initializer = Effects(missing=earlier.missing)
        pairs: Any = zip(Effects._fields, earlier, self._take())
        effects = {name: a + b if a and b else a or b for name, a, b in pairs if a or b}
        return ResultWithEffects(value, effects) if effects else value

    def abandon_call(self) -> None:
        """It has no result to carry its output, so that goes to the log."""
        sys.stderr.write(self._take().stdout.decode(errors="replace"))

    def _take(self) -> Effects:
        for stream in (self._stdout, sys.stdout):
            if getattr(stream, "buffer", None) is self._printed:
                stream.flush()
        printed = self._printed.getvalue()
        self._printed.seek(0)
        self._printed.truncate()
        return (self._files.end() if self._files else Effects())._replace(stdout=printed)
