"""Takes snapshots of the user's files and folders that donors can see."""

from __future__ import annotations

import copy
import os
import pathlib
from typing import Any

from lull._base.errors import LullError
from lull._base.paths import JOURNAL_FOLDER, drive_of, is_within, relative_path
from lull._files.other_names import ignored_differences, links_along, links_in
from lull._files.shared_files import expand_folders, files_by_name
from lull._options.file_rules import FileRules


class Workspace:
    def __init__(self, shared: Any, outputs: Any, rules: FileRules) -> None:
        self.cwd, self.rules = os.getcwd(), rules
        self._roots = {
            name: source if isinstance(source, bytes) else os.path.abspath(source)
            for name, source in _shared_roots(shared, rules.mirrors).items()
        }
        self._unresolved_outputs = [os.path.abspath(path) for path in _as_paths(outputs)]
        self.outputs = [os.path.realpath(path) for path in self._unresolved_outputs]
        if any(JOURNAL_FOLDER in path.split(os.sep) for path in self.outputs):
            raise LullError(
                f"{JOURNAL_FOLDER} holds the results of resume=, and cannot be an output."
            )
        # The shared paths that donors have at the same place. Renamed files are not included,
        # because donors know them only by their new names.
        self._places: dict[str, Any] = {
            name: path
            for name, path in self._roots.items()
            if not isinstance(shared, dict) and (rules.mirrors or self._is_in_place(name, path))
        }
        for source in self._roots.values():
            if not isinstance(source, bytes):
                # A mistyped path raises here. Scans skip what has vanished since.
                os.stat(source)
        self._scan()

    def rescanned(self) -> Workspace:
        """Returns a new snapshot of the shared files, which shows them as they are now."""
        # The copy keeps its working folder even after `os.chdir`, as a local worker does.
        later = copy.copy(self)
        later._scan()
        return later

    def _scan(self) -> None:
        self.files: dict[str, Any] = {}
        self.versions: dict[str, tuple[int, ...]] = {}
        """The size, modification time and inode of each shared file, by its real path."""
        self.real_paths: dict[str, str] = {}
        """The real path of each shared file, by the name under which it is sent."""
        self.names_in_outputs: set[str] = set()
        """The names of the shared files whose path on donors is within `outputs=`."""
        tops = (*self._places.values(), *self._unresolved_outputs)
        self._folders = list(dict.fromkeys(folder for top in tops for folder in _folders_of(top)))
        self._sources = {self.resolve(one) for one in self._roots.values() if type(one) is str}
        self._real_roots = roots = [self.resolve(top) for top in self._places.values()]
        self._named_links = links_along(tops, self.cwd) if self.rules.mirrors else {}
        self.links = {**self._named_links, **self._nearby_links()} if self.rules.mirrors else {}
        """The symbolic links that are recreated on donors, mapped to their real targets."""
        for name, source in self._roots.items():
            self._add(name, source)
        named = (self.cwd, *tops, *roots, *self.outputs)
        self.drives = {drive_of(str(path)) for path in named} - {""}
        """The Windows drives and network shares of the working folder and the user's paths."""
        self.folders = {self.resolve(folder) for folder in self._folders}
        # A hidden folder is on donors only if a file below it is.
        for folder in {os.path.dirname(path) for path in self.versions}:
            while folder not in self.folders and any(is_within(folder, top) for top in roots):
                self.folders.add(folder)
                folder = os.path.dirname(folder)
        self.visible = {*self.versions, *self.folders}
        """The real paths of all files and folders that donors have, under whatever name."""
        for path in list(self.visible):
            while (path := os.path.dirname(path)) not in self.visible:
                self.visible.add(path)
        self.layout = self._layout()
        """The keyword arguments for `lull_worker.record_effects` that arrange a donor's files."""

    def describe(self) -> str:
        megabytes = sum(size for size, *_ in self.versions.values()) / 2**20
        return f"files shared with donors: {len(self.files):,} ({megabytes:,.1f} MB)"

    def resolve(self, path: str | os.PathLike[str]) -> str:
        return os.path.realpath(os.path.join(self.cwd, path))

    def shares(self, path: str | os.PathLike[str]) -> bool:
        """Whether the user has chosen, with `shared=`, that donors may read the file at `path`."""
        real = self.resolve(path)
        while real not in self._sources:
            real, name = os.path.split(real)
            if name[:1] in ("", ".") or name == JOURNAL_FOLDER:
                return False
        return True

    def is_output(self, path: str) -> bool:
        return any(is_within(path, top) for top in self.outputs)

    def has_changed(self, path: str) -> bool:
        """Whether the shared file at the real path `path` has changed since this snapshot.

        A deleted file counts as unchanged, since it could equally have been deleted after the call.
        """
        is_known = path in self.versions and os.path.exists(path)
        return is_known and _version_of(path) != self.versions[path]

    def would_include(self, path: str) -> bool:
        """Whether donors would get the file or folder `path` if the user's files were sent now."""
        tops = [*self._real_roots, *(self.outputs if os.path.isdir(path) else ())]
        return _is_visible_in(tops, path) and not os.path.islink(path)

    def is_unknown_name(self, path: str) -> bool:
        """Whether `path` leads to a shared file or an output on this machine, but not on donors.

        For example, it may pass through a symbolic link that donors do not have.
        """
        real, absolute = self.resolve(path), os.path.join(self.cwd, path)
        if not (real in self.versions or self.would_include(real) or self.is_output(real)):
            return False
        if self.rules.mirrors:
            return not links_along([absolute], self.cwd).keys() <= self.links.keys()
        tops = (*self._places.values(), *self._unresolved_outputs)
        return os.path.isabs(path) or not any(
            pathlib.Path(self.resolve(top), relative_path(absolute, top)) == pathlib.Path(real)
            for top in tops
        )

    def _nearby_links(self) -> dict[str, str]:
        """Finds symbolic links to shared files and outputs, so that donors can recreate them.

        It looks in likely places, such as the working folder. No donor can influence which ones.
        """
        tops = [*self._real_roots, *self.outputs]

        def is_relevant(path: str) -> bool:
            real = self.resolve(path)
            is_seen = _is_visible_in(tops if os.path.exists(real) else self.outputs, real)
            return is_seen or any(is_within(top, real) for top in tops)

        if not tops:
            return {}
        found = links_in([os.path.abspath(os.sep), self.cwd, *self._folders])
        usual = filter(os.path.isabs, (os.environ.get("PWD", ""), os.path.expanduser("~")))
        unnamed = (path for path in (*usual, *found) if path not in self._named_links)
        return links_along(filter(is_relevant, unnamed), self.cwd)

    def _layout(self) -> dict[str, Any]:
        layout: dict[str, Any] = {
            "folders": [self._on_donors(path) for path in self._folders],
            "outputs": [self._on_donors(path) for path in self._unresolved_outputs],
        }
        if self.rules.mirrors:
            moves = [place for place in self._places.items() if not self._is_in_place(*place)]
            layout.update(cwd=self.cwd, moves=moves)
        paths = [*self._real_roots, *self.outputs, *(self.versions or self._folders)]
        optional = {
            "links": list(self._named_links.items()),
            "aliases": [pair for pair in self.links.items() if pair[0] not in self._named_links],
            # Donors already follow the rules of Windows.
            "ignores": os.name != "nt" and ignored_differences(paths),
        }
        return {**layout, **{key: value for key, value in optional.items() if value}}

    def _is_in_place(self, name: str, path: Any) -> bool:
        return pathlib.Path(self.cwd, name) == pathlib.Path(path)

    def _on_donors(self, path: Any) -> str:
        absolute = os.path.abspath(path).replace(os.sep, "/")
        return absolute if self.rules.mirrors else relative_path(absolute, self.cwd)

    def _add(self, root: str, source: Any) -> None:
        for name, file in expand_folders({root: source}, self.links).items():
            if not isinstance(file, bytes):
                self.real_paths[name] = self.resolve(file)
                is_placed = root in self._places or self._is_in_place(name, file)
                if is_placed and any(is_within(str(file), top) for top in self._unresolved_outputs):
                    self.names_in_outputs.add(name)
                try:
                    self.versions[self.real_paths[name]] = _version_of(file)
                except FileNotFoundError:
                    continue
            self.files[name] = file


