"""The life of a local process: it runs one call at a time, until the script ends."""

from __future__ import annotations

import _thread
import contextlib
import functools
import os
import pickle
import signal
import sys
import threading
import time
import traceback
import types
from typing import Any, Callable

from lull._base.errors import LullError, is_lull_module
from lull._checking.cross_check import LocalTask
from lull._local.messages import (
    Assignment,
    Channel,
    CodeUpdate,
    Printed,
    Reply,
    Scope,
)
from lull._local.pickles import dump_local, find_cloudpickle, load_local, numbered_roots
from lull._local.worker_files import FileUse, unseen_readers, watch_files
from lull._local.worker_loader import NativeLoader
from lull._local.worker_output import ForwardedOutput
from lull._local.worker_streams import LocalStreams, StreamScope
from lull._protocol.call_context import lacks_task, with_item_task
from lull._protocol.row_failure import RowFailure
from lull._shipping.call_bundle import Invocation
from lull._shipping.changed_variables import ChangedVariables

_PARENT_POLL_SECONDS = 0.5


class _LocalWorker:
    def __init__(self, channel: Any, objects: dict[int, Any]) -> None:
        self._channel, self._sending, self._is_heard = channel, threading.RLock(), False
        self._output, self._streams = (
            ForwardedOutput(self._send),
            LocalStreams(True, lambda _: None),
        )
        self._loader = NativeLoader()
        self._changes = ChangedVariables(self._loader)
        self._loader.objects.update(objects)
        self._numbers: dict[int, int] = {}
        self._failure: Reply | None = None
        self._reports_files, self._early_reads = False, list[FileUse]()
        self._watch_once = functools.cache(functools.partial(watch_files, self._report_use))
        if hasattr(os, "register_at_fork"):
            os.register_at_fork(after_in_child=self._leave_child)

    def report_files(self, is_on: bool) -> None:
        self._reports_files = is_on
        if is_on:
            self._watch_once()

    def initialize(self, initializer: Callable[[], Any]) -> None:
        self._streams.before_initializer(initializer)
        try:
            self._changes.initialize(initializer)
        except BaseException as error:
            self._failure = self._raised(broken_pool(f"The initializer failed: {error!r}"))
        self._output.flush()

    def serve(self) -> None:
        with contextlib.suppress(EOFError, OSError):
            while assignment := pickle.loads(self._channel.recv_bytes()):
                self._is_heard = True
                reply = self._reply_to(assignment)
                self._output.flush()
                with self._sending:
                    self._send(reply)
                    self._is_heard = False
                del assignment, reply

    def _send(self, message: FileUse | Printed | Reply) -> bool:
        with self._sending:
            if self._is_heard:
                self._channel.send_bytes(pickle.dumps(message))
            return self._is_heard

    def _report_use(self, use: FileUse) -> None:
        if not self._reports_files:
            return
        with self._sending:
            if not self._send(use):
                # Those of a fork's initializer count for the first call.
                self._early_reads += [use] if use.kind in ("read", "unseen") else []
            elif refusal := pickle.loads(self._channel.recv_bytes()):
                raise LullError(refusal, "refused")

    def _leave_child(self) -> None:
        """A process that a call forks must not share its numbers, nor hide this one's death."""
        self._sending, self._is_heard = threading.RLock(), False
        self._streams.end_call()
        self._channel.close()

    def _reply_to(self, assignment: Assignment) -> Reply:
        began_at = time.perf_counter()
        try:
            self.report_files(assignment.resumes)
            while self._early_reads:
                self._report_use(self._early_reads.pop())
            if assignment.code:
                self._load(assignment.code)
            if self._failure:
                return self._failure
            if assignment.scope:
                self._enter(assignment.scope)
            if assignment.streams:
                self._streams.begin_call(assignment.streams, assignment.resumes)
            call = load_local(assignment.call, self._objects)
            began_at = time.perf_counter()
            value = self._call(*call)
            seconds = time.perf_counter() - began_at
            for use in unseen_readers() if assignment.resumes else ():
                self._report_use(use)
            return Reply(self._dump_result(value), "", seconds, tuple(self._streams.drawn()))
        except BaseException as error:
            return self._raised(error)._replace(seconds=time.perf_counter() - began_at)
        finally:
            self._streams.end_call()

    def _load(self, code: CodeUpdate) -> None:
        # Code loads on top of the variables as the bundle has them.
        self._changes.apply([])
        if code.is_new:
            self._loader.unload()
            self._loader, self._failure = NativeLoader(), None
            self._changes = ChangedVariables(self._loader)
        try:
            self._loader.update(code)
        except BaseException as error:
            self._failure = self._failure or self._raised(error)
        else:
            if code.is_new and code.initializer is not None:
                self.initialize(self._loader.objects[code.initializer])

    def _enter(self, scope: Scope) -> None:
        self._changes.apply(scope.changes)
        roots = numbered_roots(load_local(scope.roots, known := self._loader.objects))
        self._objects, self._catches_errors = {**known, **roots}, scope.catches_errors
        self._numbers = {id(one): number for number, one in self._objects.items()}
        own = StreamScope(scope.generators, scope.digests, scope.uses_numpy, scope.has_seed)
        self._streams.enter(own, roots, known.values())

    def _call(self, function: Any, args: tuple[Any, ...], kwargs: dict[str, Any] | None) -> Any:
        first_args = args[0] if kwargs is None and args else args
        if lacks_task(function, first_args, kwargs or ()):
            function = functools.partial(function, task=LocalTask(0, None))
        function = with_item_task(function, first_args, LocalTask)
        if kwargs is not None:
            return _awaited(function(*args, **kwargs))
        values: list[Any] = []
        seeded_rows = self._streams.rows
        # For trivial functions, each further call per row would show.
        for at, row in enumerate(args):
            if 0 < at < seeded_rows:
                self._streams.begin_row(at)
            try:
                value = function(*row)
                values.append(_awaited(value) if type(value) is types.CoroutineType else value)
            except Exception as error:
                if not self._catches_errors:
                    raise
                values.append(RowFailure(type(error).__name__, str(error), _own_traceback()))
        return values

    def _dump_result(self, value: Any) -> bytes:
        try:
            return self._dump(value)
        except Exception:
            if not self._catches_errors:
                raise
        for at, row in enumerate(value):
            try:
                self._dump(row)
            except Exception as error:
                value[at] = RowFailure("ResultError", str(error), "")
        return self._dump(value)

    def _dump(self, value: Any) -> bytes:
        try:
            return dump_local(value, self._numbers)
        except (AttributeError, TypeError, pickle.PicklingError):
            if (cloudpickle := find_cloudpickle()) is None:
                raise
            return bytes(cloudpickle.dumps(value))

    def _raised(self, error: BaseException) -> Reply:
        text = _own_traceback()
        try:
            return Reply(self._dump(error), text)
        except Exception as failure:
            return Reply(self._dump(LullError(f"{error!r} cannot be returned: {failure}")), text)


