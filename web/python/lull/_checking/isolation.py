"""Suppresses the common side effects of recomputed calls, so that they do not happen twice.

It covers only a fixed list of effects, so it is not a sandbox.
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

from lull._base.audited_modules import is_audited

# Even a database in memory can write files, with ATTACH or VACUUM INTO.
_FILE_EVENT = re.compile(
    r"os\.(?!add_dll|chdir|fwalk|getxattr|list|putenv|scandir|unsetenv|walk)"
    r"|(fcntl\.(flock|lockf)|msvcrt\.locking|sqlite3|tempfile)\b"
)
# Donors refuse these operations too, so the code's fallback can still be compared.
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
    """Makes this process discard file writes and refuse other side effects, permanently.

    A donor's call can then be repeated here, as a check, without doing anything twice.
    """

    def __init__(self, began_at: float) -> None:
        self.doubt: str | None = None
        """The reason why the code may have behaved differently here than on a donor, or None."""
        # This is when the original calls were made, on the clock of files' modification times.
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

    def _refuse(self, effect: str) -> None:
        self.doubt = self.doubt or f"it has an effect that must not happen twice ({effect})"
        _refuse_effect()

    def _audit(self, event: str, arguments: tuple[Any, ...]) -> None:
        if event == "open":
            path, _, flags = arguments
            if isinstance(path, int) or path == os.devnull:
                return
            # Special files are refused too, because reading a pipe would consume its data.
            if flags & _WRITING_FLAGS or self._kind(path) not in (None, stat.S_IFREG, stat.S_IFDIR):
                self._refuse(event)
            self._observe(path)
        elif event in ("os.listdir", "os.scandir") and not _is_importing():
            self._observe(arguments[0] or ".")
        elif event == "import" and arguments[1] and not is_audited(*arguments[:2]):
            raise ImportError(f"{arguments[0]} could write files.")
        elif _SYSTEM_EVENT.match(event):
            _refuse_effect()
        elif _FILE_EVENT.match(event) and not (event == "os.mkdir" and self._kind(arguments[0])):
            self._refuse(event)

    def _kind(self, path: Any) -> int | None:
        try:
            return stat.S_IFMT(self._stat(path).st_mode)
        except OSError:
            return None

    def _observe(self, path: Any) -> None:
        """Notes that the call being rerun to check a donor's result has read the file at `path`.

        The check is marked as unreliable if the donor may have seen other content in that file.
        """
        if isinstance(path, int):
            return
        # Libraries read these folders to count the cores and to find their BLAS.
        if (name := os.path.abspath(os.fsdecode(path))).startswith(("/proc/", "/sys/")):
            return
        # A donor sees the files as they were when the call was made, plus the call's own writes,
        # which are discarded here.
        with contextlib.suppress(OSError):
            if name in self._discarded or self._stat(path).st_mtime > self._began_at:
                self.doubt = "it uses a file that was written after the call was made"

    def _observing(self, function: Callable[..., Any]) -> Callable[..., Any]:
        def observed(path: Any, **options: Any) -> Any:
            # Folders are exempt, because their times change whenever an output file arrives.
            if self._kind(path) != stat.S_IFDIR:
                self._observe(path)
            return function(path, **options)

        return observed

    def _require_writable(self, file: Any, mode: str) -> None:
        """Refuses a write to a file, and sets `doubt`, if really opening the file would fail.

        Discarding such a write would hide an error that the user's code may handle.
        """
        try:
            self._stat(file)
            is_writable = "x" not in mode and self._kind(file) != stat.S_IFDIR
        except FileNotFoundError:
            is_writable = self._kind(os.path.dirname(os.path.abspath(file))) == stat.S_IFDIR
        except OSError:
            is_writable = False
        if not is_writable:
            self._refuse("open")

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
