"""Compares the result and files of a call on a donor with those of the same call run locally.

Only files that the local run wrote are opened, so a donor cannot choose which files are read.
"""

from __future__ import annotations

import os
from collections.abc import Sequence
from typing import NamedTuple

from lull._base.errors import printable
from lull._checking.comparison import Comparison
from lull._checking.file_comparison import content_difference
from lull._protocol.effects import Effects
from lull._traces.file_watch import WrittenFile
from lull._traces.watch import Watch


class Verdict(NamedTuple):
    """The outcome of comparing a donor's run of a call with a local run."""

    difference: str
    """A sentence about the first difference, or "" if there is none."""
    has_compared: bool
    """Whether the call produced anything that could be compared."""
    omissions: set[str]
    """The reasons why parts of the result were not compared."""


def compare_call(
    donated_value: object, effects: Effects, value: object, watch: Watch, outputs: Sequence[str]
) -> Verdict:
    """Checks a donor's run of a call against a local run that has just ended.

    It compares their results and output files or, if there are neither, their printed text.
    """
    try:
        result = Comparison(donated_value, value)
        # `effects` holds what the donor wrote and printed, and `watch` what the local run did.
        donated_files = _donated_files(effects, outputs)
        difference = result.difference or _files_difference(donated_files, watch.written)
        has_files = any(data for data, _ in donated_files.values())
        has_compared = result.has_compared or has_files
        if not difference and not has_compared:
            difference = content_difference("the printed text", effects.stdout, watch.printed)
            has_compared = bool(watch.printed.strip())
    except Exception as failure:
        return Verdict(printable(f"comparing them raised {failure!r:.200}."), True, set())
    omissions = {printable(reason) for reason in result.omissions}
    return Verdict(printable(difference), has_compared or bool(difference), omissions)


def _donated_files(effects: Effects, outputs: Sequence[str]) -> dict[str, tuple[bytes, bool]]:
    """Returns the content of each file that a donor wrote, and whether it is to be appended."""
    files, folders = {}, [os.path.realpath(output) for output in outputs]
    for index, below, data, is_appended, *_ in effects.written:
        if data is not None:
            path = os.path.normcase(os.path.normpath(os.path.join(folders[index], below)))
            if path in files:
                raise ValueError("A file is listed twice.")
            files[path] = data, is_appended
    return files


def _files_difference(
    donated: dict[str, tuple[bytes, bool]], written: dict[str, WrittenFile]
) -> str:
    local = {os.path.normcase(path): file for path, file in written.items()}
    for path in sorted(donated.keys() | local.keys()):
        name = os.path.basename(path)[:80]
        if path not in donated or path not in local:
            return f"a call writes {name} only {'here' if path in local else 'on donors'}."
        (data, is_appended), (offset, appended) = donated[path], local[path]
        if is_appended != (offset is not None):
            return f"a call appends to {name} only {'on donors' if is_appended else 'here'}."
        if appended and not content_difference(name, data, appended):
            continue
        # Compiled code may have appended more than `open` saw.
        with open(path, "rb") as file:
            file.seek(offset or 0)
            content = file.read()
        if difference := content_difference(name, data, content):
            return content_difference(name, data, appended) if appended else difference
    return ""
