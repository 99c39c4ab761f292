"""Adds a remedy to an exception that a local run would probably not have raised."""

from __future__ import annotations

import contextlib
import sys
import traceback
from collections.abc import Iterator

from lull_worker.notices import for_submitter

_NARROW_INTEGERS = (
    "donors run a 32-bit Python, so sizes must be below 2**31. "
    "For larger values in an array, create it with dtype=np.int64."
)
_NARROW_INDEXES = (
    "on donors, compiled code takes indexes of 32 bits. Convert yours in the function with "
    ".astype(np.intp), or create the object that holds them there."
)
_FILES_NOTE = (
    "Lull: donors have only the job's shared files, and the folders of its outputs. If the code "
    'needs this one, use shared=["{}"] or --shared, or outputs= or --outputs to write there. In '
    "lull.map, a string with an absolute path also needs mirror=True."
)
_PAGE_FILES_NOTE = (
    "Lull: donors have only the job's shared files. To read this file, share it under this path. "
    "To write it, create its folder first, with os.makedirs."
)
# By the class of an exception and a part of its message.
_EXPLANATIONS = {
    (OverflowError, "convert to C "): _NARROW_INTEGERS,
    (OverflowError, "out of bounds for int32"): _NARROW_INTEGERS,
    (TypeError, "to dtype('int32') according to the rule 'safe'"): _NARROW_INDEXES,
    (ValueError, "but got 'long long'"): _NARROW_INDEXES,
    (ValueError, " is read-only"): "if this is a memory map, donors have only a copy, so writes to "
    "it would be lost. Return the values instead.",
    (RuntimeError, "start new thread"): "donors cannot start threads. Use a loop in the function.",
    (ImportError, "_multiprocessing"): "donors have no processes, managers or shared memory.",
    (ImportError, "_posixshmem"): "donors have no shared memory. Pass and return plain values.",
}


def add_error_notes(error: BaseException, is_call: bool = False) -> list[str]:
    """Also returns them, for reports that have no traceback."""
    notes: list[str] = []
    # Nothing here may replace the error, which can be of any class, such as a frozen one.
    with contextlib.suppress(Exception):
        notes = [*_platform_notes(error), *_missing_package_notes(error)]
        # A call's exception comes with its effects, so the client knows which files it lacked.
        if isinstance(error, FileNotFoundError) and not is_call:
            note = for_submitter(_FILES_NOTE, _PAGE_FILES_NOTE)
            notes.append(note.format(error.filename or "..."))
        for note in notes:
            if note not in getattr(error, "__notes__", ()):
                error.add_note(note)
    return notes


def is_out_of_memory(error: BaseException) -> bool:
    """Whether an error is a MemoryError, even one that a library has wrapped in its own."""
    return any(isinstance(link, MemoryError) for link in _exception_chain(error))


def _platform_notes(error: BaseException) -> Iterator[str]:
    for (cls, text), explanation in _EXPLANATIONS.items():
        if isinstance(error, cls) and text in str(error):
            yield f"Lull: {explanation}"
    for link in _exception_chain(error):
        files = [frame.f_code.co_filename for frame, _ in traceback.walk_tb(link.__traceback__)]
        if type(link) is NameError and files[-1:] == ["<string>"]:
            yield (
                "Lull: a global that only a formula or another string names may not be sent. "
                f"Name it in the function's code too, as in `_ = {link.name}`."
            )


def _missing_package_notes(error: BaseException) -> Iterator[str]:
    """Libraries often replace the error of an optional import with one of their own."""
    files = (frame.f_code.co_filename for frame, _ in traceback.walk_tb(error.__traceback__))
    if not isinstance(error, ImportError) or not any("/site-packages/" in file for file in files):
        return
    for link in _exception_chain(error):
        name = link.name if isinstance(link, ModuleNotFoundError) else None
        if name and "." not in name and name not in sys.stdlib_module_names:
            yield (
                f"Lull: {name} was not sent with the job. Add `import {name}` inside your "
                "function. If the site lacks it, also add its wheel to the job's packages."
            )
            return


def _exception_chain(error: BaseException | None) -> Iterator[BaseException]:
    seen = set()
    while error is not None and id(error) not in seen:
        seen.add(id(error))
        yield error
        error = error.__context__ if error.__cause__ is None else error.__cause__
