"""Downloads the wheels that packages publish for Pyodide, using pip and its settings.

Installers do not record which index a package came from, and anyone can publish under a private
package's name. So a download is accepted only if it can be verified against the installed files.
"""

from __future__ import annotations

import hashlib
import importlib.metadata
import importlib.util
import io
import os
import pathlib
import re
import shutil
import subprocess
import sys
import sysconfig
import tempfile
import urllib.parse
import zipfile
from collections.abc import Iterable, Mapping
from typing import NamedTuple

from lull._base.secrets import redact

DONOR_PYTHON, DONOR_PLATFORM = "3.14", "pyemscripten_2026_0_wasm32"
COMPILED_FILE = re.compile(r"\.(so(\.\d+)*|pyd|dll|dylib)$")

_DONOR_OPTIONS = (f"--python-version={DONOR_PYTHON}", f"--platform={DONOR_PLATFORM}")
_PIP_OPTIONS = (
    # A source archive would run code during the download.
    "--only-binary=:all:",
    "--no-deps",
    "--no-input",
    "--disable-pip-version-check",
    "--retries=1",
    "--timeout=15",
    "--dest=.",
    "--log=log",
)
_UV_VARIABLES = {
    "PIP_INDEX_URL": ("UV_DEFAULT_INDEX", "UV_INDEX_URL"),
    "PIP_EXTRA_INDEX_URL": ("UV_INDEX", "UV_EXTRA_INDEX_URL"),
}
_FOUND_LINK = re.compile(r"Found link (\S+)/(\S+\.whl)(#\w+=\w+)?(?: \(from (\S+)\))?")


class WheelError(Exception):
    """Raised when a package has no usable wheel for donors, with the reason as its message.

    `is_final` says that the index was read and has no such wheel, so retrying is pointless.
    """

    def __init__(self, reason: str, is_final: bool = False) -> None:
        super().__init__(reason)
        self.is_final = is_final


class _Download(NamedTuple):
    name: str
    data: bytes
    sources: set[str]
    """The index pages and folders that offer exactly this file."""

    def files(self) -> dict[str, bytes]:
        """Returns the files that the wheel installs in site-packages, without its metadata."""
        skipped = re.compile(r"^[^/]+\.(dist-info|data/(data|headers|scripts))/|/$")
        with zipfile.ZipFile(io.BytesIO(self.data)) as archive:
            names = [name for name in archive.namelist() if not skipped.search(name)]
            return {re.sub(r"^[^/]+\.data/\w+/", "", name): archive.read(name) for name in names}


def published_wheel(
    distribution: importlib.metadata.Distribution, installed: list[str]
) -> tuple[str, bytes]:
    """Downloads and verifies a package's wheel for Pyodide, and returns its file name and content.

    `installed` lists the package's installed files. Raises `WheelError` if there is no wheel that
    can be trusted.
    """
    # conda marks all its packages as installed from a folder.
    is_from_conda = "conda" in (distribution.read_text("INSTALLER") or "")
    if distribution.read_text("direct_url.json") and not is_from_conda:
        raise WheelError("it was installed from a folder or a URL, not from an index")
    root = pathlib.Path(str(distribution.locate_file("")))
    requirement = f"{distribution.metadata['Name']}=={distribution.version}"
    wheel = _download(requirement, _DONOR_OPTIONS)
    files = wheel.files()
    plain = {name: data for name, data in files.items() if not COMPILED_FILE.search(name)}
    modules = [name for name in installed if name.endswith(".py")]
    has_same_source = _is_installed_at(root, plain, modules) and any(plain[m] for m in modules)
    # conda builds its own binaries, so no index has them.
    if has_same_source and (is_from_conda or plain == files):
        return wheel.name, wheel.data

    # Compiled code cannot be compared, so its publisher must also offer the installed build.
    tags = re.findall(r"^Tag: \S+-(\S+)", distribution.read_text("WHEEL") or "", re.MULTILINE)
    platforms = [f"--platform={platform}" for tag in tags for platform in tag.split(".")]
    binaries = [name for name in installed if COMPILED_FILE.search(name)]
    try:
        native = _download(requirement, platforms)
    except WheelError as error:
        raise WheelError(f"{wheel.name} cannot be compared with your build ({error})") from None
    has_same_publisher = bool(native.sources & wheel.sources)
    if not has_same_publisher or not _is_installed_at(root, native.files(), binaries):
        raise WheelError(f"{wheel.name} may be a stranger's package of the same name")
    return wheel.name, wheel.data


