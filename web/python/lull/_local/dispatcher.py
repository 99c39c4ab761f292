"""Runs calls in local processes, in order, unless a donor has returned them first."""

from __future__ import annotations

import concurrent.futures
import contextlib
import functools
import os
import sys
import threading
import weakref
from collections.abc import Iterable
from typing import Any, Callable

from lull._base.errors import RemoteTraceback, printable
from lull._base.interruptible import wait_interruptibly
from lull._jobs.base_dispatcher import (
    NO_SETUP,
    BaseDispatcher,
    WorkerSetup,
    is_exiting_after_interrupt,
)
from lull._jobs.call import CallFuture, CallGroup, CallThread
from lull._jobs.dispatcher import Dispatcher
from lull._jobs.request import Request
from lull._local.backlog import Backlog, LocalCall, LocalFuture
from lull._local.messages import Assignment, Printed, Reply
from lull._local.offers import Offers
from lull._local.payoff import Payoff, shared_payoff
from lull._local.pickles import load_local
from lull._local.request import LocalParts, LocalRequest
from lull._local.routes import Router
from lull._local.spool import SPOOL_MEMORY_BYTES, Spool
from lull._local.tally import Tally
from lull._local.verification import Verifier
from lull._options.options import Options
from lull._progress.display import Display
from lull._receiving.result_decoder import Outcome
from lull._receiving.saved_call import SavedCall
from lull._shipping.inheritance import Inheritance
from lull._shipping.local_limits import LocalLimits

_REVIEW_SECONDS = 0.2
# A script that submits quick calls one by one should not start a thread for each.
_SLOT_LINGER_SECONDS = 0.05
_FLUSH_SECONDS_MAX = 1
_WAITING_CREWS_MAX = 16


