"""Names what the sandbox lacks, where Python would fail obscurely or not at all."""

from __future__ import annotations

import errno
import hashlib
import hmac
import importlib.util
import os
import signal
import subprocess
import sys
from typing import Any

from lull._base.import_hooks import when_imported
from lull._traces.ownership import is_importing_library
from lull_worker.notices import is_called_by_user, note_difference

_PROGRAM_REMEDY = "A program needs a job of its own, compiled to WebAssembly."
_NO_PROGRAMS = f"os.system() cannot start programs on donors. {_PROGRAM_REMEDY}"
_NO_SUBPROCESSES = f"Donors cannot start subprocesses. {_PROGRAM_REMEDY}"
_NO_NETWORK = "Donors have no network access."
_NO_MODULE = "A call looks for a module, and donors have other ones."
_NO_LIBRARY = "A call looks for a compiled library, and donors have none."
_TIMERS = ("alarm", "getitimer", "pause", "setitimer")


def name_missing_features() -> None:
    vars(os)["system"] = vars(sys.modules["posix"])["system"] = _refused_system
    vars(signal)["__getattr__"] = _missing_signal_attribute
    vars(hashlib).setdefault("pbkdf2_hmac", _pbkdf2_hmac)
    subprocess.Popen.__init__ = _refused_subprocess  # type: ignore[method-assign]


def watch_missing_features() -> None:
    """Code may catch the errors of these, or look before it tries, and go on without them."""
    when_imported("socket", _watch_network)
    when_imported("shutil", lambda module: _note_if_not_found(module, "which", _NO_SUBPROCESSES))
    when_imported(
        "ctypes.util", lambda module: _note_if_not_found(module, "find_library", _NO_LIBRARY)
    )
    _note_if_not_found(importlib.util, "find_spec", _NO_MODULE)


def _watch_network(socket: Any) -> None:
    def noting(function: Any) -> Any:
        def call(*args: Any, **kwargs: Any) -> Any:
            # urllib3, for one, tests for IPv6 when it is imported.
            if not is_importing_library(sys._getframe(1)):
                note_difference(_NO_NETWORK)
            return function(*args, **kwargs)

        return call

    for name in ("bind", "connect", "connect_ex", "sendto"):
        setattr(socket.socket, name, noting(getattr(socket.socket, name)))
    for name in ("getaddrinfo", "gethostbyname"):
        setattr(socket, name, noting(getattr(socket, name)))


def _note_if_not_found(module: object, name: str, description: str) -> None:
    find = getattr(module, name)

    def noting_find(*args: Any, **kwargs: Any) -> Any:
        if (found := find(*args, **kwargs)) is None and is_called_by_user():
            note_difference(description)
        return found

    setattr(module, name, noting_find)


def _refused_system(command: Any) -> int:
    note_difference(_NO_PROGRAMS, error := OSError(errno.ENOTSUP, _NO_PROGRAMS))
    raise error


def _refused_subprocess(*args: Any, **kwargs: Any) -> None:
    # The code may catch the error, and take it for a missing program.
    error = OSError(errno.ENOTSUP, _NO_SUBPROCESSES)
    if is_called_by_user("subprocess"):
        note_difference(_NO_SUBPROCESSES, error)
    raise error


def _missing_signal_attribute(name: str) -> Any:
    """Still an AttributeError, because portable code tests for these with hasattr."""
    if name in _TIMERS:
        raise AttributeError(f"Donors have no signal.{name}. Set a time limit for the job's items.")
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
