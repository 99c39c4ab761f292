"""For `resume=`, reports what a call uses besides its arguments: files, code and the environment.

Each file is reported before it is used. Reads of environment variables and tests such as
`os.path.exists` are reported together when the call ends, because they change nothing and may occur
in a tight loop.
"""

from __future__ import annotations

import contextlib
import functools
import importlib.util
import linecache
import os
import re
import sys
import threading
import types
import urllib.parse
from collections.abc import Iterator
from typing import Any, Callable, NamedTuple

from lull._base.audited_modules import is_audited
from lull._base.errors import is_lull_module
from lull._base.import_hooks import when_imported
from lull._base.modules import is_own_module, is_standard_path

_FILE_EVENTS = {
    *("open", "os.listdir", "os.mkdir", "os.remove", "os.rename", "os.scandir", "os.truncate"),
}
_PROGRAM_EVENTS = {"os.fork", "os.posix_spawn", "os.spawn", "os.system", "subprocess.Popen"}
_UNSEEN_EVENTS = {
    **dict.fromkeys(_PROGRAM_EVENTS, "other programs"),
    "socket.connect": "the network",
}
_WATCHED_EVENTS = {*_FILE_EVENTS, *_UNSEEN_EVENTS, "ctypes.dlopen", "import", "sqlite3.connect"}
# These start programs only to describe the machine, or connect to the script.
_HARMLESS_CALLERS = re.compile(
    r"(ctypes\.util|platform|uuid|multiprocessing\.connection|matplotlib\.font_manager"
    r"|numpy\.testing|joblib\.externals\.loky\.backend\.context)\b"
)
_SQLITE_ATTACH = 24
_NOT_DATA = re.compile(r"^/(dev/(?!shm/)|proc/|sys/)|[/\\](__pycache__|(site|dist)-packages)\b")
_LIBRARY_FILE = re.compile(r".*[/\\](?:site|dist)-packages[/\\](\w+)")
_CODE_LOADERS = ("importlib._bootstrap", "_frozen_importlib", "zipimport")
_PATH_MODULES = ("genericpath", "glob", "ntpath", "os", "pathlib", "posixpath")
_MAPPING_MODULES = ("_collections_abc", "collections.abc", "os")
_DETAILED_TESTS = ("getmtime", "getsize", "lstat", "stat")


class FileUse(NamedTuple):
    """A record that a call used a file or another input, such as an environment variable.

    With `resume=`, the worker sends it to the script, which records the use or forbids it.
    """

    kind: str
    """The kind of use, which also determines what the field `path` holds.

    `path` is a file's path for "read", "write", "append", "import", "database" (SQLite), "presence"
    (a test such as `os.path.exists`) and "status" (reading metadata, such as the size).

    It is a name for "variable" (an environment variable), "library" (an installed package),
    "unseen" (something whose input Python cannot observe, such as other programs) and "compiled"
    (a loaded library of that kind, such as h5py, which the call may or may not use).

    It is empty for "environment" (listing all environment variables) and "arguments" (reading
    `sys.argv`).
    """
    path: str


_collected_uses: set[FileUse] = set()
_observing = threading.local()


def watch_files(report: Callable[[FileUse], None]) -> None:
    """Passes each use of a file to `report`, for the rest of this process's life."""

    def hook(event: str, arguments: tuple[Any, ...]) -> None:
        if event in _WATCHED_EVENTS and not getattr(_observing, "is_busy", False):
            with observing_uses(False):
                for use in _audited_uses(event, arguments, sys._getframe().f_back):
                    report(use)

    sys.addaudithook(hook)
    _watch_environment()
    vars(os).update(stat=_WatchedStat(os.stat), lstat=_WatchedStat(os.lstat))
    sys.argv = _WatchedArguments(sys.argv)
    when_imported("sqlite3", _watch_attachments)
    # A forked worker must read these files again, so that they count as its inputs.
    for name in [name for name, entry in linecache.cache.items() if entry[1:2] != (None,)]:
        del linecache.cache[name]


def take_collected_uses() -> list[FileUse]:
    """Returns and clears the inputs recorded during the last call, such as variables."""
    collected = [_collected_uses.pop() for _ in range(len(_collected_uses))]
    return collected + _compiled_uses(len(sys.modules))


@functools.lru_cache(1)
def _compiled_uses(_module_count: int) -> list[FileUse]:
    """Lists the loaded libraries that could open files without raising audit events."""
    modules = ((name, one) for name, one in sys.modules.copy().items() if type(one) is type(sys))
    files = ((name, vars(module).get("__file__") or "") for name, module in modules)
    compiled = (pair for pair in files if pair[1].endswith((".so", ".pyd")))
    with observing_uses(False):
        names = {name.partition(".")[0] for name, file in compiled if not is_audited(name, file)}
    return [FileUse("compiled", name) for name in sorted(names)]


