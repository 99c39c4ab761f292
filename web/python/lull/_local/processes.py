"""Starts and ends local processes, and has them run calls."""

from __future__ import annotations

import collections
import contextlib
import os
import pickle
import subprocess
import sys
import threading
import weakref
from collections.abc import Iterator
from typing import Any, Callable

from lull._base.interpreters import start_python
from lull._local.messages import Assignment, Channel, Printed, Reply, Scope
from lull._local.worker import broken_pool, serve_child, serve_fresh
from lull._local.worker_files import FileUse
from lull._shipping.call_bundle import Invocation

_EXIT_SECONDS_MAX = 1
_THREAD_VARIABLES = ("OMP", "OPENBLAS", "MKL", "BLIS", "NUMBA", "NUMEXPR")

# A process that another thread forks meanwhile would inherit the child's end of the channel, and
# so hide its death. By process id, since a child inherits it locked.
_starting: dict[int, threading.Lock] = collections.defaultdict(threading.Lock)


class LocalProcess:
    def __init__(self, handle: Any, channel: Any) -> None:
        self.handle, self._channel = handle, channel
        self.id = os.urandom(16).hex()
        self.calls, self.is_usable = 0, True
        self.loaded: tuple[object, int, int] = (None, 0, 0)
        """A bundle, and how much of its pickles and sources."""
        self._scope: Scope | None = None

    def run(
        self,
        assignment: Assignment,
        on_output: Callable[[Printed], None],
        permit: Callable[[FileUse], str] | None = None,
    ) -> Reply:
        scope, self.calls = assignment.scope, self.calls + 1
        if assignment.code is None and scope == self._scope:
            assignment = assignment._replace(scope=None)
        try:
            self._channel.send_bytes(pickle.dumps(assignment))
            while type(message := pickle.loads(self._channel.recv_bytes())) is not Reply:
                if permit and type(message) is FileUse:
                    self._channel.send_bytes(pickle.dumps(permit(message)))
                else:
                    on_output(message)
        except BaseException as error:
            code = self.join(_EXIT_SECONDS_MAX)
            self.kill()
            if not isinstance(error, (EOFError, OSError)):
                raise
            cause = f"signal {-code}" if code and code < 0 else f"exit code {code}"
            raise broken_pool(f"A local process ended abruptly, with {cause}.") from None
        # The error may have come from entering it.
        self._scope = None if message.traceback else scope
        return message

    @property
    def is_alive(self) -> bool:
        is_fresh = isinstance(self.handle, subprocess.Popen)
        return (self.handle.poll() if is_fresh else self.handle.exitcode) is None

    def stop(self) -> None:
        """It must not be running a call."""
        self.is_usable = False
        with contextlib.suppress(OSError, ValueError), contextlib.closing(self._channel):
            self._channel.send_bytes(pickle.dumps(None))

    def kill(self) -> None:
        self.is_usable = False
        self.handle.kill()
        self.join(_EXIT_SECONDS_MAX)

    def join(self, seconds: float) -> Any:
        """Its exit code, or None if it still runs."""
        if not isinstance(self.handle, subprocess.Popen):
            self.handle.join(seconds)
            return self.handle.exitcode
        with contextlib.suppress(subprocess.TimeoutExpired):
            return self.handle.wait(seconds)


class Crew:
    """Processes that can run the same calls. More start when all are busy."""

    def __init__(self, start: Callable[[], LocalProcess], size: int = 0) -> None:
        self._start, self._owner = start, os.getpid()
        self.processes = [start() for _ in range(size)]
        self._idle, self._is_prestarted = self.processes[::-1], size > 0
        self.has_latecomers = False
        """Whether one has started after those that had to start at a given moment."""
        self._lock, self._is_closed = threading.Lock(), False
        weakref.finalize(self, _stop_all, self._idle, self._owner)

    def take(self) -> LocalProcess:
        with self._lock:
            while self._idle:
                if (process := self._idle.pop()).is_alive:
                    return process
                process.stop()
            self.has_latecomers = self._is_prestarted
            self.processes[:] = [*(p for p in self.processes if p.is_alive), self._start()]
            return self.processes[-1]

    def give_back(self, process: LocalProcess, calls_max: int | None = None) -> None:
        with self._lock:
            if process.is_usable and process.calls != calls_max and not self._is_closed:
                return self._idle.append(process)
        process.stop()

    def close(self) -> None:
        with self._lock:
            self._is_closed = True
            _stop_all(self._idle, self._owner)

    def kill(self) -> None:
        for process in list(self.processes):
            process.kill()

    def join(self, seconds: float) -> bool:
        return all(process.join(seconds) is not None for process in list(self.processes))


def _stop_all(idle: list[LocalProcess], owner: int) -> None:
    while idle and os.getpid() == owner:
        idle.pop().stop()


def start_child(
    context: Any,
    initializer: Invocation | None,
    objects: dict[int, Any],
    is_daemon: bool,
    reports_files: bool = False,
) -> LocalProcess:
    """As multiprocessing.Pool starts its own."""
    with _starting[os.getpid()]:
        ours, theirs = context.Pipe()
        with theirs:
            # To this process it is always a daemon, or multiprocessing would wait for it at exit.
            arguments = context, theirs, initializer, objects, is_daemon, reports_files
            child = context.Process(target=serve_child, args=arguments, daemon=True)
            child.name = child.name.replace("Process", "PoolWorker") if is_daemon else child.name
            child.start()
    return LocalProcess(child, ours)


class FreshInterpreter:
    """Starts processes with the script's present folder, variables and arguments."""

    def __init__(self, processes: int, imports_script: bool) -> None:
        import multiprocessing

        main, threads = sys.modules["__main__"], str(max((os.cpu_count() or 1) // processes, 1))
        # As joblib's own processes do, they share the cores, and run its nested loops in threads.
        limits = {f"{name}_NUM_THREADS": threads for name in _THREAD_VARIABLES}
        self._variables = {**limits, "JOBLIB_MULTIPROCESSING": "0", **os.environ}
        self._path = [str(folder) or os.getcwd() for folder in sys.path]
        self._preparation = {
            "name": "LullWorker",
            "authkey": bytes(multiprocessing.current_process().authkey),
            "sys_argv": list(sys.argv),
            "dir": os.getcwd(),
            "file": getattr(main, "__file__", ""),
        }
        if imports_script and main.__spec__:
            self._preparation["init_main_from_name"] = main.__spec__.name
        elif imports_script:
            self._preparation["init_main_from_path"] = self._preparation["file"]
        self.key = ascii([os.getpid(), vars(self)])

    def start(self) -> LocalProcess:
        with _starting[os.getpid()], _inheritable_stdout() as stdout:
            child = start_python(serve_fresh, [os.getpid()], self._path, env=self._variables)
        channel = Channel(child.stdout, child.stdin)
        channel.send_bytes(pickle.dumps((self._preparation, stdout)))
        return LocalProcess(child, channel)


@contextlib.contextmanager
def _inheritable_stdout() -> Iterator[int]:
    """For what compiled code and other programs print. On Windows, that goes to standard error."""
    if sys.platform == "win32" or sys.__stdout__ is None:
        yield 2
    else:
        with open(os.dup(1), "wb") as copy:
            os.set_inheritable(copy.fileno(), True)
            yield copy.fileno()
