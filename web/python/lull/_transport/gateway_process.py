"""Finds or starts a gateway, the helper process that connects Python to Lull's site.

A script uses either a gateway that the user has started, or a private one that it starts itself.
"""

from __future__ import annotations

import atexit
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
from lull._transport.command import command_environment, find_command, missing_command

_START_TIMEOUT_SECONDS = 90


def advertised_gateway(folder: pathlib.Path | None = None) -> str | None:
    try:
        line = ((folder or config_folder()) / "gateway").read_text()
    except OSError:
        return None
    return Sensitive(line.strip().partition("=")[2]) if line.endswith("\n") else None


def start_gateway(site: str, is_named: bool, is_local: bool, certificate: str | None = None) -> str:
    """Starts a gateway, the helper process that connects to the site, and returns its address.

    The gateway exits when this process closes the gateway's standard input. If the user has not
    named a site and none is running, the gateway runs jobs on this machine.
    """
    if not (command := find_command()):
        raise _start_failure(_missing_command_advice(site))
    print("lull: starting the gateway", file=sys.stderr)
    # Its own settings folder hides the gateway's address from programs that may outlive it.
    folder = pathlib.Path(tempfile.mkdtemp(prefix="lull-"))
    atexit.register(shutil.rmtree, folder, ignore_errors=True)
    identity = os.environ.get("LULL_IDENTITY") or str(config_folder() / "identity")
    flags = ["--local"] if is_local else []
    with open(folder / "log", "wb") as log:
        child = subprocess.Popen(
            [*command.words, "gateway", "--attached", "--identity", identity, *flags],
            # An invite link is a secret, and other users can read command lines.
            env={
                **command_environment(),
                "XDG_CONFIG_HOME": str(folder),
                "LULL_URL": site if is_named else "",
                **({"LULL_CERTIFICATE": certificate} if certificate else {}),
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
            raise _start_failure(f"it was not ready after {_START_TIMEOUT_SECONDS} s")
        time.sleep(0.01)
    output = (folder / "log").read_text(errors="replace").splitlines()
    messages = [line.removeprefix("lull: ") for line in output if line.startswith("lull: ")]
    if not messages and command.is_guess:
        raise _start_failure(_missing_command_advice(site))
    raise _start_failure((messages or output or ["it exited"])[-1].rstrip("."))


def _shielded_from_ctrl_c() -> dict[str, Any]:
    """Returns the options of `Popen` that keep Ctrl-C from reaching the new process.

    That process connects the script to the site, and is still needed to cancel the job.
    """
    if sys.platform == "win32":
        return {"creationflags": subprocess.CREATE_NEW_PROCESS_GROUP}
    return {"start_new_session": True}


def _missing_command_advice(site: str) -> str:
    parts = urllib.parse.urlsplit(site)
    url = "<your invite link>" if "#" in site else site
    return (
        f"{missing_command(f'{parts.scheme}://{parts.netloc}')}.\n"
        f'Or run lull gateway --url "{url}" where Lull is installed, and leave it open'
    )


def _start_failure(cause: str) -> LullError:
    return LullError(f"Could not start a gateway: {cause}.", "unreachable")
