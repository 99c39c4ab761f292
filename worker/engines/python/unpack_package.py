"""Unpacks a wheel as Pyodide does, but lets install-packages.ts create the files, which is much quicker."""

from collections.abc import Callable
from functools import partial
from pathlib import Path
from tempfile import NamedTemporaryFile
from typing import Any
from zipfile import ZipFile

from pyodide._package_loader import install_datafiles, should_load_dynlib
from pyodide.ffi import to_js

# Python's memory never shrinks, so a large file must not be in it whole.
CHUNK_BYTES = 2**18


def unpack_package(content: Any, file_name: str, folder: str, write: Callable[..., None]) -> Any:
    """Returns the paths of its compiled libraries."""
    with NamedTemporaryFile() as file:
        content._into_file(file)
        with ZipFile(file) as archive:
            entries = [entry for entry in archive.infolist() if not entry.filename.startswith("/") and ".." not in entry.filename]
            for entry in entries:
                with archive.open(entry) as source:
                    write(entry.filename, *map(to_js, iter(partial(source.read, CHUNK_BYTES), b"")))
            if file_name.endswith(".whl"):
                install_datafiles(file_name.rpartition("/")[2], archive, Path(folder))
    names = [entry.filename for entry in entries if ".so" in entry.filename]
    return to_js([str(Path(folder, name)) for name in names if should_load_dynlib(name)])
