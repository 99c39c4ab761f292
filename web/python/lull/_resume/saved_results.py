"""Connects one pool or map to its `resume=` folder, numbering its calls and deriving their keys."""

from __future__ import annotations

import functools
import os
import sys
import threading
from collections.abc import Mapping
from typing import NamedTuple

from lull._base.digests import digest_of, files_digest
from lull._base.errors import ItemError, notify
from lull._files.workspace import Workspace
from lull._resume.file_state import FileState
from lull._resume.former.pickle_keys import FormerKeys
from lull._resume.identity import CallIdentity, CodeVersion
from lull._resume.numbering import run_undo_steps
from lull._resume.records import LOCAL_CONTEXT_PREFIX
from lull._resume.resume_folder import ResumeFolder
from lull._shipping.local_packages import local_version
from lull._shipping.session import Session

PACKAGES = "a package"
SITE_VERSIONS = "the site's Python or packages"
_DONORS_PREFIX = "donors:"

_resume_folders: dict[tuple[int, str], ResumeFolder] = {}
_last_failed: dict[ResumeFolder, SavedResults] = {}
"""For each folder, the pool or map that most recently had a failed call."""
_opening_folder = threading.Lock()


class Setting(NamedTuple):
    """What a call's result depends on apart from its arguments: code, variables, packages, options.

    `contexts` has one combined digest for local workers, one for donors, or both, since their
    packages and files differ. `ingredients` has separate digests of the parts, for messages.
    """

    contexts: tuple[str, ...]
    """The digests of code, variables, packages and options under which to look for a result.

    New results are saved under the first.
    """
    ingredients: dict[str, str]
    """Separate digests of the code, variables, packages and options, to say which has changed."""


