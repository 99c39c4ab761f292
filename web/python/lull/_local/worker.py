"""Runs tasks inside a pool's worker process, and polls the script for donors' results.

The standard pool still starts the worker, sends it tasks and collects its results.
"""

from __future__ import annotations

import contextlib
import copyreg
import functools
import inspect
import os
import pickle
import time
import types
from collections.abc import Mapping
from typing import Any, Callable, cast

from lull._base.errors import LullError, broken_pool, cancellation
from lull._local.calls import Calls
from lull._local.link import Endpoint, Link
from lull._local.messages import EncodingOrder, Packed, PackedResult, PollReply, Printed
from lull._local.script_requests import ScriptRequests
from lull._local.worker_answers import AnswerJudge
from lull._local.worker_code import WorkerCode
from lull._local.worker_encoding import encode_order
from lull._local.worker_files import FileUse, observing_uses, take_collected_uses, watch_files
from lull._local.worker_output import ForwardedOutput
from lull._local.worker_status import WorkerStatus
from lull._local.worker_streams import LocalStreams
from lull._shipping.pickler import is_importable
from lull._traces.state import StateReader
from lull._values.numbered_pickles import reduce_exception

# A poll takes about a hundredth of this interval.
_WORKER_POLL_SECONDS = 0.05
# Quick calls run in slices, because reading the clock for each would slow them down.
_SLICE_SECONDS_MAX = 0.001
_SLICE_ROWS_MAX = 64

_workers: dict[int, PoolWorker] = {}
"""The `PoolWorker` of each process id, so that a worker's fork does not use its parent's."""


