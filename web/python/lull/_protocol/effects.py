"""Defines the record of a call's side effects, which a donor returns with the call's result."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple

from lull._protocol.default_states import check_default_states
from lull._values.registry import require_type

ARGV_NAME = "sys.argv"
PATH_CHARS_MAX = 1024
RESULT_BYTES_MAX = 256 * 2**20
SKIPPED = "lull:skipped"
"""Marks the placeholder result, `{SKIPPED: True}`, of an item that `resume=` already has."""
WITH_EFFECTS = "lull:effects"
"""The only key of a dict that wraps a result with its side effects.

Its value is a pair of the result and its `Effects` as a dict.
"""
WORKSPACE_FILE = ".lull/workspace.json"
"""The path of the shared file with the settings for recording a job's side effects.

If a job has this file, its items return their effects with their results.
"""


class TraceError(RuntimeError):
    """Raised on a donor if a call has met a limit there, or has a side effect that would be lost.

    Its message is a sentence for the user.
    """


class Effects(NamedTuple):
    """The side effects of one call: what it printed, and its use of files and random generators.

    Paths are absolute, or relative to the working folder.
    """

    stdout: bytes = b""
    written: Sequence[tuple[Any, ...]] = ()
    """The files and folders that the call wrote to the job's `outputs`.

    Each entry has the output's index, the path below that output, the content (None for a folder),
    whether to append it, and perhaps the date that the call gave it, in ms since 1970.
    """
    missing: Sequence[str] = ()
    unwritable: Sequence[str] = ()
    """The paths of files that the call tried to create but could not."""
    listed: Sequence[str] = ()
    globbed: Sequence[str] = ()
    """The folders that a search has listed, each followed by one of its wildcards: `data/*.csv`.

    A final slash says that only subfolders can match.
    """
    variables: Sequence[str] = ()
    """The environment variables that the user's code has read, and perhaps `ARGV_NAME`."""
    changed: Sequence[str] = ()
    """The variable or item that the call has changed, if the user's own run would keep that."""
    read: Sequence[str] = ()
    left_behind: Sequence[str] = ()
    removed: Sequence[str] = ()
    outputs: Sequence[str] = ()
    """The base names of the paths in `outputs=` when the job was submitted.

    A user who collects the job later passes `outputs=` again, to `lull.job`. Outputs are matched by
    position, so these names are used to detect a wrong number or order of paths.
    """
    # This has the form of one link of a `UseChain`.
    uses: Sequence[str] = ()
    """The output files that the donor's calls began to use since it last sent a result.

    `resume=` needs them to tell whether a saved result is still valid.
    """
    # Generators in a list or dict appear as digests. With `resume=`, names from `RANDOM_SOURCES`
    # appear too. If the call is for a local worker without per-call random streams, the list names
    # the global generators that the call drew from without seeding them.
    drawn: Sequence[str] = ()
    """The random generators that the call drew numbers from, by name or by digest."""
    # This is filled only if the call is for a local worker without per-call random streams.
    seeded: Sequence[tuple[str, bytes]] = ()
    """The name and final state of each global random generator that the call seeded."""
    # The positions are in `argument_parts`, and -1 stands for the function's own object.
    changed_arguments: Sequence[int] = ()
    """The positions of the arguments that the call modified, a change that stays on the donor."""


NO_EFFECTS = Effects()


def has_only(value: Any, key: str) -> bool:
    return type(value) is dict and len(value) == 1 and key in value


def require_sequence(value: Any) -> Any:
    """Returns `value` if it is a tuple or a list, and raises otherwise.

    Lists are accepted because a tuple that has passed through JavaScript becomes one.
    """
    return require_type(value, tuple, list)


def split_effects(result: Any, encoded_bytes: int = RESULT_BYTES_MAX) -> tuple[Any, Effects]:
    if not has_only(result, WITH_EFFECTS):
        return result, NO_EFFECTS
    try:
        value, fields = require_sequence(result[WITH_EFFECTS])
        return value, _parse_effects(fields, encoded_bytes)
    except (TypeError, ValueError):
        raise ValueError("Its list of files is malformed.") from None


def _parse_effects(fields: dict[str, Any], encoded_bytes: int) -> Effects:
    """Validates the fields that a donor has sent, and returns them as `Effects`.

    It also limits their size, because repeated references could make a small result expand hugely.
    """
    effects = Effects(**{require_type(k, str): v for k, v in require_type(fields, dict).items()})
    stdout, files, *path_lists = effects._replace(seeded=())
    for position in require_sequence(path_lists.pop()):
        require_type(position, int)
    check_default_states(effects.seeded)
    require_type(stdout, bytes)
    lengths = [len(require_type(p, str)) for paths in path_lists for p in require_sequence(paths)]
    written = sum(_written_bytes(file) for file in require_sequence(files))
    saved = written + sum(len(use) for use in effects.uses)
    if max(lengths, default=0) > PATH_CHARS_MAX or saved > encoded_bytes:
        raise ValueError("Its list of files is malformed.")
    return effects


def _written_bytes(file: Any) -> int:
    index, below, data, is_appended, *date = require_sequence(file)
    for number in (index, *date):
        require_type(number, int)
    require_type(is_appended, bool)
    return len(require_type(below, str)) + (0 if data is None else len(require_type(data, bytes)))
