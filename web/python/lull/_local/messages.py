"""Defines the messages between the script and the workers of its pools."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from lull._jobs.job_code import BundleCode
from lull._jobs.pieces import SplitItem
from lull._local.worker_streams import StreamScope
from lull._options.options import Options
from lull._protocol.call_context import PackedKeys


class Packed(NamedTuple):
    """The calls of one task, pickled by Lull instead of by the standard pool.

    Lull pickles calls itself to send their code by value, to give each call its own random seeds,
    or to support `resume=`.
    """

    route: int
    extent: int
    """How many bytes of the user's pickled code a worker must have loaded to run these calls.

    That code is sent separately, and grows as the script submits further functions.
    """
    roots: bytes
    """A pickle of the functions and classes that the calls use.

    The pickle in the field `calls` contains only an index for each of them.
    """
    calls: Any
    """The pickled calls, as `bytes` in a worker and as a `SpooledPickle` in the script."""
    keys: PackedKeys | None
    arrays: list[Any]
    """The calls' large array arguments, which joblib shares with workers through memory maps."""


class PackedResult(NamedTuple):
    """A task's result or exception, pickled by Lull in a worker.

    `data` is empty if the script already has the result, as it does with `resume=`.
    """

    data: bytes = b""
    traceback: str = ""
    """The formatted traceback if the task failed, in which case `data` is the pickled exception."""


class Scope(NamedTuple):
    """The settings, such as for random seeds and `resume=`, with which a worker runs some tasks."""

    streams: StreamScope
    changes: list[bytes]
    catches_errors: bool
    """Whether a chunk's other calls still run after one raises. That one returns a `RowFailure`."""
    resumes: bool
    needs_helper: bool = False
    """Whether the pool's own workers pass the tasks on to the processes of an extra pool."""


class CodeUpdate(NamedTuple):
    """The user's code that a worker has yet to load, and the settings that go with it."""

    is_new: bool
    extent: int
    sources: list[str]
    pickles: bytes
    first_lines: list[int]
    paths: dict[str, str]
    """Maps each source file's name in the sent code to the file's real path on this machine."""
    importable: set[str]
    """The modules that the script has finished importing, which a worker may import too."""
    initializer: int | None = None
    warning_filters: Sequence[tuple[Any, ...]] = ()
    logging: Mapping[str, Any] = {}
    is_patch: bool = False
    """Whether the code goes into the worker's own modules, instead of into a copy of them."""


class Printed(NamedTuple):
    """Bytes that a worker has written to "stdout" or "stderr"."""

    stream: str
    data: bytes


class EncodingOrder(NamedTuple):
    """A request from the script that a local worker serialize some waiting calls for donors.

    The script cannot do it, because a worker's global variables may differ from the script's.
    """

    calls: bytes
    """The calls to prepare for donors, as consecutive pickles of tuples `(body, start, end)`.

    Each tuple stands for one task's calls from index `start` up to `end`. `body` is either a
    `Packed` with all of the task's calls, or a `Calls` with only that range.
    """
    options: Options
    wheel_names: list[str]
    folder: str
    """The path, on this machine, of the working folder in which the pool was created.

    The worker refuses the order if its own working folder differs, because a relative path would
    then mean different files to it and to donors.
    """
    cells: dict[str, Any]
    """The entries of `linecache` that have no file, such as the cells of a notebook."""
    seconds_max: float


class Precondition(NamedTuple):
    """A record of the variables, arguments and random seeds that a donor got for some calls.

    A local worker uses the donor's result only if its own variables and arguments are the same.
    """

    variables: dict[str, bytes]
    arguments: bytes
    # The order is that of `State.definitions`, which also has sentinels. An object that donors were
    # not sent has None.
    numbers: list[int | None]
    """The ids by which a donor's result names the user's functions and classes.

    A result may hold an instance of the user's class, but only the class's id is sent back.
    """
    file_aliases: dict[str, str]
    context: bytes
    """The serialized seeds for the donor's random generators."""


class EncodedCalls(NamedTuple):
    """Waiting calls that a local worker has serialized for donors, and the code that they need."""

    code: BundleCode
    items: list[tuple[SplitItem, Precondition]]
    """The data to send to donors for each range of calls, with digests of the values in it.

    There may be fewer ranges than the script asked for, because of limits on time and size.
    """
    seconds: float


class Answer(NamedTuple):
    """A donor's result for a range of a task's calls, as the script passes it to a worker.

    The range begins at the call that the worker is about to run, and ends before index `end`.
    """

    end: int
    line: dict[str, Any]
    precondition: Precondition
    may_unpickle: bool
    outputs: list[str]


class PollReply(NamedTuple):
    """The script's reply when a worker checks in before running a call.

    It may cancel the task, deliver a donor's result, or have the worker serialize calls for donors.
    """

    is_cancelled: bool = False
    next_stop: int | None = None
    """The index of the next call for which the worker must ask whether a donor has the result."""
    wants_next_task: bool = False
    """Whether the worker must ask the script for donors' results as its next task begins."""
    answer: Answer | None = None
    order: EncodingOrder | None = None
