"""What a call did besides returning. It travels with the call's result."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple

from lull._protocol.default_states import check_default_states
from lull._values.registry import require_type

PATH_CHARS_MAX = 1024
RESULT_BYTES_MAX = 256 * 2**20
SKIPPED = "lull:skipped"
"""The only key of the result of an item that a resumed job does not compute."""
WITH_EFFECTS = "lull:effects"
"""The only key of such a result. Its value is the result, and its `Effects` as a dict."""
WORKSPACE_FILE = ".lull/workspace.json"
"""If a job shares this, its items return their effects. It has the settings of the recorder."""


class TraceError(RuntimeError):
    """Fails a call in a job that refuses traces. Its message is a sentence for the user."""


class Effects(NamedTuple):
    """Paths are absolute, or relative to the working folder."""

    stdout: bytes = b""
    written: Sequence[tuple[int, str, bytes | None, bool]] = ()
    """An output's index, a path below it, the content (None for a folder), whether to append."""
    missing: Sequence[str] = ()
    unwritable: Sequence[str] = ()
    """Files that could not be created."""
    listed: Sequence[str] = ()
    read: Sequence[str] = ()
    left_behind: Sequence[str] = ()
    removed: Sequence[str] = ()
    outputs: Sequence[str] = ()
    """Their last names, in a job that another process may collect."""
    uses: Sequence[str] = ()
    """With `resume=`, a link of the interpreter's `UseChain`."""
    drawn: Sequence[str] = ()
    """The digests of the indexed generators that it drew from. With `resume=`, also the sources.

    For a local worker without streams, it has the default generators that it drew from unseeded.
    """
    seeded: Sequence[tuple[str, bytes]] = ()
    """For such a worker, each default generator that it seeded, with its final state."""
    changed_arguments: Sequence[int] = ()
    """In a job that refuses traces, the positions of the `argument_parts` that it has changed."""


NO_EFFECTS = Effects()


def has_only(value: Any, key: str) -> bool:
    return type(value) is dict and len(value) == 1 and key in value


def require_sequence(value: Any) -> Any:
    """A tuple that has passed through JavaScript is a list."""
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
    """Bounds the work that a donor can cause: through aliases, a small result could be huge."""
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
    index, below, data, is_appended = require_sequence(file)
    require_type(index, int)
    require_type(is_appended, bool)
    return len(require_type(below, str)) + (0 if data is None else len(require_type(data, bytes)))