def broken_pool(message: str) -> Exception:
    # Imported late, because it loads multiprocessing.
    from concurrent.futures.process import BrokenProcessPool

    return BrokenProcessPool(message)


def _awaited(value: Any) -> Any:
    if type(value) is not types.CoroutineType:
        return value
    import asyncio

    return asyncio.run(value)


def _own_traceback() -> str:
    """Of the current exception, from the user's first frame on."""
    kind, error, frames = sys.exc_info()
    while (
        frames and frames.tb_next and is_lull_module(frames.tb_frame.f_globals.get("__name__", ""))
    ):
        frames = frames.tb_next
    return "".join(traceback.format_exception(kind, error, frames))


def _follow_script(wait_for_its_end: Callable[[], Any]) -> None:
    """The script decides what Ctrl-C means. Unlike SIG_IGN, a handler is not inherited."""
    signal.signal(signal.SIGINT, lambda *_: None)
    # Not of `threading`, which makes libraries think that a fork is unsafe.
    _thread.start_new_thread(lambda: (wait_for_its_end(), os._exit(1)), ())


def serve_child(
    context: Any,
    channel: Any,
    initializer: Invocation | None,
    objects: dict[int, Any],
    is_daemon: bool,
    reports_files: bool,
) -> None:
    """In a process that this context of multiprocessing has started."""
    _follow_script(context.parent_process().join)
    context.current_process().daemon = is_daemon
    worker = _LocalWorker(channel, objects)
    worker.report_files(reports_files)
    if initializer is not None:
        worker.initialize(functools.partial(initializer.function, *initializer.args))
    worker.serve()


def serve_fresh(script_id: int) -> None:
    """In a new interpreter, whose standard input and output are the channel."""
    import multiprocessing.spawn

    _follow_script(functools.partial(_wait_for_process, script_id))
    channel = Channel(os.fdopen(os.dup(0), "rb"), os.fdopen(os.dup(1), "wb"))
    os.dup2(os.open(os.devnull, os.O_RDONLY), 0)
    preparation, stdout = pickle.loads(channel.recv_bytes())
    os.dup2(stdout, 1)
    worker, process = _LocalWorker(channel, {}), multiprocessing.current_process()
    vars(process)["_inheriting"] = True
    multiprocessing.spawn.prepare(preparation)
    del vars(process)["_inheriting"]
    vars(sys.modules["__main__"]).setdefault("__file__", preparation["file"])
    worker.serve()


def _wait_for_process(id: int) -> None:
    if sys.platform == "win32":
        import _winapi

        handle = _winapi.OpenProcess(_winapi.SYNCHRONIZE, False, id)
        _winapi.WaitForSingleObject(handle, _winapi.INFINITE)
    else:
        while os.getppid() == id:
            time.sleep(_PARENT_POLL_SECONDS)
