"""Turns the entries of file-journal.ts into a call's effects."""

from __future__ import annotations

import builtins
import collections
import contextlib
import functools
import importlib.machinery
import io
import json
import linecache
import os
import re
import reprlib
import sys
import tempfile
import types
import weakref
from collections.abc import Iterator
from typing import Any, Callable

from lull._base.import_hooks import when_imported
from lull._base.paths import is_within
from lull._protocol.effects import NO_EFFECTS, PATH_CHARS_MAX, Effects
from lull_worker.memory_maps import replace_mmap, save_mappings
from lull_worker.name_rules import name_rules
from lull_worker.notices import differences, log_difference, note_difference
from lull_worker.use_chain import UseChain

# In the sandbox. Not all of /tmp, because the user's folders may be mirrored there.
_SCRATCH = "/tmp/lull-scratch"
_MATPLOTLIB_FOLDER = "lull-matplotlib"
_SHARED_MEMORY = "/dev/shm"
# Libraries look for optional settings here.
UNREPORTED_FOLDERS = ("/bin", "/dev", "/etc", "/lib", "/proc", "/sbin", "/sys", "/usr")
_RESULT_OUTLINE = reprlib.Repr()
_RESULT_OUTLINE.maxstring = _RESULT_OUTLINE.maxother = PATH_CHARS_MAX
_RESULT_OUTLINE.maxdict = _RESULT_OUTLINE.maxtuple = 20
_EMPTY_FOLDER_NOTICE = "Lull: an empty folder stays on the donor, unless it is in outputs=."
_TEMPORARY_FILE_DIFFERENCE = (
    "A call returns the path of a temporary file, which stays on the donor. Return its content."
)
_EXECUTABLE_NOTICE = "Lull: outputs are never executable. Call os.chmod in your script instead."


