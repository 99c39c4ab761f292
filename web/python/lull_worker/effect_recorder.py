"""Collects what calls and items do with files, and what calls print."""

from __future__ import annotations

import io
import itertools
import os
import sys
from collections.abc import Container
from io import TextIOWrapper
from typing import Any, NamedTuple

from lull._protocol.effects import NO_EFFECTS, Effects
from lull._protocol.notices import LEFT_NOTICE, LISTED_NOTICE, MISSING_NOTICE
from lull_worker.call_files import CallFiles

# For each interpreter, since a part's log has room for only so much.
_NOTICES_MAX = {MISSING_NOTICE: 20, LISTED_NOTICE: 1, LEFT_NOTICE: 1}
_REMEMBERED_PATHS_MAX = 64


class ResultWithEffects(NamedTuple):
    value: Any
    effects: dict[str, Any]


class _Printed(io.BytesIO):
    def close(self) -> None:
        """A call that wraps or closes its output must not break later calls."""


class EffectRecorder:
    """`files` is None outside the sandbox. `input_folders` have only the current item's files."""

    def __init__(self, files: CallFiles | None, input_folders: Container[str] = ()) -> None:
        self._files, self._input_folders = files, input_folders
        self._of_initializer = NO_EFFECTS
        self._inputs: dict[str, dict[str, None]] | None = None
        self._noticed: dict[str, set[str]] = {notice: set() for notice in _NOTICES_MAX}

    def remember_inputs(self) -> None:
        """Each call then reports the first files that any has used, since it may have cached them.

        A local worker judges each result by itself, and in another order than they were computed.
        """
        self._inputs = {field: {} for field in ("missing", "listed", "read")}

    def begin(self) -> None:
        if self._files is not None:
            self._files.begin()

    def end_initializer(self) -> None:
        self._of_initializer = self._take()

    def end_call(self, value: Any) -> Any:
        earlier, own = self._of_initializer, self._take()
        if self._files is not None and self._files.use_chain is not None:
            own = own._replace(uses=self._files.use_chain.take_link())
        if earlier == own == NO_EFFECTS:
            return value
        # A file that the initializer lacked may spoil every call.
        self._of_initializer = Effects(missing=earlier.missing)
        pairs: Any = zip(Effects._fields, earlier, own)
        effects = {name: a + b if a and b else a or b for name, a, b in pairs if a or b}
        return ResultWithEffects(value, effects) if effects else value

    def abandon_call(self) -> None:
        """It has no result to carry its effects."""
        self._log(self._take())

    def _take(self) -> Effects:
        if self._files is None:
            return NO_EFFECTS
        effects = self._files.end()
        for field, known in (self._inputs or {}).items():
            own = getattr(effects, field)
            inputs = (path for path in own if not self._files.is_output(path))
            known.update(
                dict.fromkeys(itertools.islice(inputs, _REMEMBERED_PATHS_MAX - len(known)))
            )
            if known:
                paths: Any = [*{**known, **dict.fromkeys(own)}]
                effects = effects._replace(**{field: paths})
        return effects

    def _log(self, effects: Effects) -> None:
        if effects is NO_EFFECTS:
            return
        sys.stderr.write(effects.stdout.decode(errors="replace"))
        found = {
            MISSING_NOTICE: effects.missing,
            # Any other folder that exists was shared.
            LISTED_NOTICE: [
                f"{p}/" for p in effects.listed if p == "." or p in self._input_folders
            ],
            LEFT_NOTICE: [*effects.left_behind, *effects.unwritable],
        }
        for notice, noticed in self._noticed.items():
            for path in found[notice]:
                if path not in noticed and len(noticed) < _NOTICES_MAX[notice]:
                    noticed.add(path)
                    print(notice + path, file=sys.stderr)


class ItemRecorder(EffectRecorder):
    def __init__(self, files: CallFiles | None, outputs: list[str]) -> None:
        super().__init__(files)
        self._names = [os.path.basename(path) for path in outputs]

    def end_call(self, value: Any) -> Any:
        result = super().end_call(value)
        if result is not value:
            result.effects["outputs"] = self._names
        return result


class EffectLogger(EffectRecorder):
    """Leaves results as they are, for pages, reduce steps and donors that compare them."""

    def end_initializer(self) -> None:
        """The first item's log reports it."""

    def end_call(self, value: Any) -> Any:
        self._log(self._take())
        return value


class OutputRecorder(EffectRecorder):
    """Also collects standard output."""

    def __init__(self, files: CallFiles | None, is_checked: bool) -> None:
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