class PoolWorker:
    """Runs tasks in one worker process, and skips the calls for which a donor's result is usable.

    If the process was forked so that it would inherit some code, `inherited` maps the numbers used
    in pickles to that code's functions and classes. It is None unless the process belongs to an
    extra pool, to which the usual workers pass tasks on.
    """

    _script: ScriptRequests
    """The proxy through which this worker calls the script's process. `link_to` sets it."""

    def __init__(
        self, status: WorkerStatus | None = None, inherited: Mapping[int, object] | None = None
    ):
        self.status, self._is_helper = status, inherited is not None
        self.code = WorkerCode(inherited or {}, self.run_initializer)
        self._streams: LocalStreams | None = None
        self._reader: StateReader | None = None
        self._last_function: object = None
        self._output: ForwardedOutput | None = None
        self._endpoint: Endpoint | None = None
        self._task = self.tasks_run = 0
        self._reply, self._polled_at = PollReply(), time.perf_counter()
        self._unreported_rows, self._unreported_seconds = 0, 0.0
        self._early_uses: list[FileUse] | None = None
        """The files read between tasks, which `resume=` treats as inputs of the next task.

        They include those that the initializer has read. This is None without `resume=`.
        """
        self.failure: Exception | None = None
        """The error of the pool's initializer, with which every task then fails."""
        _workers[os.getpid()] = self

    def link_to(self, endpoint: Endpoint) -> ScriptRequests:
        if self._endpoint != endpoint:
            self._script = cast(ScriptRequests, Link(endpoint))
            self._endpoint, self._reply = endpoint, PollReply(wants_next_task=True)
            self.code.leave()
        return self._script

    def prepare(self, has_streams: bool, is_explicit: bool, resumes: bool) -> LocalStreams:
        """Sets up this worker's optional features, and returns the seeder of its random generators.

        `has_streams` gives each call its own random seeds, and `resumes` reports the files that
        calls use, for `resume=`. `is_explicit` means that the user opted in to Lull's pool
        behavior, as with `local=True`. Part of that is forwarding the worker's printed text to the
        script.
        """
        if self._streams is None or has_streams != self._streams.has_streams:
            self._streams = LocalStreams(has_streams)
        if is_explicit and self._output is None:
            self._output = ForwardedOutput(self._forward)
        if resumes and self._early_uses is None:
            self._early_uses = []
            watch_files(self._report_use)
        return self._streams

    def run_initializer(self, initializer: Callable[[], object]) -> None:
        assert self._streams
        try:
            self._streams.run_initializer(initializer)
        except (Exception, SystemExit) as error:
            raise broken_pool(f"The initializer failed: {error!r}") from error

    def run(self, task: int, *body: Any) -> object:
        self.tasks_run += 1
        self._task = task
        try:
            if type(body[0]) is Packed:
                return self._run_packed(body[0])
            if self.failure:
                raise self.failure
            self.code.leave()
            streams, calls = self.prepare(False, False, False), Calls(*body)
            streams.begin_call(None, False)
            return self._run_rows(calls, calls.run)
        except Exception as error:
            _make_loadable(error)
            raise
        finally:
            self._task = 0

    def _run_packed(self, packed: Packed) -> PackedResult:
        script, code, is_saving = self._script, self.code, False
        try:
            if code.lacks(packed):
                scope, update = script.route(self._task, self._is_helper)
                self.prepare(packed.keys is not None, True, scope.resumes)
                self._reader = None
                code.follow(packed.route, scope, update)
            if code.scope.needs_helper and not self._is_helper:
                return script.run_in_helper(self._task)
            if code.scope.resumes and not (is_saving := script.begin_saved(self._task)):
                return PackedResult()
            result = code.pack_result(self._compute(packed))
        except BaseException as error:
            result = code.pack_error(error)
        finally:
            if self._output:
                self._output.flush()
        if not is_saving:
            return result
        assert self._streams
        script.end_saved(result, self._streams.drawn(), take_collected_uses())
        return PackedResult()

    def _compute(self, packed: Packed) -> object:
        code, streams = self.code, self._streams
        assert streams
        if self.failure:
            raise self.failure
        while code.scope.resumes and self._early_uses:
            self._report_use(self._early_uses.pop())
        if code.enter(packed) and packed.keys:
            streams.enter(code.scope.streams, code.roots, code.others)
        streams.begin_call(packed.keys, code.scope.resumes)
        try:
            calls = code.unpack(packed)
            return self._run_rows(calls, code.runner(calls))
        finally:
            streams.end_call()

    def _run_rows(self, calls: Calls, run: Callable[[int, int], list[object]]) -> object:
        values, size, count, streams = list[object](), 1, len(calls.rows), self._streams
        assert streams
        stop = 0 if self._reply.wants_next_task else count
        if calls.function is not self._last_function:
            self._reader, self._last_function = None, _if_named(calls.function)
        while (row := len(values)) < count:
            if row >= stop or time.perf_counter() - self._polled_at > _WORKER_POLL_SECONDS:
                with observing_uses(False):
                    settled = self._poll_for_answer(calls, row, run)
                stop = self._reply.next_stop or count
                if settled:
                    values += settled
                    continue
            before = self._unreported_seconds
            values += self._run_slice(run, row, min(row + size, stop))
            is_quick = 0 < self._unreported_seconds - before < _SLICE_SECONDS_MAX
            size = min(2 * size, _SLICE_ROWS_MAX) if is_quick else 1
            if self._unreported_seconds > _WORKER_POLL_SECONDS:
                self._report_work()
        return calls.result(values)

    def _poll_for_answer(
        self, calls: Calls, row: int, run: Callable[[int, int], list[object]]
    ) -> list[object] | None:
        """Returns a donor's results for the task's calls from index `row` on, if available.

        Returns None if there are no usable ones, and this worker must run the call itself.
        """
        self._poll(row)
        if not (answer := self._reply.answer):
            return None
        assert self._streams
        rerun = observing_uses(True)(functools.partial(self._run_slice, run, row, answer.end))
        judge = AnswerJudge(self._script, self._task, calls, self._streams)
        return judge.settle(answer, row, self._state_reader(), rerun)

    def _run_slice(
        self, run: Callable[[int, int], list[object]], start: int, end: int
    ) -> list[object]:
        streams, began_at, self._reader = self._streams, time.perf_counter(), None
        assert streams
        values = []
        for row in range(start, min(end, streams.rows)):
            if row:
                streams.begin_row(row)
            values += run(row, row + 1)
        if start + len(values) < end:
            values += run(start + len(values), end)
        self._unreported_rows += end - start
        self._unreported_seconds += time.perf_counter() - began_at
        return values

    def _state_reader(self) -> StateReader:
        """Returns the object that hashes this worker's variables.

        The object caches its hashes, so it is replaced after any call has run.
        """
        assert self._streams
        self._reader = self._reader or StateReader(self._streams.managed_ids())
        return self._reader

    def _poll(self, row: int) -> None:
        self._reply = PollReply()
        if self._unreported_rows:
            self._report_work()
        # Without the script, the pool still works as the standard one does.
        with contextlib.suppress(EOFError, OSError):
            self._reply = self._script.poll(self._task, row)
            if order := self._reply.order:
                self._reply = self._reply._replace(order=None)
                self._encode(order)
        self._polled_at = time.perf_counter()
        if self._reply.is_cancelled:
            raise cancellation()

    def _report_work(self) -> None:
        with contextlib.suppress(EOFError, OSError):
            self._script.report_work(self._task, self._unreported_rows, self._unreported_seconds)
        self._unreported_rows, self._unreported_seconds = 0, 0.0

    def _encode(self, order: EncodingOrder) -> None:
        assert self._streams
        try:
            encoded = encode_order(order, self.code, self._streams, self._state_reader())
        except Exception as error:
            self._script.keep_local(self._task, str(error))
        else:
            self._script.offer(encoded)

    def _forward(self, printed: Printed) -> bool:
        if is_heard := bool(self._task) and _workers.get(os.getpid()) is self:
            with contextlib.suppress(EOFError, OSError):
                self._script.print(printed)
        return is_heard

    def _report_use(self, use: FileUse) -> None:
        if _workers.get(os.getpid()) is not self or self._early_uses is None:
            return
        if not (self._task and (refusal := self._script.permit(use)) is not None):
            # What the initializer has read counts for the next call.
            self._early_uses += [use] if use.kind not in ("write", "append") else []
        elif refusal:
            raise LullError(refusal, "refused")