@contextlib.contextmanager
def observing_uses(is_on: bool) -> Iterator[None]:
    """Turns the recording of file accesses on or off in this thread, within a `with` block.

    Lull turns it off for its own work, so that the files it reads are not attributed to a call.
    """
    was_busy, _observing.is_busy = getattr(_observing, "is_busy", False), not is_on
    try:
        yield
    finally:
        _observing.is_busy = was_busy


def _module_of_frame(frame: types.FrameType | None) -> str:
    return str(frame.f_globals.get("__name__")) if frame else ""


def _module_behind(frame: types.FrameType | None, *skipped: str) -> str:
    while frame and _module_of_frame(frame) in skipped:
        frame = frame.f_back
    return _module_of_frame(frame)


def _audited_uses(
    event: str, arguments: tuple[Any, ...], caller: types.FrameType | None
) -> Iterator[FileUse]:
    first, module = arguments[0], _module_of_frame(caller)
    if event in _UNSEEN_EVENTS:
        if not _HARMLESS_CALLERS.match(_module_behind(caller, "os", "socket", "subprocess")):
            yield FileUse("unseen", _UNSEEN_EVENTS[event])
            for name in os.environ if event in _PROGRAM_EVENTS else ():
                _collected_uses.update([FileUse("variable", name), FileUse("environment", "")])
    elif event == "sqlite3.connect":
        yield from _database_uses(os.fsdecode(first))
    elif event in ("import", "ctypes.dlopen"):
        # Only compiled code has its path here.
        path = arguments[1] if event == "import" else first
        if event != "import" and is_own_module(_module_behind(caller, "ctypes", "numpy.ctypeslib")):
            yield FileUse("unseen", "ctypes")
        if isinstance(path, (str, os.PathLike)) and os.path.dirname(path):
            yield from _code_uses(os.path.abspath(path), "import" if event == "import" else "read")
    elif isinstance(first, int) or module.startswith("importlib.metadata"):
        return
    elif event == "os.listdir" and is_lull_module(module):
        # Lull looks for installed packages.
        return
    elif module == "tokenize" and str(first).endswith(".py"):
        # A traceback or a warning shows a line of it.
        return
    elif module.startswith(_CODE_LOADERS):
        if event == "open" and not arguments[2] & (os.O_WRONLY | os.O_RDWR):
            yield from _code_uses(os.path.abspath(first), "import" if _imports(caller) else "read")
    else:
        for kind, name in _file_uses(event, *arguments):
            if not _NOT_DATA.search(path := os.path.abspath(os.fsdecode(name or "."))):
                yield FileUse("read", f"{path}/") if kind == "list" else FileUse(kind, path)


def _imports(frame: types.FrameType | None) -> bool:
    """Whether importlib, at `frame`, is importing a module by name and not by an explicit path."""
    while frame and _module_of_frame(frame).startswith(_CODE_LOADERS):
        if frame.f_code.co_name == "_find_and_load":
            return True
        frame = frame.f_back
    return False


def _code_uses(path: str, kind: str) -> Iterator[FileUse]:
    # With valid bytecode in the cache, Python does not open the source.
    with contextlib.suppress(ValueError):
        path = importlib.util.source_from_cache(path) if path.endswith(".pyc") else path
    if library := _LIBRARY_FILE.match(path):
        _collected_uses.add(FileUse("library", library[1]))
    elif not is_standard_path(path):
        yield FileUse(kind, path)


def _database_uses(name: str) -> Iterator[FileUse]:
    if name.startswith("file:"):
        # This is imported late, because it is slow to load.
        from urllib.request import url2pathname

        uri = urllib.parse.urlsplit(name)
        name = "" if "mode=memory" in uri.query else url2pathname(uri.path)
    if name not in ("", ":memory:") and not _LIBRARY_FILE.match(path := os.path.abspath(name)):
        yield FileUse("database", path)


def _watch_attachments(sqlite3: Any) -> None:
    """Reports the databases that SQLite attaches to a connection, which raise no audit event."""
    connect = sqlite3.connect

    def authorize(action: int, name: str | None, *_: object) -> int:
        if action == _SQLITE_ATTACH:
            # SQLite does not tell a name that is a parameter of the statement.
            unseen = [FileUse("unseen", "an attached database")]
            _collected_uses.update(unseen if name is None else _database_uses(name))
        return 0

    @functools.wraps(connect)
    def watched_connect(*arguments: Any, **options: Any) -> Any:
        (connection := connect(*arguments, **options)).set_authorizer(authorize)
        return connection

    sqlite3.connect = sqlite3.dbapi2.connect = watched_connect


