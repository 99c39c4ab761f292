"""Finds the gateway that the user started, or starts one that belongs to this process alone."""

from __future__ import annotations

import atexit
import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
import urllib.parse
from typing import Any

from lull._base.errors import LullError
from lull._base.secrets import Sensitive, config_folder

_START_TIMEOUT_SECONDS = 90
_ENTRY_SCRIPT = "web/terminal/lull.mjs"


def advertised_gateway(folder: pathlib.Path | None = None) -> str | None:
    try:
        line = ((folder or config_folder()) / "gateway").read_text()
    except OSError:
        return None
    return Sensitive(line.strip().partition("=")[2]) if line.endswith("\n") else None


def start_gateway(site: str, is_named: bool, is_local: bool) -> str:
    """Returns its address. It exits when this process closes its standard input.

    Unless the user has named the site, the gateway computes on this machine if none is running.
    """
    command, settings = _lull_command()
    if not command:
        raise _start_failure(_missing_software(site), site)
    print("lull: starting the gateway", file=sys.stderr)
    # A settings folder of its own keeps its address from other programs, which may outlive it.
    folder = pathlib.Path(tempfile.mkdtemp(prefix="lull-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    identity = os.environ.get("LULL_IDENTITY") or str(config_folder() / "identity")
    flags = ["--local"] if is_local else []
    with open(folder / "log", "wb") as log:
        child = subprocess.Popen(
            [*command, "gateway", "--attached", "--identity", identity, *flags],
            # An invite link is a secret, and other users can read command lines.
            env={
                **command_environment(settings),
                "XDG_CONFIG_HOME": str(folder),
                "LULL_URL": site if is_named else "",
            },
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            stderr=log,
            **_shielded_from_ctrl_c(),
        )
    assert child.stdin is not None
    atexit.register(child.stdin.close)
    deadline = time.monotonic() + _START_TIMEOUT_SECONDS
    while child.poll() is None:
        if address := advertised_gateway(folder / "lull"):
            return address
        if time.monotonic() > deadline:
            child.stdin.close()
            raise _start_failure(f"it was not ready after {_START_TIMEOUT_SECONDS} s", site)
        time.sleep(0.01)
    output = (folder / "log").read_text(errors="replace").splitlines()
    messages = [line.removeprefix("lull: ") for line in output if line.startswith("lull: ")]
    if not messages and (settings or not _find_program("node")):
        raise _start_failure(_missing_software(site), site)
    raise _start_failure((messages or output or ["it exited"])[-1].rstrip("."), site)


def command_environment(settings: dict[str, str]) -> dict[str, str]:
    """The command is a script, which searches for Node in turn."""
    path = os.pathsep.join(_program_folders())
    return {**os.environ, **settings, "PATH": path, "NoDefaultCurrentDirectoryInExePath": "1"}


def _shielded_from_ctrl_c() -> dict[str, Any]:
    """Options of Popen. After Ctrl-C, the gateway is still needed to cancel the job."""
    if sys.platform == "win32":
        return {"creationflags": subprocess.CREATE_NEW_PROCESS_GROUP}
    return {"start_new_session": True}


def _program_folders() -> list[str]:
    """The PATH without the working folder, where donors' files may lie."""
    return [folder for folder in os.get_exec_path() if os.path.normpath(folder) != "."]


def _find_program(name: str) -> str | None:
    """On Windows, shutil.which would try the working folder first, and accept a lull.py."""
    names = (f"{name}.exe", f"{name}.cmd") if sys.platform == "win32" else (name,)
    paths = (os.path.join(folder, file) for file in names for folder in _program_folders())
    return next((path for path in paths if os.path.isfile(path) and os.access(path, os.X_OK)), None)


def _lull_command() -> tuple[list[str], dict[str, str]]:
    """With the environment variables that it needs. Empty if there is none to try."""
    if installed := _find_program("lull"):
        return [installed], {}
    # npx finds these too, but takes longer to start than the gateway itself.
    if (node := _find_program("node")) and (script := _installed_script()):
        return [node, str(script)], {}
    if npx := _find_program("npx"):
        # It must not look for this name in the registry.
        return [npx, "--no", "lull"], {"npm_config_offline": "true"}
    return [], {}


def _installed_script() -> pathlib.Path | None:
    """In the npm project around the working folder, or around this file and its environment.

    Donors can write neither node_modules nor package.json.
    """
    for start in (pathlib.Path.cwd(), pathlib.Path(__file__).absolute().parent):
        for folder in (start, *start.parents):
            if os.path.isfile(script := folder / "node_modules/lull" / _ENTRY_SCRIPT):
                return script
            if os.path.isfile(folder / "package.json"):
                if _is_clone(folder):
                    return folder / _ENTRY_SCRIPT
                break
    return None


def _is_clone(folder: pathlib.Path) -> bool:
    try:
        name = json.loads((folder / "package.json").read_bytes())["name"]
    except (OSError, ValueError, LookupError):
        return False
    return name == "lull" and os.path.isfile(folder / _ENTRY_SCRIPT)


def _missing_software(site: str) -> str:
    parts = urllib.parse.urlsplit(site)
    origin = f"{parts.scheme}://{parts.netloc}"
    install = (
        "run these commands in this folder:\n"
        f"  package=$(npm pack --quiet --allow-remote=all {origin}/lull.tgz) &&\n"
        '  npm install --ignore-scripts "./$package"\n'
        "On Windows, or if your site has another address or a self-signed certificate, "
        "follow its /examples page instead"
    )
    if _find_program("node"):
        return f"Lull's npm package is not installed. To install it, {install}"
    return (
        f"Node is not installed. Get version 22.12 or later from https://nodejs.org, and {install}"
    )


def _start_failure(cause: str, site: str) -> LullError:
    url = "<your invite link>" if "#" in site else site
    return LullError(
        f"Could not start a gateway: {cause}.\n"
        f'Or run this where Lull is installed, and leave it open: npx lull gateway --url "{url}"',
        "unreachable",
    )
