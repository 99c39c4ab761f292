"""Names what the sandbox lacks, where Python would fail obscurely or not at all."""

from __future__ import annotations

import errno
import hashlib
import hmac
import os
import signal
import subprocess
import sys
from typing import Any

from lull_worker.notices import is_called_by_user, log_difference, note_difference

_NO_PROGRAMS = "os.system() cannot start programs on donors. Use lull.run for a compiled program."
_NO_SUBPROCESSES = "Donors cannot start subprocesses. Use lull.run for a compiled program."
_NO_NETWORK = "Donors have no network access."
_TIMERS = ("alarm", "getitimer", "pause", "setitimer")


def name_missing_features() -> None:
    _replace_system(_system_with_notice)
    vars(signal)["__getattr__"] = _missing_signal_attribute
    vars(hashlib).setdefault("pbkdf2_hmac", _pbkdf2_hmac)
    if sys.platform == "emscripten":
        subprocess.Popen.__init__ = _refused_subprocess


def refuse_programs() -> None:
    _replace_system(_refused_system)


def watch_missing_features() -> None:
    """Code may catch the errors of these, or look before it tries, and go on without them."""
    import shutil
    import socket

    for name in ("bind", "connect", "connect_ex", "sendto"):
        setattr(socket.socket, name, _noting(getattr(socket.socket, name), _NO_NETWORK))
    for name in ("getaddrinfo", "gethostbyname"):
        setattr(socket, name, _noting(getattr(socket, name), _NO_NETWORK))
    vars(shutil)["which"] = _noting(shutil.which, _NO_SUBPROCESSES, includes_libraries=False)


def _noting(function: Any, description: str, includes_libraries: bool = True) -> Any:
    def call(*args: Any, **kwargs: Any) -> Any:
        if includes_libraries or is_called_by_user():
            note_difference(description)
        return function(*args, **kwargs)

    return call


def _replace_system(function: Any) -> None:
    if sys.platform == "emscripten":
        vars(os)["system"] = vars(sys.modules["posix"])["system"] = function


def _system_with_notice(command: Any) -> int:
    print(f"Lull: {_NO_PROGRAMS}", file=sys.stderr)
    return -1


def _refused_system(command: Any) -> int:
    note_difference(_NO_PROGRAMS)
    raise OSError(errno.ENOTSUP, _NO_PROGRAMS)


def _refused_subprocess(*args: Any, **kwargs: Any) -> None:
    # The code may catch the error, and take it for a missing program.
    if is_called_by_user(through="subprocess"):
        log_difference(f"Lull: {_NO_SUBPROCESSES}")
    raise OSError(errno.ENOTSUP, _NO_SUBPROCESSES)


def _missing_signal_attribute(name: str) -> Any:
    """Still an AttributeError, because portable code tests for these with hasattr."""
    if name in _TIMERS:
        raise AttributeError(f"Donors have no signal.{name}. For a time limit, pass limits=.")
    raise AttributeError(f"module 'signal' has no attribute {name!r}")


def _pbkdf2_hmac(
    hash_name: str, password: bytes, salt: bytes, iterations: int, dklen: int | None = None
) -> bytes:
    """RFC 8018, section 5.2. Python takes it from OpenSSL, which Pyodide lacks."""
    size = hashlib.new(hash_name).digest_size
    length = size if dklen is None else dklen
    if min(iterations, length) < 1:
        raise ValueError("iterations and dklen must be greater than 0.")
    key = b""
    while len(key) < length:
        digest, block = salt + (len(key) // size + 1).to_bytes(4, "big"), 0
        for _ in range(iterations):
            digest = hmac.digest(password, digest, hash_name)
            block ^= int.from_bytes(digest, "big")
        key += block.to_bytes(size, "big")
    return key[:length]