class LocalDispatcher(BaseDispatcher):
    """A slot is a thread that waits for one process. Another thread watches over all calls."""

    def __init__(self, options: Options, setup: WorkerSetup = NO_SETUP) -> None:
        super().__init__(options, setup)
        self._processes = count = options.processes or setup.processes or _usable_cores()
        self.router = Router(self, count, setup.context)
        self._backlog = Backlog(self._changed, count)
        self._session.local_limits = LocalLimits(self.router.can_fork)
        self._tally = Tally(count, is_quiet=not options.shows_links)
        self._report = weakref.finalize(self, self._tally.report)
        shares_jobs = options.front_end.shares_jobs
        self._payoff = shared_payoff(self._gateway, count) if shares_jobs else Payoff(count)
        self._parts = LocalParts(self.router, self._backlog, Spool(), self._tally, self._payoff, {})
        self._verifier = Verifier(self._session, self._parts, self._deliver_donated)
        self._offers = Offers(self, self._parts, self._verifier)
        self._has_work, self._is_drained = (threading.Condition(self._lock) for _ in range(2))
        # As in a process pool, the callbacks of futures run one at a time.
        self._delivering = threading.RLock()
        self._slots, self._is_watched = 0, False

    def request(self, *inputs: Iterable[Any]) -> Request:
        self._wait_for_undoing()
        with self.encoding:
            self.inherit()
        # A request may fork processes of its own. Running calls may need the script to go on.
        with self._changed:
            crews, limit = self.router.crews, self._processes + _WAITING_CREWS_MAX
            self._changed.wait_for(lambda: len(crews) <= limit or not self._backlog.queue, 1)
        return LocalRequest(self, self._parts, *inputs)

    def inherit(self) -> Inheritance | None:
        if self._inheritance is None and not self._is_closed:
            self.router.fork()
        return super().inherit()

    def create_future(self, group: CallGroup) -> CallFuture:
        return LocalFuture(group, self._on_settled)

    def submit(self, call: LocalCall) -> None:
        with self._changed:
            if self._is_closed:
                raise RuntimeError("cannot schedule new futures after shutdown")
            if not self._is_watched:
                self._start_watching()
            if self._slots < min(self._processes, len(self._unsettled) + 1):
                CallThread(target=self._serve, name="lull-slot", daemon=True).start()
                self._slots += 1
            call.future.add_done_callback(functools.partial(self._on_done, weakref.ref(call)))
            if not call.future.cancelled():
                self._unsettled.add(call.future)
                self._tally.submitted += call.rows
                self._backlog.add(call)
                self._has_work.notify()

    def wait_for_room(self) -> None:
        """Bounds the memory of waiting calls."""
        backlog = self._backlog
        with self._changed:
            while backlog.size > SPOOL_MEMORY_BYTES and len(backlog.queue) > self._processes:
                self._changed.wait()

    def cancel_all(self, spares_running: bool = False) -> None:
        super().cancel_all(spares_running)
        # One may be stuck in its initializer.
        for crew in () if spares_running or not self._is_closed else list(self.router.crews):
            crew.kill()
        self._wait_for_undoing()

    def _wait_for_undoing(self) -> None:
        """Of what cancelled calls wrote, before the script exits or tries again."""
        if self.receiver.saved and not isinstance(threading.current_thread(), CallThread):
            self.receiver.saved.ledger.wait_for_cancelled()

    def close(self) -> None:
        super().close()
        self._end_if_done()

    def end(self) -> None:
        super().end()
        self.close()
        self.wait()

    def _after_wait(self) -> None:
        if self._is_closed:
            self._end_if_done()
            for crew in list(self.router.crews):
                wait_interruptibly(crew.join)
            self._offers.flush(_FLUSH_SECONDS_MAX)
            if sys.exc_info()[1] is None:
                self._report()
            self._report.detach()

    def _end_if_done(self) -> None:
        if self._is_closed and not self._unsettled:
            self._offers.close()
            for crew in list(self.router.crews):
                crew.close()

    def _start_watching(self) -> None:
        arguments = self._tally.begin_display(self.options.has_bar), (finished := threading.Event())
        is_daemon = self.options.front_end.is_daemon
        CallThread(target=self._watch, args=arguments, name="lull-calls", daemon=is_daemon).start()
        self._finished, self._is_watched = finished, True

    def _watch(self, display: Display, finished: threading.Event) -> None:
        try:
            with display:
                # The first review comes early, because a round may be short.
                seconds = _REVIEW_SECONDS / 10
                while not self._drains_within(seconds):
                    seconds = _REVIEW_SECONDS
                    if is_exiting_after_interrupt():
                        self.cancel_all()
                    self._offers.review()
            self._offers.review()
            self._end_if_done()
        finally:
            finished.set()

    def _drains_within(self, seconds: float) -> bool:
        with self._changed:
            self._is_watched = not self._is_drained.wait_for(lambda: not self._unsettled, seconds)
            return not self._is_watched

    def _serve(self) -> None:
        while call := self._next_call():
            if self._verifier.confirms(call):
                self._deliver_donated(call)
            else:
                self._deliver(call, *self._run_here(call))
            del call

    def _run_here(self, call: LocalCall) -> tuple[Any, BaseException | None]:
        try:
            with self._backlog.timing(call):
                value, error = self._resume(call, call.saved) if call.saved else self._compute(call)
            if donated := call.donated:
                self._verifier.compare(call, donated, value, error)
            return value, error
        except BaseException as failure:
            self._has_failure |= not call.future.cancelled()
            return None, failure

    def _next_call(self) -> LocalCall | None:
        """Even if donors have it: they are slower, and may have left."""
        backlog = self._backlog
        with self._changed:
            while self._has_work.wait_for(lambda: backlog.queue, _SLOT_LINGER_SECONDS):
                backlog.remove(call := next(iter(backlog.queue)))
                if call.future.begin():
                    return call
            self._slots -= 1
            return None

    def _resume(self, call: LocalCall, saved: SavedCall) -> tuple[Any, BaseException | None]:
        with saved.running():
            if saved.is_saved:
                return self._replay(call, saved)
            value, error = self._compute(call)
            if not saved.save_local(value, error):
                self._has_failure = True
            return value, error

    def _replay(self, call: LocalCall, saved: SavedCall) -> tuple[Any, BaseException | None]:
        outcome, call.donated = saved.replay(), None
        self.receiver.reused.add(outcome.job)
        for printed in saved.printed:
            self._tally.display.write_own(*printed)
        self._print_donated(outcome)
        with self._changed:
            self._tally.submitted -= call.rows
        return outcome.value, outcome.error

    def _compute(self, call: LocalCall) -> tuple[Any, BaseException | None]:
        reply, value, error = self._run_in_process(call), None, None
        with self._changed:
            call.workload.pace.record(call.rows, reply.seconds, len(reply.outcome))
            self._payoff.computed += reply.seconds
            self._tally.local += call.rows
            self._tally.local_calls += 1
        if reply.traceback:
            error = load_local(reply.outcome, call.route.objects)
            BaseException.__setattr__(error, "__cause__", RemoteTraceback(reply.traceback))
        else:
            value = load_local(reply.outcome, call.route.objects)
        if call.saved:
            call.saved.drawn = reply.drawn
        return value, error

    def _run_in_process(self, call: LocalCall) -> Reply:
        route, arguments = call.route, call.arguments.read()
        call.process = process = route.crew.take()
        try:
            if call.future.cancelled():
                raise concurrent.futures.CancelledError
            code = self.router.code_for(process, route)
            assignment = Assignment(
                arguments, call.streams.for_context, route.scope, code, bool(call.saved)
            )
            if call.saved:
                call.saved.begin_in(process.id)
            permit = call.saved.permit if call.saved else None
            return process.run(assignment, functools.partial(self._print_local, call), permit)
        finally:
            with self._changed:
                call.process = None
            route.crew.give_back(process, self._calls_max)

    def _deliver_donated(self, call: LocalCall) -> None:
        assert call.donated
        value, error = call.donated.value, call.donated.error
        try:
            with call.saved.running() if call.saved else contextlib.nullcontext():
                if call.saved and call.saved.is_saved:
                    value, error = self._replay(call, call.saved)
                else:
                    self._apply_donated(call, call.donated)
        except BaseException as failure:
            error = failure
        self._deliver(call, value, error)

    def _apply_donated(self, call: LocalCall, outcome: Outcome) -> None:
        assert call.offer
        if call.saved:
            call.saved.note_donated(outcome.job, outcome.effects, call.offer.workspace)
        self._print_donated(outcome)
        self._files.effects.write(outcome.effects, call.offer.workspace)
        if call.saved:
            call.saved.printed.append(("stdout", outcome.effects.stdout))
            call.saved.save_local(outcome.value, None)

    def _print_donated(self, outcome: Outcome) -> None:
        display = self._tally.display
        for text in outcome.line.get("logs", ()):
            if text.startswith("Lull: "):
                self._tally.say(f"a donor reports: {printable(text.removeprefix('Lull: '))}")
            else:
                display.write_own("stderr", f"{printable(text)}\n".encode(errors="replace"))
        display.write_output(outcome.effects.stdout)

    def _print_local(self, call: LocalCall, printed: Printed) -> None:
        self._tally.display.write_own(*printed)
        if call.saved:
            call.saved.printed.append(printed)

    def _deliver(self, call: LocalCall, value: Any, error: BaseException | None) -> None:
        # A future lets its callbacks raise SystemExit and the like.
        with self._delivering, contextlib.suppress(BaseException):
            if call.future.claim():
                call.future.resolve(value, error)

    def _on_done(self, find_call: Callable[[], LocalCall | None], future: Any) -> None:
        if future.cancelled():
            future.claim()
            with self._changed:
                if (call := find_call()) and not self._backlog.remove(call) and call.process:
                    call.process.kill()
            self._on_settled(future)

    def _on_settled(self, future: CallFuture) -> None:
        with self._changed:
            self._unsettled.discard(future)
            self._changed.notify_all()
            if not self._unsettled:
                self._is_drained.notify_all()


def _usable_cores() -> int:
    return int(getattr(os, "process_cpu_count", os.cpu_count)() or 1)


def open_dispatcher(
    options: Options, setup: WorkerSetup = NO_SETUP
) -> Dispatcher | LocalDispatcher:
    return (LocalDispatcher if options.is_local else Dispatcher)(options, setup)
