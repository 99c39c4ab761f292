"""Tracks the files and other outside inputs of a call, so that `resume=` notices changes to them.

Each input has a name and a state, which is usually a digest. A file's name is its path, relative if
it is in the working folder. Other names begin with the kind of input, such as "variable".
"""

from __future__ import annotations

import contextlib
import functools
import os
import re
import sys
import time
from collections.abc import Iterable, Mapping, Sequence
from typing import Callable

from lull._base.digests import digest_of, without_working_folder
from lull._files.file_effects import real_paths_of
from lull._files.workspace import Workspace
from lull._protocol.effects import Effects
from lull._protocol.use_chain import CHAIN_START, link_digest
from lull._resume.compiled_readers import can_reach
from lull._resume.file_changes import CallTrace
from lull._resume.file_copies import ABSENT
from lull._resume.file_state import FOLDER_ENTRY, FileState
from lull._resume.records import ResultRecord
from lull._resume.resume_folder import ResumeFolder

_INPUT_LABELS = {
    "": "the file {}",
    "arguments": "the command line",
    "database": "the database {}",
    "environment": "the environment",
    "library": "the package of {}",
    "link": "the target of {}",
    "presence": "the existence of {}",
    "shared": "the list of files in shared=",
    "status": "the size or date of {}",
    "variable": "the environment variable {}",
    "zone": "the time zone",
}
_FILE_TESTS = ("presence", "status")
_TESTS_LOG_SUFFIX = "-tests"
# These environment variables differ in each terminal or batch job. They count as inputs only if the
# script mentions them.
_SESSION_VARIABLE = re.compile(
    r"_|(OLD)?PWD|SHLVL|COLUMNS|LINES|DISPLAY|HOSTNAME|STY|TE?MP(DIR)?|WINDOWID|INVOCATION_ID"
    r"|JOURNAL_STREAM|(TERM|TMUX|SLURM)\w*|(DBUS|JPY|LSB|LULL|PBS|PYTEST|SSH|VSCODE|WT|XDG)_\w+"
)