def _file_uses(event: str, path: Any, *details: Any) -> Iterator[tuple[str, Any]]:
    if event == "open":
        flags = details[1]
        if not flags & (os.O_TRUNC | os.O_APPEND | os.O_EXCL):
            yield "read", path
        if flags & (os.O_WRONLY | os.O_RDWR):
            yield "append" if flags & os.O_APPEND else "write", path
    elif event in ("os.listdir", "os.scandir"):
        yield "list", path
    # Otherwise the path is relative to a descriptor.
    elif event == "os.truncate" or details[-1] < 0:
        if event in ("os.rename", "os.truncate"):
            yield "read", path
        yield "write", path
        if event == "os.rename":
            yield "write", details[0]


def _collect_use(use: FileUse) -> None:
    """Records that the running call has used an input, such as an environment variable.

    Uses by Lull's own code are ignored, for example when it copies variables for donors.
    """
    frame = sys._getframe(1).f_back
    # Lull never calls `os.getenv`, except as the function of a map.
    while (
        frame and _module_of_frame(frame) in _MAPPING_MODULES and frame.f_code.co_name != "getenv"
    ):
        frame = frame.f_back
    if not is_lull_module(_module_of_frame(frame)):
        _collected_uses.add(use)


def _watch_environment() -> None:
    """Patches the class of `os.environ`, to record which variables calls read.

    That also covers `os.environb` and `os.getenv`.
    """
    kind: Any = type(os.environ)
    get_item, iterate = kind.__getitem__, kind.__iter__

    def watched_get_item(environment: Any, name: Any) -> Any:
        if isinstance(name, (str, bytes)):
            # Windows ignores the case of names.
            text = os.fsdecode(name)
            _collect_use(FileUse("variable", text.upper() if os.name == "nt" else text))
        return get_item(environment, name)

    def watched_iterate(environment: Any) -> Any:
        _collect_use(FileUse("environment", ""))
        return iterate(environment)

    kind.__getitem__, kind.__iter__ = watched_get_item, watched_iterate


class _WatchedArguments(list[str]):
    """A `sys.argv` that notes when a call reads any entry but the first, the script's name."""

    def __getitem__(self, index: Any) -> Any:
        if index != 0:
            _collect_use(FileUse("arguments", ""))
        return super().__getitem__(index)

    def __iter__(self) -> Iterator[str]:
        _collect_use(FileUse("arguments", ""))
        return super().__iter__()

    def __contains__(self, word: object) -> bool:
        _collect_use(FileUse("arguments", ""))
        return super().__contains__(word)

    def __reduce__(self) -> tuple[Any, ...]:
        return list, (self.copy(),)


class _WatchedStat:
    """Wraps `os.stat` or `os.lstat`, to record the paths that the user's calls test.

    These built-ins raise no audit event. The wrapper is a class because a Python function, unlike a
    built-in, would become a bound method when stored as a class attribute.
    """

    __module__ = "os"

    def __init__(self, standard: Callable[..., os.stat_result]) -> None:
        self.__wrapped__, self.__name__ = standard, standard.__name__
        for functions in (os.supports_dir_fd, os.supports_fd, os.supports_follow_symlinks):
            if standard in functions:
                functions.add(self)

    def __call__(self, path: Any, **options: Any) -> os.stat_result:
        is_named = isinstance(path, (str, bytes, os.PathLike)) and options.get("dir_fd") is None
        if is_named and not getattr(_observing, "is_busy", False):
            with observing_uses(False):
                _note_test(path, sys._getframe().f_back)
        return self.__wrapped__(path, **options)

    def __reduce__(self) -> str:
        return self.__name__


def _note_test(path: Any, frame: types.FrameType | None) -> None:
    """Records that the user's code has tested a path, as with `os.path.exists`.

    Tests by libraries are ignored, since they try many paths that do not matter.
    """
    function = "stat"
    while frame and _module_of_frame(frame).partition(".")[0] in _PATH_MODULES:
        function, frame = frame.f_code.co_name, frame.f_back
    if _module_of_frame(frame) == "pandas.io.parquet" and os.path.isdir(path):
        # pandas opens a single file itself, but leaves a folder to pyarrow.
        _collected_uses.add(FileUse("unseen", "a Parquet folder"))
    elif is_own_module(_module_of_frame(frame)) and "\0" not in (name := os.fsdecode(path)):
        kind = "status" if function in _DETAILED_TESTS else "presence"
        if not _NOT_DATA.search(name := os.path.abspath(name)):
            _collected_uses.add(FileUse(kind, name))