class CallFiles:
    def __init__(self, journal: Any, as_on_caller: Callable[[str], str]) -> None:
        self._as_on_caller, self._scratch = as_on_caller, as_on_caller(_SCRATCH)
        self._journal, self._take_entries = journal, journal.take
        name_rules.fold_file_system = journal.foldNames
        self.use_chain: UseChain | None = None
        self._trace = ""
        self._listed: list[str] = []
        self._globbed: set[str] = set()
        self._left_in_scratch: list[str] = []
        self.created_paths: set[str] = set()
        """Those of the last call's files that were not there before it."""
        self.configure([], reports_reads=False)
        scratch = self._scratch
        os.makedirs(scratch, exist_ok=True)
        os.environ.update(TMPDIR=scratch, XDG_CACHE_HOME=scratch, XDG_CONFIG_HOME=scratch)
        # Matplotlib follows those only on Linux.
        os.environ["MPLCONFIGDIR"] = os.path.join(scratch, _MATPLOTLIB_FOLDER)
        tempfile.tempdir, sys.dont_write_bytecode = scratch, True
        self._ignore_own_lookups()
        when_imported("glob", self._watch_glob)
        when_imported("pathlib", self._watch_path_glob)
        replace_mmap()

    def configure(self, outputs: list[str], reports_reads: bool) -> None:
        self._cwd, self._reports_reads = os.getcwd(), reports_reads
        # /tmp may have become a link, as on macOS.
        self._scratch = os.path.realpath(self._scratch)
        # A rename onto an output that is a link replaces that link.
        spellings = (os.path.realpath, os.path.abspath)
        self._outputs = [(at, spell(p)) for spell in spellings for at, p in enumerate(outputs)]
        if outputs:
            vars(builtins)["open"] = vars(io)["open"] = staticmethod(_watching_position(open))

    @property
    def has_written_outputs(self) -> bool:
        save_mappings()
        return bool(self._outputs) and any(
            self._output_of(self._as_on_caller(path)) is not None
            for path in self._journal.changedFiles()
        )

    def changed_paths(self) -> list[str]:
        save_mappings()
        return self._reported([*map(self._as_on_caller, self._journal.changedFiles())])

    def open_paths(self) -> list[str]:
        return self._reported([*map(self._as_on_caller, self._journal.filesOpenForWriting())])

    def unrecorded(self, function: Callable[..., Any]) -> Callable[..., Any]:
        def call(*args: Any, **kwargs: Any) -> Any:
            was_recording, self._journal.isRecording = self._journal.isRecording, False
            try:
                return function(*args, **kwargs)
            finally:
                self._journal.isRecording = was_recording

        return call

    def begin(self) -> None:
        self._journal.isRecording = True

    def end(self) -> Effects:
        save_mappings()
        if not ((text := self._take_entries()) or self._listed or self._globbed):
            return NO_EFFECTS
        entries = collections.defaultdict(list, json.loads(text or '{"changes": []}'))
        entries["listed"] += self._listed
        globbed, self._listed, self._globbed = sorted(self._globbed), [], set()
        changes = sorted(
            (self._as_on_caller(path), *rest) for path, *rest in entries.pop("changes")
        )
        for paths in entries.values():
            paths[:] = map(self._as_on_caller, paths)
        self.created_paths = {*self._reported(entries["created"])}
        missing = [path for path in entries["missing"] if not _is_present(path)]
        removed = [path for path in entries["removed"] if not os.path.lexists(path)]
        written, left_behind = [], []
        names_outputs = differences.are_refused or bool(self._outputs)
        for path, offset, is_open, *date in changes:
            if (place := self._output_of(path)) and not os.path.islink(path):
                written.append((*place, _take(path, offset, is_open), offset is not None, *date))
            elif not os.path.isdir(path):
                left_behind.append(path)
            elif names_outputs and not os.listdir(path) and self._reported([path]):
                log_difference(_EMPTY_FOLDER_NOTICE)
                if differences.are_refused:
                    # Otherwise the next attempt would find the folder, and succeed.
                    os.rmdir(path)
        self._trace = self._unreported_use(entries, [path for path, *_ in changes])
        self._left_in_scratch = [path for path in left_behind if is_within(path, self._scratch)]
        if self.use_chain is not None:
            created = {path for path, *_ in changes}
            absent = [path for path in missing if os.path.realpath(path) not in created]
            listed = [*entries["listed"], *(one.rstrip("/").rpartition("/")[0] for one in globbed)]
            uses = {"read": entries["read"], "listed": listed, "missing": absent}
            self.use_chain.add(self._uses_in_outputs(uses))
        return Effects(
            written=written,
            missing=self._reported(missing),
            unwritable=self._reported(entries["unwritable"]),
            listed=self._reported(entries["listed"]),
            globbed=globbed,
            read=self._reported(
                [
                    p
                    for p in entries["read"]
                    if self._reports_reads or self._output_of(p) is not None
                ]
            ),
            left_behind=self._reported(left_behind),
            removed=self._reported(removed),
        )

    def check_result(self, value: object) -> None:
        """Notes if a call has returned the path of a temporary file, which stays on the donor."""
        if self._left_in_scratch and os.path.basename(_SCRATCH) in _shown(value):
            note_difference(_TEMPORARY_FILE_DIFFERENCE)
        self._left_in_scratch = []

    def take_trace(self) -> str:
        """Returns a phrase for a use of files that the last call's `Effects` do not show."""
        trace, self._trace = self._trace, ""
        for path in self._journal.filesOpenForWriting():
            return f"left {os.path.basename(path)} open for writing"
        return trace

    def _unreported_use(self, entries: dict[str, list[str]], changed: list[str]) -> str:
        """The submitter's temporary folders may have files, and would keep those of the call."""
        own = os.path.join(self._scratch, _MATPLOTLIB_FOLDER), os.path.join(self._cwd, ".lull")
        for path in changed:
            if not self._reported([path]) and not any(is_within(path, one) for one in own):
                return f"left {os.path.basename(path)} in a temporary or system folder"
        temporary = self._scratch, self._as_on_caller(_SCRATCH), _SHARED_MEMORY
        for path in {*entries["missing"]} - {*entries["transient"]}:
            is_temporary = os.path.dirname(path) in temporary
            if is_temporary and os.path.basename(path) != _MATPLOTLIB_FOLDER:
                return f"looked for {os.path.basename(path)} in a temporary folder"
        is_listed = any(os.path.normpath(path) in temporary for path in entries["listed"])
        return "listed a temporary folder" if is_listed else ""

    def _uses_in_outputs(self, uses: dict[str, list[str]]) -> Iterator[str]:
        for kind, paths in uses.items():
            real = (os.path.realpath(path) for path in paths if path)
            for path in self._reported([p for p in real if self._output_of(p) is not None]):
                yield f"{kind}:{path}"[:PATH_CHARS_MAX]

    def _watch_glob(self, glob: Any) -> None:
        search = glob.iglob

        @functools.wraps(search)
        def iglob(pathname: Any, **options: Any) -> Iterator[Any]:
            found = search(pathname, **options)
            return self._globbing(pathname, found, options.get("include_hidden", False))

        glob.iglob = iglob

    def _watch_path_glob(self, pathlib: Any) -> None:
        search = pathlib.Path.glob

        @functools.wraps(search)
        def glob(path: Any, pattern: Any, **options: Any) -> Iterator[Any]:
            # `Path.glob` lists the first folder at once.
            found = (one for _ in [0] for one in search(path, pattern, **options))
            return self._globbing(pattern, found, includes_hidden=True)

        pathlib.Path.glob = glob

    def _globbing(self, pattern: Any, found: Iterator[Any], includes_hidden: bool) -> Iterator[Any]:
        """Records a search's folders with its wildcards, since other names do not matter."""
        self._listed += self._journal.takeListed()
        paths = list(found)
        *parents, last = re.split(r"[/\\]+", os.fsdecode(pattern).rstrip("/\\"))
        wildcards = [last, *(f"{one}/" for one in parents if re.search(r"[*?[]", one))]
        wildcards += [f".{one}" for one in wildcards if includes_hidden and one.startswith("*")]
        for folder in self._reported([*map(self._as_on_caller, self._journal.takeListed())]):
            self._globbed.update(f"{folder}/{one}"[:PATH_CHARS_MAX] for one in wildcards)
        return iter(paths)

    def _ignore_own_lookups(self) -> None:
        """Python searches the working folder for modules, their versions and their sources."""
        machinery: Any = importlib.machinery
        machinery.FileFinder.find_spec = self.unrecorded(machinery.FileFinder.find_spec)
        find = machinery.PathFinder.find_distributions
        machinery.PathFinder.find_distributions = self.unrecorded(
            lambda *args, **kwargs: iter([*find(*args, **kwargs)])
        )
        vars(linecache)["updatecache"] = self.unrecorded(linecache.updatecache)
        # sysconfig resolves this, which would be a path on the machine that built the site.
        sys.executable = "/bin/python"

    def is_output(self, path: str) -> bool:
        return self._output_of(os.path.realpath(path)) is not None

    def _output_of(self, path: str) -> tuple[int, str] | None:
        """Its index, and the path below it."""
        places = ((at, name_rules.below(path, output)) for at, output in self._outputs)
        found = ((at, below) for at, below in places if below is not None)
        return None if is_within(path, self._scratch) else next(found, None)

    def _reported(self, paths: list[str]) -> list[str]:
        """System calls put the working folder before a relative path, and keep its `..`."""
        own = (self._scratch, self._as_on_caller(_SCRATCH), os.path.join(self._cwd, ".lull"))
        system = (self._as_on_caller(folder) for folder in UNREPORTED_FOLDERS)
        ignored = [f for f in (*own, *system) if not is_within(self._cwd, f)]
        return sorted(
            os.path.normpath(_relative_to(self._cwd, path)).replace(os.sep, "/")
            for path in paths
            if 0 < len(path) <= PATH_CHARS_MAX
            and not any(is_within(path, folder) for folder in ignored)
        )


