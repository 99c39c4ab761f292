"""Records a local call's side effects, such as writing files or starting programs.

It does not prevent or alter them. Changes to variables are detected by `state.py`.
"""

from __future__ import annotations

import contextlib
import functools
import re
import sys
from collections.abc import Sequence
from typing import Any

from lull._traces.file_watch import PATH_EVENTS, ChangedPaths, OpenFiles, WrittenFile
from lull._traces.ownership import is_importing_library, libraries_on_stack
from lull._traces.registrations import (
    replacing_attribute,
    watching_log_records,
    watching_registrations,
)

_EVENT_PHRASES = {
    **dict.fromkeys(
        ("subprocess.Popen", "os.system", "os.exec", "os.spawn", "os.posix_spawn", "os.startfile"),
        "started a program",
    ),
    **dict.fromkeys(("os.fork", "os.forkpty", "_winapi.CreateProcess"), "started a process"),
    **dict.fromkeys(
        ("socket.connect", "socket.bind", "socket.sendto", "socket.sendmsg"), "used the network"
    ),
    **dict.fromkeys(("os.kill", "os.killpg"), "sent a signal"),
    **dict.fromkeys(("winreg.SetValue", "winreg.CreateKey"), "wrote to the registry"),
    "syslog.syslog": "wrote to the system's log",
}
# These modules run a program once, to learn about the machine, or keep their own cache on disk.
_HOUSEKEEPING_MODULE = re.compile(
    r"platform|uuid|ctypes\.util|matplotlib\.font_manager|(.*\.)?loky\.backend\.context"
)

_active_watches: list[Watch] = []


class Watch:
    """A context manager that records the side effects, written files and printed text of a call.

    `outputs` are the absolute paths that the call may write to.
    """

    def __init__(self, outputs: Sequence[str]) -> None:
        self.trace = ""
        """The call's first side effect, as a phrase such as "started a program", or ""."""
        self.written: dict[str, WrittenFile] = {}
        """The files that the call wrote within its `outputs=`, by their real paths."""
        self._paths = ChangedPaths(outputs)
        self._printed: list[str] = []
        self._hooks = contextlib.ExitStack()

    @property
    def printed(self) -> bytes:
        """A copy of the text that the call wrote to `sys.stdout`, encoded as UTF-8."""
        return "".join(self._printed).encode("utf-8", "replace")

    def __enter__(self) -> Watch:
        _install_audit_hook()
        self._open_files = OpenFiles()
        self._hooks.enter_context(watching_registrations(self._note))
        self._hooks.enter_context(watching_log_records(self._note))
        self._hooks.enter_context(self._paths.recording_appends())
        self._record_printed_text()
        _active_watches.append(self)
        return self

    def __exit__(self, *_: object) -> None:
        _active_watches.remove(self)
        self._hooks.close()
        self._note(self._open_files.finish())
        if path := self._paths.removed():
            self._note(f"removed {path}")
        if not self.trace and (path := self._paths.outside_outputs()):
            self.trace = f"wrote {path}, which is not in the outputs"
        self.written = self._paths.written()

    def _note(self, phrase: str) -> None:
        self.trace = self.trace or phrase

    def _record_printed_text(self) -> None:
        """Hooks `sys.stdout.write`, to keep a copy of what the call prints.

        `sys.stdout` itself is not replaced, since a log handler or the call may keep a reference.
        """
        if hasattr(sys.stdout, "__dict__"):
            write = sys.stdout.write

            def write_recording(text: str) -> int:
                count = write(text)
                self._printed.append(text)
                return count

            self._hooks.enter_context(replacing_attribute(sys.stdout, "write", write_recording))

    def _on_event(self, event: str, arguments: tuple[Any, ...]) -> None:
        caller = sys._getframe(1).f_back
        if is_importing_library(caller) or any(
            _HOUSEKEEPING_MODULE.fullmatch(name) for name in libraries_on_stack(caller)
        ):
            return
        if event in _EVENT_PHRASES:
            self._note(_EVENT_PHRASES[event])
        else:
            # The call itself will meet the error of a bad path.
            with contextlib.suppress(OSError, TypeError, ValueError):
                self._paths.note(event, arguments)


@functools.cache
def _install_audit_hook() -> None:
    """Installs the audit hook that passes events to the innermost active `Watch`.

    Python cannot remove the hook, so it returns at once while no call is watched.
    """

    def on_event(event: str, arguments: tuple[Any, ...]) -> None:
        if _active_watches and (event in PATH_EVENTS or event in _EVENT_PHRASES):
            _active_watches[-1]._on_event(event, arguments)

    sys.addaudithook(on_event)
