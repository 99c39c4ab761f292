"""Gives text files the default encoding and the line ends of the caller's machine."""

from __future__ import annotations

import builtins
import io
import locale
import os
import sys
from io import TextIOWrapper
from typing import Any


def use_text_defaults(default_encoding: str, line_end: str) -> None:
    class TextFile(TextIOWrapper):
        """Python's own cannot write CRLF and also read all kinds of line end."""

        def __init__(
            self,
            buffer: Any,
            encoding: str | None = None,
            errors: str | None = None,
            newline: str | None = None,
            *args: Any,
            **kwargs: Any,
        ) -> None:
            chosen = default_encoding if encoding in (None, "locale") else encoding
            super().__init__(buffer, chosen, errors, newline, *args, **kwargs)
            self._line_end = line_end if newline is None else "\n"

        def write(self, text: str) -> int:
            super().write(text.replace("\n", self._line_end) if isinstance(text, str) else text)
            return len(text)

    plain_open: Any = open

    def open_file(
        file: Any,
        mode: str = "r",
        buffering: int = -1,
        encoding: str | None = None,
        errors: str | None = None,
        newline: str | None = None,
        *args: Any,
        **kwargs: Any,
    ) -> Any:
        opened = plain_open(file, mode, buffering, encoding, errors, newline, *args, **kwargs)
        if not isinstance(opened, TextIOWrapper):
            return opened
        is_line_buffered = opened.line_buffering
        text = TextFile(opened.detach(), encoding, errors, newline, is_line_buffered)
        vars(text)["mode"] = mode
        return text

    def text_encoding(encoding: str | None, _stacklevel: int = 2) -> str:
        return default_encoding if encoding is None else encoding

    replacement = staticmethod(open_file)
    vars(builtins)["open"] = replacement
    vars(io).update(open=replacement, TextIOWrapper=TextFile, text_encoding=text_encoding)
    vars(os)["linesep"] = line_end
    vars(locale)["getencoding"] = lambda: default_encoding
    vars(locale)["getpreferredencoding"] = lambda do_setlocale=True: default_encoding
    # NumPy is imported before any job, and keeps the function for `loadtxt` and `savetxt`.
    if openers := getattr(sys.modules.get("numpy.lib._datasource"), "_file_openers", None):
        openers._file_openers[None] = open_file