def _shown(value: object) -> str:
    with contextlib.suppress(Exception):
        return _RESULT_OUTLINE.repr(value)
    return ""


def _relative_to(folder: str, path: str) -> str:
    return (path + os.sep).removeprefix(folder + os.sep)


def _is_present(path: str) -> bool:
    """Modules need no bytecode, and the user's need no files, though code may resolve those."""
    if not path.endswith(".py"):
        return "__pycache__" in path.split(os.sep)[1:-1] or os.path.isdir(path)
    modules = [module for module in sys.modules.values() if type(module) is types.ModuleType]
    files = (os.path.normcase(str(vars(module).get("__file__"))) for module in modules)
    real = os.path.normcase(os.path.realpath(path))
    name = os.path.basename(real)
    return any(os.path.normcase(os.path.realpath(f)) == real for f in files if f.endswith(name))


def _watching_position(plain_open: Any) -> Any:
    """`tell` reveals the size of an appended file. Below Python it looks like any flush."""

    def open_file(*args: Any, **kwargs: Any) -> Any:
        file = plain_open(*args, **kwargs)
        if "a" in file.mode:
            # A cycle would keep a dropped file from being flushed.
            reference, name = weakref.ref(file), file.name

            def tell() -> Any:
                if (alive := reference()) is None:
                    return os.stat(name).st_size
                os.fstat(alive.fileno())
                return type(alive).tell(alive)

            file.tell = tell
        return file

    return open_file


def _take(path: str, offset: int | None, is_open: bool) -> bytes | None:
    """Removes the file, so that what a later call sees does not depend on where it runs."""
    if os.path.isdir(path):
        return None
    if os.stat(path).st_mode & 0o111:
        log_difference(_EXECUTABLE_NOTICE)
    with open(path, "rb") as file:
        file.seek(offset or 0)
        content = file.read()
    if not is_open:
        with contextlib.suppress(PermissionError):
            os.unlink(path)
    return content