class CallInputs:
    """Records the files, environment variables and other inputs that one call uses, for `resume=`.

    It also checks whether the inputs of a saved result have changed. Callers hold `folder.lock`.
    """

    def __init__(
        self,
        folder: ResumeFolder,
        trace: CallTrace,
        environments: Sequence[Mapping[str, str]],
        files: FileState | None,
        declared: Callable[[], list[str] | None],
    ) -> None:
        # `declared` lists the inputs that `shared=` names, or is None without that option.
        self._declared = declared
        self._folder, self._ledger, self._trace = folder, folder.ledger, trace
        # `environments` has `os.environ` from the pool's creation and from the time of the call,
        # since a local worker may have started at either. `files` is None with `local=True`.
        self._environments, self._files = environments, files
        self._process, self._logs = "", set[str]()
        self.is_donated = False

    def begin_in(self, process: str) -> None:
        """Records which local worker runs the call, since the worker may have cached files."""
        self._process = process
        self._logs |= {process, process + _TESTS_LOG_SUFFIX}
        # The call may also use the worker's open databases, and the libraries of its arguments.
        for file in self._folder.databases.opened_in[process]:
            self._add("database", file)
        for module in self._trace.call.libraries:
            self._add("library", module)
        # Compiled code reads the time zone.
        self._add("zone", "")

    def note(self, kind: str, name: str) -> None:
        """Records an input that a local call has used, such as a file if `kind` is "read"."""
        if kind in ("read", "import"):
            # The result's key already covers all that calls can reach of a module that the script
            # has imported.
            if kind == "read" or not _is_imported(name):
                self._note_link(name)
                self._note_read(self._process, name)
        elif kind in ("database", *_FILE_TESTS):
            if (file := self._ledger.name_of(name)) not in self._trace.changes:
                self._add(kind, file)
            if kind == "database":
                self._note_link(name)
                self._folder.databases.note_opened(self._process, file)
        elif kind in ("unseen", "compiled"):
            call = self._trace.call
            if kind == "unseen" or can_reach((*call.code.libraries, *call.libraries), name):
                self._note_unseen(name)
        elif kind != "variable" or self._is_input_variable(name):
            self._add(kind, name)

    @property
    def unseen_reader(self) -> str:
        """What the call's worker has used that may have read unknown inputs, or ""."""
        return self._folder.unseen_readers.get(self._process, "")

    def _note_unseen(self, reader: str) -> None:
        """Takes the files in `shared=` for the input of a reader that Lull cannot observe."""
        if (paths := self._declared()) is None:
            self._folder.unseen_readers.setdefault(self._process, reader)
        else:
            self._add("shared", "")
            self._assume(self._process, self._file_states(paths))

    def note_donated(self, job: str, effects: Effects, workspace: Workspace) -> None:
        """Records the files that a donor has read while running a call of a `local=True` pool.

        It digests this machine's copies, so they must not have changed since the donor got them.
        """
        reader, self.is_donated = self._folder.read_log_of(job), True
        # We do not see every call of a donor, so it may have cached any shared file.
        self._assume(reader, self._file_states(workspace.versions))
        for paths, suffix in ((effects.read, ""), (effects.missing, ""), (effects.listed, "/")):
            for path in real_paths_of(paths, workspace).values():
                # A donor must not be able to make us read files that are not shared.
                if path in workspace.versions or not os.path.isfile(path):
                    self._note_read(reader, path + suffix)

    def note_snapshot(self, job: str, effects: Effects, files: FileState) -> None:
        """Records which files in `outputs=` a donor looked at, so that `resume=` notices changes.

        It is used only without `local=True`.
        """
        reader, self.is_donated = self._folder.read_log_of(job), True
        # The other shared files need no record, since their digests are part of the result's key.
        workspace, name_of = files.workspace, self._ledger.name_of
        states = files.in_outputs.items()
        self._assume(reader, ((name_of(path), one) for path, one in states if one != FOLDER_ENTRY))
        uses = {"read": [*effects.read], "missing": [*effects.missing], "listed": [*effects.listed]}
        for kind, _, path in (use.partition(":") for use in effects.uses[1:]):
            uses.get(kind, []).append(path)
        links = self._folder.links[reader]
        if effects.uses and effects.uses[0] != CHAIN_START and effects.uses[0] not in links:
            # A result is lost. Its call may have cached that some file does not exist.
            folders = (f"{name_of(path)}/" for path, one in states if one == FOLDER_ENTRY)
            self._log(reader, [(one, self._cached_state(one)) for one in folders])
        links.add(link_digest(effects.uses))
        for kind, paths in uses.items():
            for path in filter(workspace.is_output, real_paths_of(paths, workspace).values()):
                name = name_of(path) + "/" * (kind == "listed")
                state = self._state_of(name) if kind == "listed" else files.in_outputs.get(path)
                self._trace.reads[name] = state or ABSENT
                self._log(reader, [(name, self._cached_state(name))])

    def read_logs(self) -> list[tuple[str, int]]:
        """Returns the names and current lengths of the logs of what the call's worker has read.

        The call may depend on any file in those logs, because the worker may have cached it.
        """
        lengths = self._folder.logs.lengths
        return [(log, lengths[log]) for log in sorted(self._logs) if lengths[log]]

    def note_database_writes(self) -> str:
        """Marks the SQLite tables that changed while this call ran as outputs rather than inputs.

        From then on, editing their rows does not invalidate saved results. Returns the path of a
        database that this call used and that has output tables, from this call or another, or "" if
        there is none.
        """
        databases, reads = self._folder.databases, self._trace.reads
        for kind, file in map(_split_input, reads):
            if kind == "database":
                databases.note_writes(file, reads[f"{kind}\0{file}"])
        return self.written_database(reads)

    def written_database(self, reads: Iterable[str]) -> str:
        """Returns the first SQLite database in `reads` that any call has written to, or "".

        `reads` has the names of a call's inputs.
        """
        files = (name for kind, name in map(_split_input, reads) if kind == "database")
        return next(filter(self._folder.databases.has_outputs, files), "")

    def change_since(self, record: ResultRecord, is_exact: bool, of_tests: bool = False) -> str:
        """Describes an input that has changed since the result `record` was saved, or returns "".

        An example is "the file data.csv". `of_tests` selects the files that the call only checked,
        as with `os.path.exists`, instead of all other inputs.
        """
        call = self._trace.call
        snapshot = self._files if record.changes is None else None
        # Without `is_exact`, files that an earlier run's later calls wrote are no change.
        holds = functools.partial(self._holds, snapshot, is_exact)
        reads = (one for one in record.reads if (_split_input(one)[0] in _FILE_TESTS) == of_tests)
        changed = next((one for one in reads if not holds(False, one, record.reads[one])), "")
        for log, length in record.read_logs:
            if not changed and log.endswith(_TESTS_LOG_SUFFIX) == of_tests:
                changed = self._folder.logs.changed_input(
                    log, length, call, functools.partial(holds, True)
                )
        kind, name = _split_input(changed)
        return changed and _INPUT_LABELS[kind].format(name)

    def has_new_content(self, record: ResultRecord, is_exact: bool) -> bool:
        """Whether a file that was read for the saved result `record` now has other content.

        If so, the call works on new data, so `resume=` lets it append to its output files again.
        """
        return any(
            not self._holds(self._files, is_exact, True, name, state)
            for name, state in record.reads.items()
            if (state != ABSENT or is_exact) and not name.endswith("/")
        )

    def _holds(
        self, snapshot: FileState | None, is_exact: bool, is_cached: bool, entry: str, state: str
    ) -> bool:
        """Whether an input of a saved result, such as a file, still matches the digest `state`."""
        # `is_cached` means that the worker has read the input, but perhaps for another call. Unless
        # `is_exact` is set, an earlier run's writes by calls not yet reached in this run are
        # ignored.
        (kind, name), ledger, trace = _split_input(entry), self._ledger, self._trace
        if kind == "database":
            return not self._folder.databases.changed_tables(name, state)
        if kind:
            is_output = kind in _FILE_TESTS and not is_exact and ledger.is_output(name, trace)
            return is_output or self._state_of(entry) == state
        if snapshot and snapshot.in_outputs.get(ledger.path_of(name), ABSENT) == state:
            return True
        if is_cached and ledger.is_appended_to(name, trace):
            return True
        if is_exact and not (is_cached and name.endswith("/")):
            return ledger.state_of(name) == state
        # Calls with the same code and options write in any order, so their outputs do not count as
        # inputs that this call may have used from a cache.
        return ledger.could_read(name, state, trace, includes_own=is_cached)

    def _state_of(self, entry: str) -> str:
        kind, name = _split_input(entry)
        if kind == "variable":
            return digest_of(*(one.get(name) for one in self._environments))
        if kind == "environment":
            return digest_of(
                *(sorted(filter(self._is_input_variable, one)) for one in self._environments)
            )
        if kind == "arguments":
            return digest_of(
                [without_working_folder(str(one), os.getcwd()) for one in sys.argv[1:]]
            )
        if kind == "shared":
            paths = self._declared()
            return "" if paths is None else digest_of(sorted(map(self._ledger.name_of, paths)))
        if kind == "zone":
            zones = (one.get("TZ") for one in self._environments)
            return digest_of(time.tzname, time.timezone, *zones)
        if kind == "link":
            return self._ledger.name_of(self._ledger.path_of(name))
        if kind == "library":
            return self._folder.library_version(name)
        if kind == "database":
            return self._folder.databases.state_of(name)
        if kind in _FILE_TESTS:
            return _file_status(self._ledger.path_of(name), has_details=kind == "status")
        return self._ledger.state_of(name)

    def _file_states(self, paths: Iterable[str]) -> Iterable[tuple[str, str]]:
        return ((file, self._ledger.state_of(file)) for file in map(self._ledger.name_of, paths))

    def _cached_state(self, file: str) -> str:
        """Returns the digest to log for a file or folder whose content a worker may keep in memory.

        For a file, it is the digest recorded when this call read it. For a folder, it is a digest
        of the names in it now, except those of files that calls created.
        """
        if file.endswith("/"):
            return self._ledger.listing_without_outputs(file, self._trace, includes_own=True)
        return self._trace.reads[file]

    def _is_input_variable(self, variable: str) -> bool:
        """Whether a change to an environment variable should invalidate the call's saved result.

        One that differs in each terminal, such as `PWD`, should only if the script mentions it.
        """
        is_mentioned = variable in self._trace.call.code.variables
        return is_mentioned or not _SESSION_VARIABLE.fullmatch(variable)

    def _note_link(self, path: str) -> None:
        """Records where a path leads, if it passes through a symbolic link.

        Files are tracked by their real paths, but the link may lead elsewhere in the next run.
        """
        if os.path.realpath(path) != (path := os.path.normpath(path)):
            self._add("link", self._ledger.unresolved_name_of(path))

    def _note_read(self, log: str, path: str) -> None:
        self._ledger.note_read(self._trace, file := self._ledger.name_of(path))
        if file in self._trace.reads:
            self._log(log, [(file, self._cached_state(file))])

    def _add(self, kind: str, name: str) -> None:
        if (entry := f"{kind}\0{name}") not in self._trace.reads:
            state = self._trace.reads[entry] = self._state_of(entry)
            self._log(self._process + _TESTS_LOG_SUFFIX * (kind in _FILE_TESTS), [(entry, state)])

    def _assume(self, log: str, reads: Iterable[tuple[str, str]]) -> None:
        """Assumes that a worker has read the files in `reads`, as Lull cannot see all it reads."""
        # They are added only once for each log.
        self._log(log, () if log in self._folder.assumed else reads)
        self._folder.assumed.add(log)

    def _log(self, log: str, reads: Iterable[tuple[str, str]]) -> None:
        self._logs.add(log)
        self._folder.logs.extend(log, reads, self._trace.call)


def _split_input(entry: str) -> tuple[str, str]:
    kind, _, name = entry.rpartition("\0")
    return kind, name


def _is_imported(path: str) -> bool:
    modules = (one for one in sys.modules.copy().values() if type(one) is type(sys))
    return any(vars(module).get("__file__") == path for module in modules)


def _file_status(path: str, has_details: bool) -> str:
    if os.path.isdir(path):
        return FOLDER_ENTRY
    with contextlib.suppress(OSError, ValueError):
        found = os.stat(path)
        return digest_of(has_details and (found.st_size, found.st_mtime_ns))
    return ABSENT
