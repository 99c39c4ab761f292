"""Draws progress bars in terminals and notebooks."""

from __future__ import annotations

import html
import shutil
import sys
from typing import Any

_BAR_CHARACTERS = 24


def _text_bar(fraction: float | None, text: str) -> str:
    if fraction is None:
        return text
    return f"{'#' * int(_BAR_CHARACTERS * fraction):.<{_BAR_CHARACTERS}} {text}"


class TerminalBar:
    def __init__(self) -> None:
        self._width = 0

    def draw(self, fraction: float | None, text: str) -> None:
        # A line that wraps cannot be overwritten, and the text says more than the bar.
        width = shutil.get_terminal_size().columns - 1
        line = _text_bar(fraction, text)
        line = line if len(line) <= width else text[:width]
        print(f"\r{line.ljust(self._width)}", end="", file=sys.stderr, flush=True)
        self._width = len(line)

    def clear(self) -> None:
        if self._width:
            print(f"\r{' ' * self._width}\r", end="", file=sys.stderr, flush=True)
            self._width = 0


class NotebookBar:
    """A progress bar in a notebook output that is updated in place.

    Unlike a widget, it needs no extension.
    """

    def __init__(self) -> None:
        self._handle: Any = None

    def draw(self, fraction: float | None, text: str) -> None:
        value = "" if fraction is None else f' value="{fraction:.4f}"'
        markup = f'<progress{value} max="1"></progress> {html.escape(text)}'
        self._show({"text/html": markup, "text/plain": _text_bar(fraction, text)})

    def clear(self) -> None:
        if self._handle is not None:
            self._show({"text/html": "", "text/plain": ""})

    def _show(self, data: dict[str, str]) -> None:
        if self._handle is None:
            self._handle = sys.modules["IPython.display"].display(data, raw=True, display_id=True)
        else:
            self._handle.update(data, raw=True)


def progress_bar() -> TerminalBar | NotebookBar | None:
    """Returns a progress bar for the notebook or terminal, or None if stderr is redirected."""
    ipython = sys.modules.get("IPython")
    has_kernel = ipython is not None and hasattr(ipython.get_ipython(), "kernel")
    # Spyder's console has a kernel, but cannot update an output.
    if has_kernel and "spyder_kernels" not in sys.modules:
        return NotebookBar()
    return TerminalBar() if has_kernel or sys.stderr.isatty() else None
