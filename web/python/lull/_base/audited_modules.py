"""Tells which compiled modules open files only through Python, where audit hooks can see it."""

from __future__ import annotations

import re

from lull._base.modules import is_standard_module, is_standard_path

AUDITED_LIBRARY = re.compile(
    r"(numpy|pandas|scipy(?!\.(io\._fast|odr))|sklearn|statsmodels|skimage|matplotlib|contourpy"
    r"|kiwisolver|PIL|fontTools|markupsafe|regex|yaml|psutil|numba|llvmlite|pydantic_core|gmpy2)\b"
)
_UNAUDITED_STANDARD_MODULES = {"_curses", "_dbm", "_gdbm", "_tkinter", "winsound"}


def is_audited(module: str, file: str) -> bool:
    # The path is tested too, because Python 3.9 has no list of its standard modules.
    if is_standard_module(module) or is_standard_path(file):
        return module not in _UNAUDITED_STANDARD_MODULES
    return AUDITED_LIBRARY.match(module) is not None
