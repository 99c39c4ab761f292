"""What a front end asks of its dispatcher, wherever the calls run."""

from __future__ import annotations

import abc
import contextlib
import sys
import threading
import time
from collections.abc import Iterable, Iterator
from typing import Any, Callable, NamedTuple

from lull._base.interruptible import InterruptSafeCondition, wait_interruptibly
from lull._jobs.call import Call, CallFuture, CallGroup, CallThread, cancel_futures
from lull._jobs.job_code import JobKey
from lull._jobs.open_job import OpenJob, job_registry
from lull._jobs.pieces import ItemSplitter
from lull._options.options import Options
from lull._progress.job_links import show_link
from lull._progress.resume_suggestion import resume_suggestion
from lull._receiving.receiver import Receiver
from lull._shipping.call_bundle import CallBundle, Invocation, Moment
from lull._shipping.call_seeds import Seed
from lull._shipping.captures import Capture
from lull._shipping.inheritance import Inheritance
from lull._shipping.session import JobNeeds, Session
from lull._transport.gateway import current_gateway


class WorkerSetup(NamedTuple):
    """The parameters of a process pool."""

    initializer: Callable[..., Any] | None = None
    initargs: Iterable[Any] = ()
    calls_max: int | None = None
    """An interpreter is replaced after this many calls or chunks."""
    processes: int | None = None
    context: Any = None
    """One of multiprocessing's."""


NO_SETUP = WorkerSetup()


class BaseDispatcher(abc.ABC):
    def __init__(self, options: Options, setup: WorkerSetup) -> None:
        if (start := setup.initializer) is not None and not callable(start):
            raise TypeError("initializer must be a callable")
        self.initializer = None if start is None else Invocation(start, tuple(setup.initargs), {})
        self.options, self._calls_max, self._gateway = options, setup.calls_max, current_gateway()
        self._session = Session(options, self._gateway)
        self.receiver = Receiver(self._session)
        self._files = self._session.files
        self.seed = None if options.seed is None else Seed(options.seed)
        self._owner = None if options.front_end.shares_jobs else object()

        self.encoding = threading.RLock()
        """Guards the bundles."""
        self._bundle: CallBundle | None = None
        self._inheritance: Inheritance | None = None
        self.splitter = ItemSplitter(lambda: options.is_local or self._gateway.has("itemPieces"))

        # Guards the rest.
        self._lock = threading.RLock()
        self._changed = InterruptSafeCondition(self._lock)
        self._unsettled: set[CallFuture] = set()
        self._holds, self._last_call_at = 0, 0.0
        self._is_closed = self._has_failure = False
        # Not Thread.join, after whose interruption Python before 3.13 exits without the thread.
        self._finished: threading.Event | None = None

    @abc.abstractmethod
    def create_future(self, group: CallGroup) -> CallFuture: ...

    @abc.abstractmethod
    def submit(self, call: Any) -> None: ...

    @abc.abstractmethod
    def _after_wait(self) -> None: ...

    def inherit(self) -> Inheritance | None:
        """First called when a process pool would fork."""
        if self._inheritance is None and self.options.front_end.inherits_globals:
            # With local processes, that time delays calls that could already run.
            self._inheritance = Inheritance(0.1 if self.options.is_local else 1)
        return self._inheritance

    def encode(self, invocation: Invocation, moment: Moment) -> tuple[CallBundle, bytes, Capture]:
        bundle = moment.pinned[0] if moment.pinned else self._bundle
        while bundle is None or (added := bundle.add(invocation, moment, self.inherit())) is None:
            bundle = self._bundle = CallBundle(invocation, self._session, self.initializer)
            moment.pinned = None
        return bundle, *added

    def refresh_files(self) -> None:
        """If no call is unfinished, later ones see the files as they are now."""
        with self._changed:
            if all(future.done() for future in self._unsettled):
                self._files.begin_stage()

    def renew(self) -> None:
        """Later calls get the current values of globals."""
        with self.encoding:
            self._bundle = None

    @contextlib.contextmanager
    def batching(self) -> Iterator[None]:
        """The calls made inside travel together, unless that takes long."""
        with self._changed:
            self._holds += 1
        try:
            yield
        finally:
            with self._changed:
                self._holds -= 1
                self._last_call_at = time.monotonic()
                if not self._holds:
                    self._changed.notify_all()

    def cancel_all(self, spares_running: bool = False) -> None:
        with self._changed:
            futures = list(self._unsettled)
        cancel_futures(futures, spares_running and not _is_interrupted())
        self.leave()

    def leave(self) -> None:
        """The script may be leaving the pool by an exception, and may then try again."""
        if _is_interrupted() or isinstance(sys.exc_info()[1], Exception):
            resume_suggestion.on_interruption()
            if _is_interrupted() or self._has_failure:
                self.receiver.abandon()

    @contextlib.contextmanager
    def blocking(self) -> Iterator[None]:
        """For a wait for all calls, which Ctrl-C cancels."""
        try:
            yield
        except KeyboardInterrupt:
            self.cancel_all()
            raise

    def wait(self) -> None:
        if not isinstance(threading.current_thread(), CallThread):
            with self.blocking():
                if finished := self._finished:
                    wait_interruptibly(finished.wait)
                self._after_wait()

    def close(self) -> None:
        with self._changed:
            self._is_closed = True

    def end(self) -> None:
        """For a loop or a graph, however it has ended."""
        self.cancel_all()
        self.wait()

    @property
    def code_bytes(self) -> int:
        return bundle.job.output.tell() if (bundle := self._bundle) else 0

    def send_batch(
        self, batch: list[Call], job: OpenJob | None, show: Callable[[str], None]
    ) -> OpenJob:
        """Appends it to `job` or to an idle one if it can. Returns the job that has it."""
        key = self._key(batch[0].bundle)
        job = job or job_registry.take(key, len(batch))
        if job is None or not job.append(key, batch):
            if job is not None:
                job.close()
            job = OpenJob(key, batch, self.options.is_local)
            if self.options.shows_links:
                show_link(self._gateway, job.id, show)
            if self.receiver.saved:
                self.receiver.saved.verify(self._files.workspace)
        return job

    def _key(self, bundle: CallBundle) -> JobKey:
        with self.encoding:
            bundle.update_code()
            workspace, prelude = self._files.workspace, bundle.prelude(self._calls_max)
            code, needs, snapshot = prelude + bundle.code, JobNeeds.of(bundle), bundle.snapshot
        # It may download packages, for which further calls must not wait.
        spec = self._session.spec(bundle.name, needs, code, workspace.files)
        # A function that joins a job later could not turn them on.
        if any(".checkpoint" in source for source in snapshot.sources):
            spec["checkpoints"] = True
        # Otherwise the contents are in the spec.
        versions = workspace.versions if self._files.is_strict else None
        context = prelude, self.options.forwarded.get("name"), versions
        return JobKey(self._gateway, self._owner, spec, snapshot, context)


def _is_interrupted() -> bool:
    return isinstance(sys.exc_info()[1], KeyboardInterrupt) or is_exiting_after_interrupt()


def is_exiting_after_interrupt() -> bool:
    is_interrupted = isinstance(getattr(sys, "last_value", None), KeyboardInterrupt)
    return is_interrupted and not threading.main_thread().is_alive()