def _is_visible_in(tops: list[str], path: str) -> bool:
    rests = (path[len(top.rstrip(os.sep)) :] for top in tops if is_within(path, top))
    return any(f"{os.sep}." not in rest for rest in rests)


def _version_of(path: Any) -> tuple[int, ...]:
    found = os.stat(path)
    return found.st_size, found.st_mtime_ns, found.st_ino


def _as_paths(paths: Any) -> list[Any]:
    if isinstance(paths, (dict, bytes)):
        raise LullError("outputs= takes a list of folders or files.")
    return [paths] if isinstance(paths, (str, os.PathLike)) else list(paths)


def _shared_roots(shared: Any, mirrors: bool) -> dict[str, Any]:
    """Returns the files and folders of `shared=`, keyed by the names under which they are sent.

    The names are paths below the working folder, even for files that lie outside it.
    """
    if isinstance(shared, dict) or not mirrors:
        return files_by_name(shared)
    roots = {}
    for at, path in enumerate(_as_paths(shared)):
        name = relative_path(os.path.abspath(path), os.getcwd())
        is_outside = os.path.isabs(name) or name.split("/")[0] == ".."
        roots[f".lull/outside/{at}" if is_outside else name] = path
    return roots


def _folders_of(top: Any) -> list[str]:
    """Lists `top` if it is a folder, its non-hidden subfolders, and its nearest existing parent.

    Donors create these folders, because the job's code expects them to exist even if they are
    empty.
    """
    parents = [str(p) for p in pathlib.Path(os.path.abspath(top)).parents if p.is_dir()]
    folders = parents[:1]
    for folder, names, _ in os.walk(top):
        names[:] = sorted(name for name in names if name[0] != "." and name != JOURNAL_FOLDER)
        folders.append(folder)
    return folders