class SavedResults:
    def __init__(self, path: str | os.PathLike[str], session: Session) -> None:
        # A forked child must not append to its parent's file.
        key, options = (os.getpid(), os.path.realpath(path)), session.options
        with _opening_folder:
            if key not in _resume_folders or not _resume_folders[key].journal.exists():
                _resume_folders[key] = ResumeFolder(key[1], options.limits)
            self.folder = folder = _resume_folders[key]
        self.journal, self.ledger, self.session = folder.journal, folder.ledger, session
        self._options_digest = digest_of(options.semantics, options.unpickles)
        has_former = folder.former and folder.former.has_pickle_keys and not options.is_local
        self.former = FormerKeys(session) if has_former else None
        self._calls: list[CallIdentity] = []
        self._failed: set[CallIdentity] = set()
        self._settings: dict[object, Setting] = {}
        self._has_donors_contexts = bool(self.journal.keys(_DONORS_PREFIX))
        self._first_environment = self._last_environment = dict(os.environ)
        self.file_state = functools.lru_cache(1)(FileState)
        self._wheels_digest = functools.cache(lambda names: files_digest(session.wheels_for(names)))
        failed = _last_failed.pop(folder, None)
        if failed and failed.session.options.limits != options.limits:
            failed._rewind_for_other_limits()
        if not options.is_local:
            # Donors must not get what a killed local process has left half written.
            with folder.lock:
                self.ledger.recover()

    @property
    def workspace(self) -> Workspace:
        return self.session.files.current_workspace()

    def environments(self) -> tuple[Mapping[str, str], ...]:
        """Returns the environment variables as they were when this object was created, and now."""
        if not self.session.options.is_local:
            return self._first_environment, os.environ
        if (now := dict(os.environ)) != self._last_environment:
            self._last_environment = now
        return self._first_environment, self._last_environment

    def number(self, call: CallIdentity) -> CallIdentity:
        with self.folder.lock:
            self.folder.numbers.take(call)
        self._calls.append(call)
        return call

    def rewind(self, calls: list[CallIdentity] | None = None) -> None:
        """Marks `calls` (by default, all) as interrupted, after Ctrl-C or an error.

        If the script makes them again, as in a notebook, they reuse the results saved so far.
        """
        with self.folder.lock:
            calls = self._calls if calls is None else calls
            self.folder.history.interrupt(set(calls))
            for call in reversed(calls):
                run_undo_steps(call.undo)
                run_undo_steps(call.seed_undo)

    def declared_inputs(self) -> list[str] | None:
        """Returns the files in `shared=` outside the outputs, or None without that option."""
        return _inputs_of(self.workspace) if self.session.options.names_inputs else None

    def setting_of(self, code: CodeVersion, files: FileState | None) -> Setting:
        """Returns the digests under which the results of `code` are saved and looked up.

        `files` describes the files that donors get, and is None for a call with `local=True`.
        """
        shared = files or (self.file_state(self.workspace) if self._has_donors_contexts else None)
        if (key := (code.digest, shared and shared.digest, os.getcwd())) not in self._settings:
            self._settings[key] = (
                self._setting_on_donors(code, files) if files else self._setting_here(code, shared)
            )
        return self._settings[key]

    def verify(self, workspace: Workspace) -> None:
        """Stops saving results if a shared file changed while it was uploaded.

        Donors may then have other contents than `resume=` has recorded.
        """
        files, ledger = self.file_state(workspace), self.ledger
        changed = filter(workspace.has_changed, workspace.versions)
        paths = (path for path in changed if not ledger.has_changes(ledger.name_of(path)))
        if files.is_exact and (path := next(paths, None)):
            files.is_exact = False
            notify(f"warning: results are not saved for resume=, because {path} is changing.")

    def note_failure(self, call: CallIdentity, error: BaseException, is_traceless: bool) -> None:
        with self.folder.lock:
            _last_failed[self.folder] = self
            self._failed.add(call)
            if is_traceless:
                self.folder.numbers.release(call)
            if type(error) is not ItemError or error.name not in ("TimeoutError", "MemoryError"):
                # With the same random numbers, a retry would fail in the same way.
                call.seed_undo.clear()

    def _setting_here(self, code: CodeVersion, shared: FileState | None) -> Setting:
        common = {
            "Python or a package": digest_of(sys.version_info[:2], _local_versions(code.libraries)),
            "the working folder": self.ledger.name_of("."),
            "an option": self._options_digest,
        }
        context = LOCAL_CONTEXT_PREFIX + digest_of(code.digest, *common.values())
        other = shared and self.journal.get(self._donors_key(code, shared))
        return Setting((context, other) if other else (context,), {**code.ingredients, **common})

    def _setting_on_donors(self, code: CodeVersion, files: FileState) -> Setting:
        libraries = code.libraries
        common = {
            PACKAGES: digest_of(self._wheels_digest(libraries), _local_versions(libraries)),
            SITE_VERSIONS: digest_of(self.session.gateway.python_versions()),
            "an option": self._options_digest,
            **files.ingredients,
        }
        context = digest_of((code.digest, files.digest), common)
        if self.journal.get(key := self._donors_key(code, files)) != context:
            self.journal.put(key, context)
        contexts = context, *self._setting_here(code, None).contexts
        return Setting(contexts, {**code.ingredients, **common})

    def _donors_key(self, code: CodeVersion, files: FileState) -> str:
        """Returns the key under which `resume=` stores where to find donors' results for `code`.

        The results' own keys depend on the site's Python, which an unconnected run cannot ask for.
        """
        packages = self._wheels_digest(()), _local_versions(code.libraries)
        return _DONORS_PREFIX + digest_of(code.digest, files.digest, self._options_digest, packages)

    def _rewind_for_other_limits(self) -> None:
        """Resets the numbering of the calls of this object's pool or map, one of which has failed.

        It is used when a new pool has other limits, such as a longer timeout. That pool's calls
        then get the same keys and find the saved results, instead of counting as further calls.
        """
        finished = {call.text for call in self._calls if call.undo and call not in self._failed}
        # If only the failed calls were repeated, they would get the results of identical calls that
        # have finished.
        if any(call.text in finished for call in self._failed.copy()):
            notify("these calls count as new ones, because a failed call equals a finished one.")
        else:
            self.rewind()


@functools.lru_cache(1)
def _inputs_of(workspace: Workspace) -> list[str]:
    return [path for path in workspace.versions if not workspace.is_output(path)]


def _local_versions(libraries: tuple[str, ...]) -> list[tuple[str, str]]:
    return sorted(filter(None, (local_version(one) for one in libraries)))
