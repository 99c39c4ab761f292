"""Collects what calls and items do with files, and what calls print."""

from __future__ import annotations

import io
import itertools
import os
import sys
from io import TextIOWrapper
from typing import Any, Callable, NamedTuple

from lull._protocol.effects import NO_EFFECTS, Effects
from lull_worker.call_files import CallFiles
from lull_worker.notices import differences, log_once

LOOKUPS = ("missing", "listed", "globbed", "variables")
"""The fields of `Effects` that say what a call has asked about the machine."""
_REMEMBERED_PATHS_MAX = 64
_LEFT_BEHIND_NOTICE = (
    "Lull: the files that the code writes stay on the donor. Return their content."
)


class ResultWithEffects(NamedTuple):
    value: Any
    effects: dict[str, Any]


class _Printed(io.BytesIO):
    def close(self) -> None:
        """A call that wraps or closes its output must not break later calls."""


class EffectRecorder:
    def __init__(self, files: CallFiles) -> None:
        self._files = files
        self._of_initializer = NO_EFFECTS
        self._inputs: dict[str, dict[str, None]] = {}
        self._may_have_cached: Callable[[], bool] = bool

    def remember_inputs(self, fields: tuple[str, ...], may_have_cached: Callable[[], bool]) -> None:
        """Later calls then repeat what one has reported in `fields`, if it may have cached that.

        The client judges each result by itself, and in another order than they were computed.
        """
        self._inputs, self._may_have_cached = {field: {} for field in fields}, may_have_cached

    @property
    def has_written_outputs(self) -> bool:
        return self._files.has_written_outputs

    def begin(self) -> None:
        self._files.begin()

    def end_initializer(self) -> None:
        self._of_initializer = self._take()

    def end_call(self, value: Any) -> Any:
        earlier, own = self._of_initializer, self._take()
        if self._files.use_chain is not None:
            own = own._replace(uses=self._files.use_chain.take_link())
        if earlier == own == NO_EFFECTS:
            return value
        # What the initializer has lacked may spoil every call.
        self._of_initializer = Effects(**{field: getattr(earlier, field) for field in LOOKUPS})
        pairs: Any = zip(Effects._fields, earlier, own)
        effects = {name: a + b if a and b else a or b for name, a, b in pairs if a or b}
        return ResultWithEffects(value, effects) if effects else value

    def abandon_call(self) -> None:
        """It has no result to carry its effects."""
        sys.stderr.write(self._take().stdout.decode(errors="replace"))

    def _take(self) -> Effects:
        effects = self._files.end()
        if differences.variables:
            effects = effects._replace(variables=sorted(differences.variables))
            differences.variables.clear()
        if effects is NO_EFFECTS and not any(self._inputs.values()):
            return effects
        for field, known in self._inputs.items():
            if (own := getattr(effects, field)) and self._may_have_cached():
                inputs = (path for path in own if not self._files.is_output(path))
                room = _REMEMBERED_PATHS_MAX - len(known)
                known.update(dict.fromkeys(itertools.islice(inputs, room)))
            if known:
                paths: Any = [*{**known, **dict.fromkeys(own)}]
                effects = effects._replace(**{field: paths})
        return effects


class ItemRecorder(EffectRecorder):
    def __init__(self, files: CallFiles, outputs: list[str]) -> None:
        super().__init__(files)
        self._names = [os.path.basename(path) for path in outputs]

    def end_call(self, value: Any) -> Any:
        result = super().end_call(value)
        if result is not value and self._names:
            result.effects["outputs"] = self._names
        return result


class EffectLogger(EffectRecorder):
    """Leaves results as they are, for a job whose submitter has no files to compare with."""

    def end_initializer(self) -> None:
        """The first item's log reports it."""

    def end_call(self, value: Any) -> Any:
        if self._take().left_behind:
            log_once(_LEFT_BEHIND_NOTICE)
        return value


class OutputRecorder(EffectRecorder):
    """Also collects standard output."""

    def __init__(self, files: CallFiles, is_checked: bool) -> None:
        super().__init__(files)
        self._is_checked = is_checked
        self._printed = _Printed()
        # Not `io.TextIOWrapper`, which may write CRLF. The caller's own stream does that.
        self._stdout = sys.stdout = TextIOWrapper(self._printed, "utf-8", "surrogateescape")

    def end_initializer(self) -> None:
        if self._is_checked:
            # In the result of an interpreter's first call, it would make honest donors disagree.
            sys.stderr.write(self.printed().decode(errors="replace"))
            self.replace_printed(b"")
        super().end_initializer()

    def printed(self) -> bytes:
        for stream in (self._stdout, sys.stdout):
            if getattr(stream, "buffer", None) is self._printed:
                stream.flush()
        return self._printed.getvalue()

    def replace_printed(self, data: bytes) -> None:
        self.printed()
        self._printed.seek(0)
        self._printed.truncate()
        self._printed.write(data)

    def _take(self) -> Effects:
        if not (printed := self.printed()):
            return super()._take()
        self.replace_printed(b"")
        return super()._take()._replace(stdout=printed)