def open_task(task: int, address: str, key: bytes) -> Callable[..., object]:
    """Returns the function that runs a task in a worker. Unpickling a `Task` calls this.

    It also writes the task's id to shared memory. The script then knows which task to fail, even if
    the worker crashes while unpickling the arguments.
    """
    if (worker := _workers.get(os.getpid())) and worker.status:
        worker.status.claim(task)
    return functools.partial(_run_task, task, Endpoint(address, key))


def _run_task(task: int, endpoint: Endpoint, *body: Any) -> object:
    worker = _workers.get(os.getpid()) or PoolWorker()
    worker.link_to(endpoint)
    return worker.run(task, *body)


def _if_named(function: Callable[..., object]) -> object:
    """Returns the function if it can be imported by name, and otherwise None.

    The worker may keep a reference only to an importable function. Any other is a copy that came
    with a task, and must be freed with that task.
    """
    return function if type(function) is types.FunctionType and is_importable(function) else None


def _make_loadable(error: Exception) -> None:
    """Makes an exception survive pickling even if its `__init__` does not accept its `args`.

    A standard pool hangs or breaks when it fails to unpickle such an exception.
    """
    kind = type(error)
    if kind.__reduce__ is BaseException.__reduce__ and inspect.isfunction(kind.__init__):
        try:
            pickle.loads(pickle.dumps(error))
        except TypeError:
            copyreg.pickle(kind, reduce_exception)
        except Exception:
            pass  # The pool reports that itself.
