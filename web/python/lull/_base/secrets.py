"""Keeps network keys, tokens and credentials out of what users print, save and pass on."""

from __future__ import annotations

import contextlib
import hashlib
import os
import pathlib
import re
import tempfile

# The same secrets are redacted by web/client/sdk/redact.ts.
_SECRET = re.compile(
    r"((?:join|team|control)(?:=|%3d)|lullkey_)[0-9a-f]{16,}"
    r"|(\blull:)[\w-]{32}(?![\w-])|(://)[^/\s]+(?=@)",
    re.IGNORECASE,
)
_pickled_secrets: dict[str, str] = {}


def redact(text: str) -> str:
    return _SECRET.sub(r"\1\2\3***", text)


class Sensitive(str):
    """A string whose `repr` hides secrets, for debuggers and tracebacks that show variables."""

    def __repr__(self) -> str:
        return repr(redact(str(self)))


def config_folder() -> pathlib.Path:
    base = os.environ.get("XDG_CONFIG_HOME") or os.environ.get("APPDATA")
    return pathlib.Path(base or pathlib.Path.home() / ".config", "lull")


def save_secret(secret: str) -> str:
    """Saves a secret in the user's configuration folder, and returns a reference to it.

    Pickles store the reference instead of the secret. Only this user's processes can resolve it.
    """
    reference = _reference_to(secret)
    _pickled_secrets[reference] = secret
    folder = config_folder() / "keys"
    # A read-only home must not keep results from being saved.
    with contextlib.suppress(OSError):
        if not (folder / reference).exists():
            folder.mkdir(0o700, parents=True, exist_ok=True)
            with tempfile.NamedTemporaryFile(dir=folder, delete=False) as file:
                file.write(secret.encode())
            os.replace(file.name, folder / reference)
    return reference


def load_secret(reference: str) -> Sensitive | None:
    secret = _pickled_secrets.get(reference, os.environ.get("LULL_CREDENTIAL", ""))
    with contextlib.suppress(OSError):
        secret = (config_folder() / "keys" / reference).read_text(encoding="utf-8")
    return Sensitive(secret) if _reference_to(secret) == reference else None


def _reference_to(secret: str) -> str:
    return hashlib.sha256(f"pickle {secret}".encode()).hexdigest()
