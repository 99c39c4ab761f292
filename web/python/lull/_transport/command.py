"""Finds the `lull` command, and checks that it has this client's version."""

from __future__ import annotations

import json
import os
import pathlib
import signal
import subprocess
import sys
from typing import NamedTuple, NoReturn

from lull._base.errors import PACKAGE, LullError
from lull._base.version import VERSION
from lull._transport.programs import find_programs, path_folders
from lull._transport.runtimes import find_deno, find_node, runtime_install_command

_NPM_SCRIPT = "web/terminal/lull.mjs"
_THIS_FILE = pathlib.Path(__file__).absolute()
# This script exists only in the wheel, and not in a clone of the repository.
_WHEEL_SCRIPT = _THIS_FILE.parent.parent / "_command/terminal/main.js"
_WHEEL_NAME = f"lull-{VERSION.split()[0]}-py3-none-any.whl"
_LINUX_CERTIFICATE_FILES = (
    "/etc/ssl/certs/ca-certificates.crt",
    "/etc/pki/tls/certs/ca-bundle.crt",
)


class LullCommand(NamedTuple):
    """The program and first arguments that start Lull's command line."""

    words: list[str]
    is_guess: bool = False
    """Whether the command goes through npx, and so may fail because Lull is not installed."""


def find_command() -> LullCommand | None:
    """Returns the command that starts Lull's command line, or None if there is none.

    The npm package's command can do more than the one in this package, so it is preferred unless
    it has another version. Raises if there is neither Node nor Deno to run this package's.
    """
    installed = _installed_command()
    if __name__ != PACKAGE and _WHEEL_SCRIPT.is_file():
        return installed if installed and version_of(installed) == VERSION else _own_command()
    if not installed and (npx := next(find_programs("npx", path_folders()), None)):
        # npx must not look for this name in the registry.
        return LullCommand([npx, "--no", "--offline", "lull"], is_guess=True)
    return installed


def version_of(command: LullCommand) -> str:
    """Returns the version of a command line, or "" if it does not start."""
    # Without "--", npx would print its own version.
    words = [*command.words, *["--"] * command.is_guess, "--version"]
    ran = subprocess.run(words, input="", capture_output=True, text=True, env=command_environment())
    return ran.stdout.strip() if ran.returncode == 0 else ""


def check_version(subject: str, version: str, site: str = "https://lull.example") -> None:
    """Raises unless `subject`, a gateway or a command line, has this client's version."""
    if version == VERSION:
        return
    copy = f"\nAlso replace this lull.py with {site}/lull.py." if __name__ == PACKAGE else ""
    raise LullError(
        f"{subject} is Lull {version}, but this client is Lull {VERSION}. Install your site's "
        "version, which has both, and restart any running gateway:\n"
        f'  pip install --force-reinstall "lull[deno] @ {site}/{_WHEEL_NAME}"{copy}',
        "refused",
    )


def _installed_command() -> LullCommand | None:
    for installed in find_programs("lull", path_folders()):
        # A wheel's `lull` would come back here, so a package accepts only npm's link or batch file.
        if __name__ == PACKAGE or os.path.realpath(installed).lower().endswith((".mjs", ".cmd")):
            return LullCommand([installed])
    # npx finds this script too, but takes longer to start than the gateway itself.
    if (script := _npm_script()) and (node := find_node()):
        return LullCommand([node, str(script)])
    return None


def _own_command() -> LullCommand:
    if runtime := [node] if (node := find_node()) else find_deno():
        return LullCommand([*runtime, str(_WHEEL_SCRIPT)])
    raise LullError(
        "Lull needs Deno, or Node 22.12 or later, and found neither. To install one, run:\n"
        f"  {runtime_install_command()}",
        "unreachable",
    )


def command_environment() -> dict[str, str]:
    """Returns the environment variables with which to run Lull's command line."""
    return {
        **_system_certificate_settings(),
        **os.environ,
        # The command may be a script that searches for Node in turn, so the working folder is kept
        # out of that search.
        "PATH": os.pathsep.join(path_folders()),
        "NoDefaultCurrentDirectoryInExePath": "1",
        "DENO_NO_UPDATE_CHECK": "1",
    }


def _system_certificate_settings() -> dict[str, str]:
    """Returns the environment variables that make Node and Deno trust the system's certificates.

    Unlike browsers, they trust only their own lists of authorities by default.
    """
    settings = {"NODE_USE_SYSTEM_CA": "1", "DENO_TLS_CA_STORE": "mozilla,system"}
    # Node before 22.19 ignores NODE_USE_SYSTEM_CA.
    files = (os.environ.get("SSL_CERT_FILE", ""), *_LINUX_CERTIFICATE_FILES)
    file = next(filter(os.path.isfile, files), None)
    return settings if file is None else {**settings, "NODE_EXTRA_CA_CERTS": file}


def missing_command(site: str) -> str:
    """Returns advice on installing the command line. `site` is an origin, or a placeholder."""
    return (
        "this copy of Lull has no command line. Install the one from your site, which has it:\n"
        f'  pip install "lull[deno] @ {site}/{_WHEEL_NAME}"\n'
        "If your site has another address or a self-signed certificate, follow its /examples page"
    )


def run_command() -> NoReturn:
    """Runs the command line with this process's arguments. This is the wheel's `lull` program."""
    try:
        command = find_command()
        # npx might find this very program.
        if command is None or command.is_guess:
            raise LullError(missing_command("https://lull.example") + ".")
    except LullError as error:
        sys.exit(f"lull: {error}")
    words = [*command.words, *sys.argv[1:]]
    # Python jobs take their packages from this environment.
    environment = {"PYTHON": sys.executable, **command_environment()}
    if sys.platform == "win32":
        # Windows cannot replace a process. Ctrl-C reaches both, and the command must handle it.
        signal.signal(signal.SIGINT, lambda *_: None)
        sys.exit(subprocess.call(words, env=environment))
    os.execve(words[0], words, environment)


def _npm_script() -> pathlib.Path | None:
    """Finds the `lull` command in an npm project around the working folder or this file."""
    # The script can be trusted, because donors can write neither node_modules nor package.json.
    for start in (pathlib.Path.cwd(), _THIS_FILE.parent):
        for folder in (start, *start.parents):
            if os.path.isfile(script := folder / "node_modules/lull" / _NPM_SCRIPT):
                return script
            if os.path.isfile(folder / "package.json"):
                if _is_clone(folder):
                    return folder / _NPM_SCRIPT
                break
    return None


def _is_clone(folder: pathlib.Path) -> bool:
    try:
        name = json.loads((folder / "package.json").read_bytes())["name"]
    except (OSError, ValueError, LookupError):
        return False
    return name == "lull" and os.path.isfile(folder / _NPM_SCRIPT)
