"""Decides which spellings of a file's name are equal, as the caller's file system does."""

from __future__ import annotations

import os
import unicodedata
from collections.abc import Collection
from typing import Callable


class NameRules:
    """Compares paths, ignoring case or Unicode form if the caller's file system does."""

    fold_file_system: Callable[[bool, bool], None]
    """Makes the donor's file system ignore case, Unicode form or both, as its two flags say.

    It is the function `foldNames` of file-journal.ts.
    """
    _ignored: Collection[str] = ()

    def ignore(self, differences: Collection[str]) -> None:
        self._ignored = differences
        self.fold_file_system("case" in differences, "form" in differences)

    def below(self, path: str, top: str) -> str | None:
        """Returns the path relative to `top`, with slashes, or None if it is not within `top`."""
        names, start = path.split(os.sep), top.rstrip(os.sep)
        depth = start.count(os.sep) + 1
        is_within = self._folded(os.sep.join(names[:depth])) == self._folded(start)
        return "/".join(names[depth:]) if is_within else None

    def _folded(self, path: str) -> str:
        path = unicodedata.normalize("NFD", path) if "form" in self._ignored else path
        return path.upper() if "case" in self._ignored else os.path.normcase(path)


name_rules = NameRules()
