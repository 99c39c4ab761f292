"""Recomputes a sample of a job's items in a subprocess, which loads the job as a donor does."""

from __future__ import annotations

import atexit
import contextlib
import faulthandler
import io
import itertools
import math
import os
import pathlib
import pickle
import reprlib
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any, Callable, NamedTuple, NoReturn

from lull._base.function_names import function_name
from lull._checking.cross_check import LocalTask, awaited, run_of_module
from lull._checking.isolation import Isolation
from lull._checking.plain_forms import Omitted, plain_copy
from lull._checking.repeatability import Repeatability
from lull._protocol.call_context import CallContext, lacks_task
from lull._protocol.increments import split_code
from lull._protocol.job_args import JobArgs
from lull._shipping.bundle import JobContents
from lull._shipping.changed_variables import ChangedVariables
from lull._shipping.loader import Loader
from lull._values.budget import Budget
from lull._values.decoder import Decoder
from lull._values.msgpack import unpack

CHECK_SECONDS_MAX = 60
# Beyond this many calls, the sample grows only while they are quick and their results are small.
_SAMPLE_SIZE_MIN = 3
_QUICK_SECONDS = 5
_REPORTED_BYTES_MAX = 64 * 2**20
_OUT_OF_TIME = "the time ran out"
# This limit is more memory than a call can use on a donor.
_MEMORY_BYTES_MAX = 8 * 2**30


class CheckRequest(NamedTuple):
    contents: JobContents
    items: list[tuple[int, Any]]
    """The inputs to run again locally, as (number, input) pairs, serialized as for donors.

    If `are_calls` is set, each input is a pool's whole call, including its `CallContext`.
    """
    are_calls: bool = False
    initializer: int | None = None
    module_text: str | None = None
    args: bytes | None = None


class LocalOutcome(NamedTuple):
    label: str
    values: list[Any]
    """Plain copies of the call's result from two local runs, to compare with a donor's."""
    error: str | None = None


def recompute(request: CheckRequest, called_at: float, seconds: float) -> list[LocalOutcome | str]:
    """Recomputes the requested items in a subprocess, which runs for at most `seconds`.

    Returns, for each item, its outcome or the reason why it has none.
    """
    outcomes, deadline = [], time.monotonic() + seconds
    # If the subprocess ended early, its output stops partway.
    with contextlib.suppress(Exception):
        if seconds > 0:
            reports = io.BytesIO(_run_check_process(pickle.dumps((request, called_at, seconds))))
            for _ in request.items:
                outcomes.append(pickle.load(reports))
    reason = "the local process failed" if time.monotonic() < deadline else _OUT_OF_TIME
    return outcomes + [reason] * (len(request.items) - len(outcomes))


def _run_check_process(request: bytes) -> bytes:
    if hasattr(sys, "frozen"):
        raise OSError("sys.executable would start the application again.")
    path = [str(folder) for folder in sys.path]
    code = f"import sys; sys.path[:] = {path!a}; import {__name__} as m; m.serve_check()"
    options = ["-B", *["-O"] * sys.flags.optimize, f"-Xutf8={sys.flags.utf8_mode}"]
    windows_flags = ("BELOW_NORMAL_PRIORITY_CLASS", "CREATE_NO_WINDOW")
    process = subprocess.Popen(
        [sys.executable, *options, "-c", code],
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
        # This selects posix_spawn. Even a fork before exec hangs if a thread is in OpenBLAS.
        close_fds=sys.platform == "win32",
        creationflags=sum(getattr(subprocess, name, 0) for name in windows_flags),
    )
    atexit.register(process.kill)
    reports, _ = process.communicate(request)
    atexit.unregister(process.kill)
    return reports


class _LocalDecoder(Decoder):
    """A decoder for a job's items, which trusts its input because the user's script encoded it."""

    def __init__(self, loader: Loader) -> None:
        super().__init__(loader.objects)
        self._loader = loader

    def admit(self, tree: list[Any], encoded_bytes: int) -> Budget:
        return Budget(math.inf)

    def build(self, tag: str, parts: list[Any]) -> Any:
        if tag == "file-path":
            return pathlib.Path(parts[0])
        return self._loader.unpickle(parts[0]) if tag == "pickle" else super().build(tag, parts)


