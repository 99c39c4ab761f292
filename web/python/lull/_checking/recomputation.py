"""Recomputes a sample, in a process of its own. It loads the job as a donor does."""

from __future__ import annotations

import atexit
import contextlib
import faulthandler
import functools
import inspect
import io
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
from lull._checking.cross_check import LocalTask, run_of_module
from lull._checking.isolation import Isolation
from lull._checking.repeatability import Repeatability, Unrepeatable
from lull._checking.snapshots import snapshot, stable_part
from lull._shipping.bundle import JobContents
from lull._shipping.loader import Loader
from lull._values.budget import Budget
from lull._values.decoder import Decoder

CHECK_SECONDS_MAX = 60
# Beyond this many calls, the sample grows only while they are quick.
_SAMPLE_SIZE_MIN = 3
_QUICK_SECONDS = 5
# More than a donor has.
_MEMORY_BYTES_MAX = 8 * 2**30


class CheckRequest(NamedTuple):
    contents: JobContents
    items: list[tuple[int, Any]]
    """Each with a number, in the gateway's form `encoded`."""
    are_calls: bool = False
    initializer: int | None = None
    module_text: str | None = None
    args: bytes | None = None


class LocalOutcome(NamedTuple):
    label: str
    value: Any
    """A snapshot."""
    error: str | None = None


def recompute(request: CheckRequest, called_at: float, seconds: float) -> list[LocalOutcome | str]:
    """For each item its outcome, or why it has none. It takes at most `seconds`."""
    outcomes, deadline = [], time.monotonic() + seconds
    # The reports end wherever the process has ended.
    with contextlib.suppress(Exception):
        if seconds > 0:
            reports = io.BytesIO(_run_check_process(pickle.dumps((request, called_at, seconds))))
            for _ in request.items:
                outcomes.append(pickle.load(reports))
    reason = "its process failed" if time.monotonic() < deadline else "its time ran out"
    return outcomes + [reason] * (len(request.items) - len(outcomes))


def _run_check_process(request: bytes) -> bytes:
    if hasattr(sys, "frozen"):
        raise OSError("sys.executable would start the application again.")
    path = [str(folder) for folder in sys.path]
    code = f"import sys; sys.path[:] = {path!a}; import {__name__} as m; m.serve_check()"
    flags = ["-B", *["-O"] * sys.flags.optimize, f"-Xutf8={sys.flags.utf8_mode}"]
    windows_flags = ("BELOW_NORMAL_PRIORITY_CLASS", "CREATE_NO_WINDOW")
    process = subprocess.Popen(
        [sys.executable, *flags, "-c", code],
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
    """For items, which this script itself has encoded."""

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
        self._args = request.args and self._decoder.decode(request.args)
        if request.module_text is not None:
            self._entry_point = run_of_module(request.module_text)
        if request.initializer is not None:
            loader.objects[request.initializer]()

    def prepare(self, number: int, encoded: Any) -> Callable[[], Any]:
        item = self._decoder.unwrap(encoded)
        if not self._request.are_calls:
            task = LocalTask(number, self._args)
            return lambda: snapshot(_awaited(self._entry_point(item, task)))
        function, args, kwargs = _last_call(*item)
        return lambda: snapshot(_awaited(function(*args, **kwargs)))

    def label(self, number: int, encoded: Any) -> str:
        item, shortener = self._decoder.unwrap(encoded), reprlib.Repr()
        shortener.maxstring, shortener.maxlevel = 60, 2
        if not self._request.are_calls:
            return f"item {number} ({shortener.repr(item)})"
        function, args, kwargs = _last_call(*item)
        texts = [shortener.repr(one) for one in args]
        texts += [f"{name}={shortener.repr(one)}" for name, one in kwargs.items()]
        return f"{function_name(function, 'call')}({', '.join(texts):.200})"


def _awaited(value: Any) -> Any:
    """In this thread, where the profiler sees it."""
    if not inspect.iscoroutine(value):
        return value
    import asyncio

    return asyncio.run(value)


def _last_call(function: Any, args: Any, kwargs: Any) -> tuple[Any, Any, dict[str, Any]]:
    """A chunk has no `kwargs`."""
    return (function, args[-1], {}) if kwargs is None else (function, args, kwargs)


def _local_outcomes(request: CheckRequest, began_at: float) -> Iterator[LocalOutcome | str]:
    if "ctypes" in request.contents.modules:
        return
    isolation = Isolation(began_at)
    job = _LocalJob(request)
    if isolation.has_misled and request.initializer is not None:
        return
    repeatability = Repeatability(
        {"job.py", "<string>", *request.contents.file_names}, request.contents.has_generators
    )
    quick_until = time.monotonic() + _QUICK_SECONDS
    for count, (number, item) in enumerate(request.items):
        if count >= _SAMPLE_SIZE_MIN and time.monotonic() > quick_until:
            return
        isolation.has_misled = False
        try:
            values = repeatability.run_twice(
                functools.partial(_attempt, job, isolation, number, item)
            )
        except Unrepeatable:
            return
        except Exception:
            # This machine may lack a package or a file, or have another version.
            yield "they fail here"
            continue
        # The call may have left what it saw to later ones.
        if isolation.has_misled:
            return
        value, error = stable_part(*values)
        yield LocalOutcome(job.label(number, item), value, error)


def _attempt(
    job: _LocalJob, isolation: Isolation, number: int, item: Any
) -> Callable[[], list[Any]]:
    call = job.prepare(number, item)
    isolation.begin_call()

    def attempt() -> list[Any]:
        try:
            return [call(), None]
        except ArithmeticError as error:
            return [..., f"{error!r:.200}"]

    return attempt


def serve_check() -> NoReturn:
    """The whole life of the process. It skips the code's exit handlers and threads."""
    try:
        request, called_at, seconds = pickle.load(sys.stdin.buffer)
        with open(os.dup(1), "wb") as reports:
            # What the code prints is discarded, like standard error.
            os.dup2(2, 1)
            _limit_resources(seconds)
            for outcome in _local_outcomes(request, called_at):
                pickle.dump(outcome, reports)
                reports.flush()
    finally:
        os._exit(0)


def _limit_resources(seconds: float) -> None:
    # Its watchdog works even while compiled code runs, and after the script is killed.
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
