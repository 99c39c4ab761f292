"""Downloads the builds for Pyodide that packages publish, through pip and its settings."""

from __future__ import annotations

import functools
import pathlib
import subprocess
import sys
import tempfile

DONOR_PYTHON, DONOR_PLATFORM = "3.14", "pyemscripten_2026_0_wasm32"

_PIP_OPTIONS = (
    f"--python-version={DONOR_PYTHON}",
    f"--platform={DONOR_PLATFORM}",
    # A source archive would run code during the download.
    "--only-binary=:all:",
    "--no-deps",
    "--no-input",
    "--disable-pip-version-check",
    "--retries=1",
    "--timeout=15",
)


@functools.cache
def published_wheel(name: str, version: str) -> tuple[str, bytes] | None:
    """Its file name and content. None if there is none, or if pip or its index is unavailable."""
    with tempfile.TemporaryDirectory() as folder:
        download = ["-m", "pip", "download", *_PIP_OPTIONS, "--", f"{name}=={version}"]
        # In an empty folder, no file of the user's can shadow pip's modules.
        subprocess.run(
            [sys.executable, *download], cwd=folder, stdin=subprocess.DEVNULL, capture_output=True
        )
        path = next(pathlib.Path(folder).glob("*.whl"), None)
        return None if path is None else (path.name, path.read_bytes())