class _LocalJob:
    def __init__(self, request: CheckRequest) -> None:
        self._request, loader = request, Loader()
        loader.sources, loader.first_lines = request.contents.sources, request.contents.first_lines
        if request.contents.data:
            loader.unpickle(request.contents.data)
        self._decoder, self._entry_point = _LocalDecoder(loader), loader.entry_point
        args = request.args and self._decoder.decode(request.args)
        self._args = JobArgs(args, loader.objects.values())
        if request.module_text is not None:
            self._entry_point = run_of_module(request.module_text)
        self._changes = ChangedVariables(loader)
        if request.initializer is not None:
            self._changes.initialize(loader.objects[request.initializer])

    def prepare(self, number: int, encoded: Any) -> tuple[str, Callable[[], Any]]:
        """Decodes an item, and returns a label for messages and a function that makes the call.

        Each such function has its own copy of the arguments.
        """
        shortener = reprlib.Repr()
        shortener.maxstring, shortener.maxlevel = 60, 2
        if self._request.are_calls:
            context, call = split_code(encoded)
            self._changes.apply(CallContext(*unpack(context)).changes)
            item = self._decoder.decode(call)
            # For a chunk of calls, `kwargs` is None, and only the last call is recomputed.
            function, args, kwargs = (item[0], item[1][-1], {}) if item[2] is None else item
            texts = [shortener.repr(one) for one in args]
            texts += [f"{name}={shortener.repr(one)}" for name, one in kwargs.items()]
            label = f"{function_name(function, 'call')}({', '.join(texts):.200})"
            if lacks_task(function, args, kwargs):
                kwargs["task"] = LocalTask(number, None)
        else:
            item = self._decoder.unwrap(encoded)
            function, args, kwargs = (
                self._entry_point,
                (item, LocalTask(number, self._args.copy())),
                {},
            )
            label = f"item {number} ({shortener.repr(item)})"
        return label, lambda: _attempt(function, args, kwargs)


def _attempt(function: Any, args: Any, kwargs: Any) -> tuple[Any, str | None]:
    """Runs a call locally, and returns its result, simplified, and any arithmetic error."""
    try:
        value = awaited(function(*args, **kwargs))
    # Other exceptions propagate, because they may be caused by this machine's setup.
    except ArithmeticError as error:
        return Omitted("it fails in one of two runs"), f"{error!r:.200}"
    return plain_copy(value), None


def _local_outcomes(request: CheckRequest, called_at: float) -> Iterator[LocalOutcome | str]:
    """Yields each item's results from two local runs, or why a donor's result cannot be checked."""
    # A reason that also rules out all later items is yielded forever.
    contents = request.contents
    if "ctypes" in contents.modules:
        yield from itertools.repeat("it uses ctypes, whose effects cannot be withheld")
    isolation = Isolation(called_at)
    watcher = Repeatability({"job.py", "<string>", *contents.file_names})
    try:
        job = _LocalJob(request)
    except Exception as failure:
        yield from itertools.repeat(f"loading it here raises {failure!r:.200}")
    if isolation.doubt and request.initializer is not None:
        yield from itertools.repeat(isolation.doubt)
    watcher.on_load()
    isolation.doubt = None
    for number, item in request.items:
        try:
            (label, first), (_, second) = job.prepare(number, item), job.prepare(number, item)
            values, errors = zip(*watcher.run(first, second, before=isolation.begin_call))
            error = errors[0] if all(errors) else None
            outcome: LocalOutcome | str = LocalOutcome(label, [*values], error)
        except Exception as failure:
            outcome = f"here it raises {type(failure).__name__}"
        # Later calls are in doubt too, because this call may have cached what it saw.
        if doubt := isolation.doubt or watcher.doubt:
            yield from itertools.repeat(doubt)
        yield outcome


def serve_check() -> NoReturn:
    """Runs the checking subprocess: reads a request from stdin, and writes outcomes to stdout.

    It then exits at once, without running the exit handlers of the user's code or waiting for its
    threads.
    """
    try:
        request, called_at, seconds = pickle.load(sys.stdin.buffer)
        with open(os.dup(1), "wb") as reports:
            # What the code prints is discarded, like standard error.
            os.dup2(2, 1)
            _limit_resources(seconds)
            quick_until, size = time.monotonic() + _QUICK_SECONDS, 0
            for count, outcome in enumerate(_local_outcomes(request, called_at), 1):
                size += reports.write(pickle.dumps(outcome))
                reports.flush()
                is_cheap = time.monotonic() < quick_until and size < _REPORTED_BYTES_MAX
                if count == len(request.items) or not (is_cheap or count < _SAMPLE_SIZE_MIN):
                    break
            reports.write(pickle.dumps(_OUT_OF_TIME) * (len(request.items) - count))
    finally:
        os._exit(0)


def _limit_resources(seconds: float) -> None:
    # faulthandler's watchdog works even while compiled code runs, or after the script is killed.
    faulthandler.dump_traceback_later(seconds, exit=True)
    os.environ.update(MPLBACKEND="agg", OMP_NUM_THREADS="1", OPENBLAS_NUM_THREADS="1")
    if sys.platform != "win32":
        import resource

        os.nice(10)
        resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
        with contextlib.suppress(OSError, ValueError):
            pages = int(pathlib.Path("/proc/self/statm").read_text().split()[0])
            limit = pages * resource.getpagesize() + _MEMORY_BYTES_MAX
            resource.setrlimit(resource.RLIMIT_AS, (limit, limit))
