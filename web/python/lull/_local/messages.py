"""Defines the messages between the script and the workers of its pools."""

from __future__ import annotations

from typing import Any, NamedTuple

from lull._jobs.job_code import BundleCode
from lull._jobs.pieces import SplitItem
from lull._local.worker_streams import StreamScope
from lull._options.options import Options
from lull._protocol.call_context import PackedKeys


class Packed(NamedTuple):
    """Pickled calls that need what a standard pool lacks: code by value, streams or `resume=`."""

    route: int
    extent: int
    """The number of bytes of the route's bundle that a worker needs for these calls."""
    roots: bytes
    """A pickle of the calls' functions and classes, which `calls` names by negative numbers."""
    calls: Any
    """The pickled `Calls`: a `SpooledPickle` in the script, and bytes in a worker."""
    keys: PackedKeys | None
    arrays: list[Any]
    """The large arrays in `calls`, which loky shares with its workers through memory maps."""


class PackedResult(NamedTuple):
    """The pickled outcome of packed calls. `data` is empty if the script already has it."""

    data: bytes = b""
    traceback: str = ""
    """The traceback of a failure. If it is not empty, `data` is the exception."""


class Scope(NamedTuple):
    """The settings that all tasks of one route share."""

    streams: StreamScope
    changes: list[bytes]
    catches_errors: bool
    """Whether a chunk goes on after an error, with a `RowFailure` as that row's value."""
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
    """Bytes that a worker has written to "stdout" or "stderr"."""

    stream: str
    data: bytes


class EncodingOrder(NamedTuple):
    """A request that a worker encode waiting calls for donors, with its own state."""

    calls: bytes
    """Consecutive pickles of triples: `Calls` or `Packed`, the first row, and the end row."""
    options: Options
    wheel_names: list[str]
    folder: str
    """The working folder that donors will have."""
    cells: dict[str, Any]
    """The entries of `linecache` that have no file, such as the cells of a notebook."""
    seconds_max: float


class Precondition(NamedTuple):
    """The state from which a donor computes, which a worker must have to use the answer.

    It also names the definitions and files that the result may refer to.
    """

    variables: dict[str, bytes]
    arguments: bytes
    numbers: list[int | None]
    """The job's number for each of the state's definitions."""
    file_aliases: dict[str, str]
    context: bytes
    """The packed seeds from which the donor draws its random numbers."""


class EncodedCalls(NamedTuple):
    """A worker's response to an `EncodingOrder`, with the code and the items for donors."""

    code: BundleCode
    items: list[tuple[SplitItem, Precondition]]
    """One item for each encoded span. The worker may stop before the end of the order."""
    seconds: float


class Answer(NamedTuple):
    """A donor's result for the rows from the worker's next one up to `end`."""

    end: int
    line: dict[str, Any]
    precondition: Precondition
    may_unpickle: bool
    outputs: list[str]


class PollReply(NamedTuple):
    """The script's reply to the poll of a worker that is about to run a row."""

    is_cancelled: bool = False
    next_stop: int | None = None
    """A later row of this task, before which the worker must poll again."""
    wants_next_task: bool = False
    """Whether the worker must poll before its next task, however soon that comes."""
    answer: Answer | None = None
    order: EncodingOrder | None = None
