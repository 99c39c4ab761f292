"""What the script and the workers of its pools tell each other."""

from __future__ import annotations

from typing import Any, NamedTuple

from lull._jobs.job_code import BundleCode
from lull._jobs.pieces import SplitItem
from lull._local.worker_streams import StreamScope
from lull._options.options import Options
from lull._protocol.call_context import PackedKeys


class Packed(NamedTuple):
    """Calls that need more than the standard pool offers: code by value, streams or `resume=`."""

    route: int
    extent: int
    """The size of the route's bundle that has all of their code."""
    roots: bytes
    """A pickled list of their functions and classes, which `calls` names by negative numbers."""
    calls: Any
    """Pickled `Calls`. It is a `SpooledPickle` until it leaves the script."""
    keys: PackedKeys | None
    arrays: list[Any]
    """The large arrays in `calls`, which loky shares with its workers through memory maps."""


class PackedResult(NamedTuple):
    """The outcome of packed calls. Without `data`, the script has it already."""

    data: bytes = b""
    traceback: str = ""
    """If it has one, `data` is an exception."""


class Scope(NamedTuple):
    """What the tasks of one route have in common."""

    streams: StreamScope
    changes: list[bytes]
    catches_errors: bool
    """A chunk goes on after an error, and has a `RowFailure` in its place."""
    resumes: bool
    needs_fork: bool = False


class CodeUpdate(NamedTuple):
    """The part of a bundle that a worker lacks."""

    is_new: bool
    extent: int
    sources: list[str]
    pickles: bytes
    first_lines: list[int]
    paths: dict[str, str]
    """The paths of the source files, by their aliases."""
    importable: set[str]
    """The user's modules that have finished loading."""
    initializer: int | None
    warning_filters: list[tuple[Any, ...]]
    logging: dict[str, Any]


class Printed(NamedTuple):
    stream: str
    data: bytes


class EncodingOrder(NamedTuple):
    """Asks a worker to encode waiting calls for donors, with its own state."""

    calls: bytes
    """Consecutive pickles, each with `Calls` or `Packed`, and a start and an end among its rows."""
    options: Options
    wheel_names: list[str]
    folder: str
    """The working folder that donors will have."""
    cells: dict[str, Any]
    """The entries of `linecache` that have no file, such as the cells of a notebook."""
    seconds_max: float


class Precondition(NamedTuple):
    """The state from which a donor computes some calls, and what their result may refer to."""

    variables: dict[str, bytes]
    arguments: bytes
    numbers: list[int | None]
    """The job's number for each of the state's definitions."""
    file_aliases: dict[str, str]
    context: bytes
    """The seeds."""


class EncodedCalls(NamedTuple):
    code: BundleCode
    items: list[tuple[SplitItem, Precondition]]
    """There may be fewer than were ordered."""
    seconds: float


class Answer(NamedTuple):
    """What a donor has returned for the rows from the worker's next one up to `end`."""

    end: int
    line: dict[str, Any]
    precondition: Precondition
    may_unpickle: bool
    outputs: list[str]


class PollReply(NamedTuple):
    """The script's reply to a worker that is about to run a row."""

    is_cancelled: bool = False
    next_stop: int | None = None
    """A later row of this task, before which the worker must ask again."""
    wants_next_task: bool = False
    """Whether it must ask before its next task, however soon that comes."""
    answer: Answer | None = None
    order: EncodingOrder | None = None