def _is_installed_at(root: pathlib.Path, files: Mapping[str, bytes], required: list[str]) -> bool:
    """Whether a downloaded wheel's `files` equal those installed under `root`.

    The wheel must also have every file in `required`. Line endings are ignored, because they may
    differ in builds for Windows.
    """
    return files.keys() >= set(required) and all(
        (root / name).is_file() and (root / name).read_bytes().splitlines() == data.splitlines()
        for name, data in files.items()
    )


def _pip_command() -> list[str]:
    """Returns the command that runs pip.

    uv's environments have no pip, but Python bundles a wheel of pip that runs without installation.
    """
    if importlib.util.find_spec("pip"):
        return [sys.executable, "-m", "pip"]
    bundled = pathlib.Path(sysconfig.get_path("stdlib"), "ensurepip", "_bundled")
    # Linux distributions move pip's wheel to `WHEEL_PKG_DIR`.
    for folder in filter(None, (bundled, sysconfig.get_config_var("WHEEL_PKG_DIR"))):
        if wheel := max(pathlib.Path(folder).glob("pip-*.whl"), default=None):
            return [sys.executable, str(wheel / "pip")]
    if uv := shutil.which(os.environ.get("UV", "uv")):
        return [uv, "tool", "run", "--quiet", "pip"]
    raise WheelError("this environment has neither pip nor uv")


def _pip_environment() -> dict[str, str]:
    """Returns the environment variables with which to run pip.

    They give pip the indexes from uv's variables, unless the matching pip variables are set.
    """
    indexes = {}
    for variable, uv_variables in _UV_VARIABLES.items():
        if urls := next(filter(None, map(os.environ.get, uv_variables)), None):
            # uv lets a name precede each address.
            indexes[variable] = re.sub(r"(?<!\S)[\w.-]+=", "", urls)
    return {**indexes, **os.environ}


def _download(requirement: str, options: Iterable[str]) -> _Download:
    command = [*_pip_command(), "download", *_PIP_OPTIONS, *options, "--", requirement]
    env = _pip_environment()
    with tempfile.TemporaryDirectory() as folder:
        # In an empty folder, no file of the user's can shadow pip's modules.
        pip = subprocess.run(
            command, cwd=folder, env=env, stdin=subprocess.DEVNULL, capture_output=True
        )
        log_file = pathlib.Path(folder, "log")
        log = log_file.read_text("utf-8", "replace") if log_file.exists() else ""
        path = next(pathlib.Path(folder).glob("*.whl"), None)
        if path is None or pip.returncode != 0:
            raise _pip_failure(pip.stderr.decode(errors="replace"), log)
        data = path.read_bytes()
        return _Download(path.name, data, _sources_in(log, path.name, data))


def _sources_in(log: str, file: str, data: bytes) -> set[str]:
    """Returns the indexes that offer a downloaded file, which only pip's log reveals.

    If several indexes list the file's name, only those that give the hash of `data` count.
    """
    hashes = {
        page or folder: fragment
        for folder, name, fragment, page in _FOUND_LINK.findall(log)
        if urllib.parse.unquote(name) == file
    }
    expected = f"#sha256={hashlib.sha256(data).hexdigest()}"
    return {source for source in hashes if len(hashes) == 1 or hashes[source] == expected}


def _pip_failure(stderr: str, log: str) -> WheelError:
    """Returns a `WheelError` that explains why pip failed.

    It consults the log, since pip ends with "No matching distribution" even if it could not read
    the index.
    """
    unread = re.findall(r"Could not fetch URL \S+ (?!404).*", log)
    message = (unread or stderr.strip().splitlines() or ["it failed"])[-1].removeprefix("ERROR: ")
    is_final = message.startswith("No matching distribution") and "Fetched page http" in log
    return WheelError(f"pip: {redact(message)[:300]}", is_final)
