"""Keeps the process that recomputes a sample from leaving a trace.

The code is the user's own, so this guards against its side effects, and is no sandbox.
"""

from __future__ import annotations

import builtins
import contextlib
import io
import os
import re
import stat
import sys
from typing import Any, Callable

from lull._base.modules import is_standard_module, is_standard_path

# Compiled code raises no audit events. These libraries leave opening files to Python.
_AUDITED_LIBRARY = re.compile(
    r"(numpy|pandas|scipy(?!\.(io\._fast|odr))|sklearn|statsmodels|skimage|matplotlib|contourpy"
    r"|kiwisolver|PIL|fontTools|markupsafe|regex|yaml|psutil)\b"
)
_UNAUDITED_STANDARD_MODULES = {"_curses", "_dbm", "_gdbm", "_tkinter", "winsound"}
_FILE_EVENT = re.compile(
    r"os\.(?!add_dll|chdir|fwalk|getxattr|list|putenv|scandir|unsetenv|walk)"
    r"|(fcntl\.(flock|lockf)|msvcrt\.locking|sqlite3|tempfile)\b"
)
# Donors refuse these too, so what the code does instead can be compared.
_SYSTEM_EVENT = re.compile(
    r"socket\.(bind|connect|getaddr|gethostby|send)|winreg\.(?!Enum|Open|Query|PyHKEY)"
    r"|(_winapi|os\.(fork|posix_spawn)|signal|subprocess|syslog)\b"
)
_UNAUDITED_FUNCTIONS = {
    "os": ("mkfifo", "mknod"),
    "_multiprocessing": ("SemLock",),
    "_posixshmem": ("shm_open",),
    "_posixsubprocess": ("fork_exec",),
}
_WRITING_FLAGS = os.O_WRONLY | os.O_RDWR | os.O_CREAT | os.O_TRUNC | os.O_APPEND


class Isolation:
    """Discards what is written to a file, and refuses every other effect. It cannot be undone.

    `began_at` is when the calls were made, by the clock of the files.
    """

    def __init__(self, began_at: float) -> None:
        self.has_misled = False
        """Whether the code met something that it would not have met on a donor."""
        self._began_at = began_at
        self._discarded: set[str] = set()
        self._stat, self._open = os.stat, io.open
        sys.dont_write_bytecode = True
        vars(builtins)["open"] = vars(io)["open"] = self._open_discarding
        for owner, name in ((os, "stat"), (os.path, "exists"), (os.path, "isfile")):
            setattr(owner, name, self._observing(getattr(owner, name)))
        for module, names in _UNAUDITED_FUNCTIONS.items():
            with contextlib.suppress(ImportError):
                vars(__import__(module)).update(dict.fromkeys(names, _refuse_effect))
        sys.addaudithook(self._audit)

    def begin_call(self) -> None:
        self._discarded.clear()

    def _refuse(self) -> None:
        self.has_misled = True
        _refuse_effect()

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open":
            path, _, flags = arguments
            if isinstance(path, int) or path == os.devnull:
                return
            if flags & _WRITING_FLAGS or self._is_device(path):
                self._refuse()
            self._observe(path)
        elif event in ("os.listdir", "os.scandir") and not _is_importing():
            self._observe(arguments[0] or ".")
        elif event == "import" and arguments[1] and not _is_audited(*arguments[:2]):
            raise ImportError(f"{arguments[0]} could write files.")
        elif _SYSTEM_EVENT.match(event):
            _refuse_effect()
        elif _FILE_EVENT.match(event) and not self._is_harmless(event, arguments):
            self._refuse()

    def _is_harmless(self, event: str, arguments: tuple[Any, ...]) -> bool:
        if event == "os.mkdir":
            return os.path.lexists(arguments[0])
        return event.startswith("sqlite3.connect") and (
            event != "sqlite3.connect" or arguments[0] == ":memory:"
        )

    def _is_device(self, path: Any) -> bool:
        """Reading a pipe would take its data."""
        try:
            mode = self._stat(path).st_mode
        except OSError:
            return False
        return not (stat.S_ISREG(mode) or stat.S_ISDIR(mode))

    def _observe(self, path: Any) -> None:
        """Donors have the files as they were, and what the call itself has written."""
        if isinstance(path, int):
            return
        # Libraries count the cores and find their BLAS there.
        if (name := os.path.abspath(os.fsdecode(path))).startswith(("/proc/", "/sys/")):
            return
        self.has_misled |= name in self._discarded
        with contextlib.suppress(OSError):
            self.has_misled |= self._stat(path).st_mtime > self._began_at

    def _observing(self, function: Callable[..., Any]) -> Callable[..., Any]:
        def observed(path: Any, **options: Any) -> Any:
            # A folder changes whenever an output arrives.
            if isinstance(path, int) or not self._is_folder(path):
                self._observe(path)
            return function(path, **options)

        return observed

    def _is_folder(self, path: Any) -> bool:
        try:
            return stat.S_ISDIR(self._stat(path).st_mode)
        except OSError:
            return False

    def _require_writable(self, file: Any, mode: str) -> None:
        """The code may handle the error that it would really get."""
        try:
            self._stat(file)
            is_writable = "x" not in mode and not self._is_folder(file)
        except FileNotFoundError:
            is_writable = self._is_folder(os.path.dirname(os.path.abspath(file)))
        except OSError:
            is_writable = False
        if not is_writable:
            self._refuse()

    def _open_discarding(self, file: Any, mode: str = "r", *rest: Any, **options: Any) -> Any:
        if not isinstance(file, int) and re.fullmatch(r"[wxa][bt]?|w\+b|wb\+", mode):
            self._require_writable(file, mode)
            self._discarded.add(os.path.abspath(os.fsdecode(file)))
            if "+" in mode:
                return io.BytesIO()
            file, mode = os.devnull, re.sub("[xa]", "w", mode)
        return self._open(file, mode, *rest, **options)


def _refuse_effect(*_: Any, **__: Any) -> None:
    raise PermissionError("A cross-check has no side effects.")


def _is_importing() -> bool:
    return "importlib" in sys._getframe(2).f_code.co_filename


def _is_audited(module: str, file: str) -> bool:
    # Python 3.9 has no list of its modules.
    if is_standard_module(module) or is_standard_path(file):
        return module not in _UNAUDITED_STANDARD_MODULES
    return _AUDITED_LIBRARY.match(module) is not None
