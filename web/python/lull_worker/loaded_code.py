"""Keeps an interpreter's code at what each call needs (lull/_jobs/job_code.py)."""

from __future__ import annotations

import sys
from typing import Callable

from lull._protocol.increments import CodeLoadError, Increment, increments_in
from lull_worker.placeholders import DonorLoader


class LoadedCode:
    """The job's own code has been loaded, and `load_own` does so again."""

    def __init__(self, loader: DonorLoader, load_own: Callable[[], None]) -> None:
        self._loader, self._load_own = loader, load_own
        self._loaded: list[Increment | None] = [None]
        self._failure: str | None = None
        """Of the last increment."""
        self._last_code: bytes | None = b""

    def is_current(self, code: bytes) -> bool:
        return code == self._last_code

    def discard(self) -> None:
        """Makes the next call load all of its code anew."""
        self._loader.reset()
        self._loaded, self._failure, self._last_code = [], None, None

    def require(self, code: bytes, on_change: Callable[[], None]) -> None:
        """Earlier calls of a pool also run with the later increments, which only add to theirs."""
        self._last_code, needed = None, increments_in(code)
        if any(one != other for one, other in zip(needed, self._loaded)):
            self.discard()
        if self._failure is not None and len(needed) >= len(self._loaded):
            raise CodeLoadError(self._failure)
        for increment in needed[len(self._loaded) :]:
            self._loaded.append(increment)
            try:
                self._load(increment)
                on_change()
            except BaseException as error:
                self._failure = f"Its code cannot be loaded: {type(error).__name__}: {error}"
                raise CodeLoadError(self._failure) from error
        self._last_code = code

    def _load(self, increment: Increment | None) -> None:
        if increment is None:
            return self._load_own()
        exec(increment.declaration, vars(sys.modules["job"]))
        self._loader.extend(increment.sources, increment.pickles, increment.first_lines)
