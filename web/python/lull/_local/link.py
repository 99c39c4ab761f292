"""Lets a pool's workers make remote procedure calls to the script's process during a task.

Each worker has its own connection, so the death of one worker does not block the others.
"""

from __future__ import annotations

import contextlib
import functools
import os
import pickle
import threading
import weakref
from collections.abc import Iterator
from typing import TYPE_CHECKING, Callable, NamedTuple

from lull._base.errors import broken_pool
from lull._jobs.call import CallThread

if TYPE_CHECKING:
    from multiprocessing.connection import Connection, Listener

_WAITING_CONNECTIONS_MAX = 128
_THREAD_EXIT_SECONDS_MAX = 5

# A fork closes these sockets, or nobody would notice when their owner dies.
_uninherited: weakref.WeakSet[Connection | Listener] = weakref.WeakSet()


class Endpoint(NamedTuple):
    """The address and the secret key with which a worker process connects to the script."""

    address: str
    key: bytes


class LinkServer:
    """A server in the script's process that answers remote procedure calls from a pool's workers.

    Each worker is served by its own thread, and calls the methods of its own object, which
    `open_session()` creates.
    """

    def __init__(
        self, open_session: Callable[[], contextlib.AbstractContextManager[object]]
    ) -> None:
        from multiprocessing.connection import Listener, Pipe

        self._open_session = open_session
        self._listener = Listener(backlog=_WAITING_CONNECTIONS_MAX)
        self.endpoint = Endpoint(str(self._listener.address), os.urandom(32))
        self._stop_reader, self._stop_writer = Pipe(duplex=False)
        self._threads: list[threading.Thread] = []
        _uninherited.add(self._listener)

    def start(self) -> None:
        """Starts the thread that accepts connections from workers.

        The constructor does not start it, because a pool should fork before the script has threads.
        """
        try:
            if not self._threads:
                self._start_thread(self._accept)
        except RuntimeError as error:
            # Workers must fail instead of waiting for an answer.
            self._listener.close()
            raise broken_pool(f"The pool cannot serve its workers: {error}") from error

    def close(self) -> None:
        from multiprocessing.connection import Client

        self._stop_writer.send_bytes(b"stop")
        # Nothing else ends a wait for connections on every platform.
        with contextlib.suppress(OSError):
            Client(self.endpoint.address).close()
        for thread in self._threads:
            if thread is not threading.current_thread():
                thread.join(_THREAD_EXIT_SECONDS_MAX)
        self._listener.close()

    def _start_thread(self, target: Callable[[], None]) -> None:
        thread = CallThread(target=target, name="lull-link", daemon=True)
        thread.start()
        self._threads = [*(one for one in self._threads if one.is_alive()), thread]

    def _accept(self) -> None:
        while True:
            connection = self._listener.accept()
            if self._stop_reader.poll():
                return connection.close()
            _uninherited.add(connection)
            self._start_thread(functools.partial(self._serve, connection))

    def _serve(self, connection: Connection) -> None:
        from multiprocessing import AuthenticationError
        from multiprocessing.connection import answer_challenge, deliver_challenge, wait

        with _closing(connection), contextlib.suppress(AuthenticationError, EOFError, OSError):
            deliver_challenge(connection, self.endpoint.key)
            answer_challenge(connection, self.endpoint.key)
            with self._open_session() as session:
                while connection in wait([connection, self._stop_reader]):
                    name, arguments = connection.recv()
                    connection.send_bytes(_reply(getattr(session, name), arguments))


@contextlib.contextmanager
def _closing(connection: Connection) -> Iterator[None]:
    with connection:
        try:
            yield
        finally:
            # A fork in the middle of closing would close whatever has got its descriptor since.
            _uninherited.discard(connection)


def _reply(method: Callable[..., object], arguments: tuple[object, ...]) -> bytes:
    try:
        return pickle.dumps((method(*arguments), None))
    except Exception as error:
        return pickle.dumps((None, error))


class Link:
    """A worker's connection to the script, which opens on first use.

    Calling a method on it calls that method of the worker's `WorkerSession` in the script.
    """

    def __init__(self, endpoint: Endpoint) -> None:
        self.endpoint, self._lock = endpoint, threading.RLock()
        self._connection: Connection | None = None

    def __getattr__(self, name: str) -> Callable[..., object]:
        return functools.partial(self._call, name)

    def _call(self, name: str, *arguments: object) -> object:
        from multiprocessing.connection import Client

        request = pickle.dumps((name, arguments))
        with self._lock:
            # If a signal handler raises in here, the connection is dropped, because its next reply
            # would be the wrong one.
            connection, self._connection = self._connection, None
            if connection is None:
                connection = Client(self.endpoint.address, authkey=self.endpoint.key)
                _uninherited.add(connection)
            connection.send_bytes(request)
            value, error = connection.recv()
            self._connection = connection
        if error is not None:
            raise error
        return value


def _close_uninherited() -> None:
    for one in list(_uninherited):
        with contextlib.suppress(OSError):
            one.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_close_uninherited)
