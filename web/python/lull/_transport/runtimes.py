"""Finds Node or Deno to run the `lull` command, or suggests a command that installs one."""

from __future__ import annotations

import importlib.util
import os
import re
import shlex
import subprocess
import sys
import sysconfig

from lull._transport.programs import find_programs, path_folders

_DENO_VERSION_MIN = (2, 9)
# These flags keep Deno from loading the working folder's settings, or code from the network.
_DENO_FLAGS = (
    "--allow-all",
    "--no-config",
    "--no-lock",
    "--no-remote",
    "--node-modules-dir=manual",
)
_VERSION_TIMEOUT_SECONDS = 30


def find_node() -> str | None:
    """Returns the path of a Node that satisfies `engines` in package.json, or None."""
    for path in find_programs("node", _runtime_folders()):
        version = _runtime_version(path)
        if (20, 19) <= version < (21, 0) or version >= (22, 12):
            return path
    return None


def find_deno() -> list[str] | None:
    """Returns the command that runs a script on a recent enough Deno, or None."""
    for path in find_programs("deno", _runtime_folders()):
        if _runtime_version(path) >= _DENO_VERSION_MIN:
            return [path, "run", *_DENO_FLAGS]
    return None


def runtime_install_command() -> str:
    # PyPI has no Deno for Windows on ARM or for Alpine.
    if sysconfig.get_platform() == "win-arm64":
        return "winget install OpenJS.NodeJS.LTS"
    if os.path.exists("/etc/alpine-release"):
        return "apk add nodejs"
    # Deno's wheel asks for Python 3.10, but its program needs none.
    is_too_old = sys.version_info < (3, 10)
    # uv creates environments without pip.
    if importlib.util.find_spec("pip"):
        words = [sys.executable, "-m", "pip", "install", "--upgrade"]
        words += ["--ignore-requires-python"] if is_too_old else []
    else:
        words = ["uv", "pip", "install", "--upgrade", "--python", sys.executable]
        words += ["--python-version", "3.10"] if is_too_old else []
    join = subprocess.list2cmdline if sys.platform == "win32" else shlex.join
    return join([*words, "deno"])


def _runtime_folders() -> list[str]:
    """Returns the folders to search for Node and Deno: the PATH, and conda's and pip's folders.

    The latter are missing from the PATH if the Python environment has not been activated.
    """
    user_scheme = f"{os.name}_user"
    if sys.platform == "darwin" and sysconfig.get_config_var("PYTHONFRAMEWORK"):
        user_scheme = "osx_framework_user"
    beside_python = [
        sysconfig.get_path("scripts"),
        os.path.dirname(sys.executable),
        sysconfig.get_path("scripts", user_scheme),
    ]
    return list(dict.fromkeys(filter(None, [*path_folders(), *beside_python])))


def _runtime_version(program: str) -> tuple[int, ...]:
    """Returns the major and minor version of Node or Deno.

    The tuple is empty if the program does not run, such as a version manager's unused shim.
    """
    try:
        output = subprocess.run(
            [program, "--version"],
            stdin=subprocess.DEVNULL,
            capture_output=True,
            timeout=_VERSION_TIMEOUT_SECONDS,
        ).stdout
    except (OSError, subprocess.TimeoutExpired):
        return ()
    found = re.match(rb"(?:v|deno )(\d+)\.(\d+)", output)
    return (int(found[1]), int(found[2])) if found else ()
