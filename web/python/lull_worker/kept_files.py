"""Returns the files that each item writes in its working folder, for a job with `keepFiles`."""

from __future__ import annotations

import gc
import os
import pathlib
import sys
from typing import Any

from lull_worker.call_files import CallFiles
from lull_worker.effect_recorder import EffectRecorder, ResultWithEffects
from lull_worker.notices import log_once

_WORKING_FOLDER = "."
"""No output has this name, so readers know by it that the submitter has named none."""
_CACHE_FOLDERS = ("__pycache__", "joblib")
_NOT_RETURNED_NOTICE = "Lull: {} is not returned, because {}."


class FileKeeper(EffectRecorder):
    """Undoes what an item has written, so that no result depends on the donor's earlier items."""

    def __init__(self, files: CallFiles) -> None:
        super().__init__(files)
        self._folder = pathlib.Path.cwd()
        self._from_load: dict[str, bytes] = {}
        """The files that the code wrote as it loaded, which every item starts from."""
        self._figures_from_load: set[Any] = set()

    @property
    def has_written_outputs(self) -> bool:
        return any(map(_is_kept, self._files.changed_paths()))

    def end_initializer(self) -> None:
        self._from_load = {path: self._read(path) for path in self._take_paths()}
        self._figures_from_load = set(_open_figures())

    def end_call(self, value: Any) -> Any:
        written = [(0, path, data, False) for path, data in self._take_contents()]
        for path in self._from_load.keys() - {path for _, path, *_ in written}:
            _explain(path, "no item has written it. Write it inside `run`")
        effects = {"written": written, "outputs": [_WORKING_FOLDER]}
        return ResultWithEffects(value, effects) if written else value

    def abandon_call(self) -> None:
        self._take_contents()

    def _take_contents(self) -> list[tuple[str, bytes]]:
        # The next item would otherwise draw over this one's plot.
        for figure in set(_open_figures()) - self._figures_from_load:
            sys.modules["matplotlib._pylab_helpers"].Gcf.destroy_fig(figure)
        contents = [(path, self._read(path)) for path in self._take_paths()]
        for path, _ in contents:
            if path in self._from_load:
                (self._folder / path).write_bytes(self._from_load[path])
            else:
                (self._folder / path).unlink()
        return contents

    def _take_paths(self) -> list[str]:
        if self._files.open_paths():
            # Only the collector closes a file that a cycle refers to.
            gc.collect()
        paths = []
        for path in self._files.end().left_behind:
            if _is_outside(path):
                _explain(path, "it is outside the working folder. Use a relative path")
            elif not _is_kept(path) or (self._folder / path).is_symlink():
                continue
            elif path in self._files.open_paths():
                _explain(path, "it is still open. Close it before `run` returns")
            elif path in self._files.created_paths or path in self._from_load:
                paths.append(path)
            else:
                _explain(path, "it was there before the item began. Write under another name")
        return paths

    def _read(self, path: str) -> bytes:
        return (self._folder / path).read_bytes()


def _is_outside(path: str) -> bool:
    return os.path.isabs(path) or path.startswith("../")


def _is_kept(path: str) -> bool:
    names = path.split("/")
    is_cache = any(name.startswith(".") or name in _CACHE_FOLDERS for name in names)
    return not is_cache and not _is_outside(path)


def _explain(path: str, reason: str) -> None:
    log_once(_NOT_RETURNED_NOTICE.format(path, reason))


def _open_figures() -> list[Any]:
    helpers = sys.modules.get("matplotlib._pylab_helpers")
    return [one.canvas.figure for one in helpers.Gcf.get_all_fig_managers()] if helpers else []
