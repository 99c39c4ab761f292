"""Defines the messages between the script and the workers of its pools."""

from __future__ import annotations

from typing import Any, NamedTuple

from lull._jobs.job_code import BundleCode
from lull._jobs.pieces import SplitItem
from lull._local.worker_streams import StreamScope
from lull._options.options import Options
from lull._protocol.call_context import PackedKeys


class Packed(NamedTuple):
    """Calls that Lull has pickled itself, because they need more than a standard pool offers.

    That is code sent by value, random seeds for each call, or `resume=`.
    """

    route: int
    extent: int
    """How many bytes of the pool's pickled code a worker must have loaded to run these calls."""
    roots: bytes
    """A pickle of the calls' functions and classes, which the field `calls` refers to by number."""
    calls: Any
    """The pickled calls: bytes in a worker, and in the script an object that may use the disk."""
    keys: PackedKeys | None
    arrays: list[Any]
    """The calls' large array arguments, which joblib shares with workers through memory maps."""


class PackedResult(NamedTuple):
    """A task's result or exception, as pickled by Lull. `data` is empty if the script has it."""

    data: bytes = b""
    traceback: str = ""
    """The traceback of a failure. If it is not empty, `data` is the exception."""


class Scope(NamedTuple):
    """The settings that a worker applies to tasks that share their code and variables."""

    streams: StreamScope
    changes: list[bytes]
    catches_errors: bool
    """Whether a chunk goes on after a call raises, with a `RowFailure` as that call's value."""
    resumes: bool
    needs_fork: bool = False


class CodeUpdate(NamedTuple):
    """The user's code that a worker has yet to load, and the settings that go with it."""

    is_new: bool
    extent: int
    sources: list[str]
    pickles: bytes
    first_lines: list[int]
    paths: dict[str, str]
    """The real path of each source file, by the name that the sent code has for it."""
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
    """Consecutive pickles of `(calls, start, end)`, one for each range of calls to encode."""
    options: Options
    wheel_names: list[str]
    folder: str
    """The working folder that donors will have."""
    cells: dict[str, Any]
    """The entries of `linecache` that have no file, such as the cells of a notebook."""
    seconds_max: float


class Precondition(NamedTuple):
    """The variables, arguments and seeds from which a donor computes some calls.

    A local worker uses the donor's result only if its own state matches. This also names the
    functions, classes and files that the result may refer to.
    """

    variables: dict[str, bytes]
    arguments: bytes
    numbers: list[int | None]
    """The number by which donors know each function, class or sentinel that the calls reach."""
    file_aliases: dict[str, str]
    context: bytes
    """The packed seeds from which the donor draws its random numbers."""


class EncodedCalls(NamedTuple):
    """Waiting calls that a local worker has encoded for donors, and the code that they need."""

    code: BundleCode
    items: list[tuple[SplitItem, Precondition]]
    """Each encoded range of calls, with the state that it starts from.

    The worker may have stopped before it had encoded all that it was asked for.
    """
    seconds: float


class Answer(NamedTuple):
    """A donor's result for a task's calls, from the worker's next one up to index `end`."""

    end: int
    line: dict[str, Any]
    precondition: Precondition
    may_unpickle: bool
    outputs: list[str]


class PollReply(NamedTuple):
    """The script's reply to a worker that asks for news before it runs a call."""

    is_cancelled: bool = False
    next_stop: int | None = None
    """The index of a later call of this task, before which the worker must ask the script again."""
    wants_next_task: bool = False
    """Whether the worker must ask the script for news before its next task, however soon."""
    answer: Answer | None = None
    order: EncodingOrder | None = None
