"""Provides the client for apps, which are programs that donors keep running to answer calls."""

from __future__ import annotations

import json
import os
import pathlib
import urllib.parse
from typing import Any

from lull._base.errors import LullError
from lull._base.secrets import Sensitive, load_secret, save_secret
from lull._front_ends.mapping import without_files
from lull._jobs.submit import with_uploads
from lull._transport.gateway import Gateway, current_gateway
from lull._transport.typed_json import dump_fields, load_typed, to_typed


class App:
    """A handle to an app, which is a program that donors keep running to answer calls.

    Only the app's owner may use methods other than `call` and `info`.
    """

    def __init__(self, id: str, credential: str | None = None) -> None:
        self.id = id
        self._gateway = current_gateway()
        self._path = f"/apps/{urllib.parse.quote(id, safe='')}"
        self._credential = Sensitive(credential or "")
        self._saved_credential = ""

    def __getstate__(self) -> dict[str, Any]:
        saved = save_secret(self._credential) if self._credential else self._saved_credential
        return {**vars(self), "_credential": "", "_saved_credential": saved}

    def __setstate__(self, state: dict[str, Any]) -> None:
        vars(self).update(state)
        # Pickles of 0.3.0 and earlier have the credential itself.
        if query := vars(self).pop("_query", None):
            self._credential = Sensitive(dict(urllib.parse.parse_qsl(query)).get("credential", ""))
            self._saved_credential = ""

    def __repr__(self) -> str:
        return f"<App {self.id}>"

    def call(self, value: Any) -> Any:
        """Sends `value` to the app, and returns the app's response.

        Raises `LullError` if the app throws an exception or cannot be reached.
        """
        body = json.dumps(to_typed(without_files(value), "The call")).encode()
        with self._gateway.open("POST", self._call_path(), body) as response:
            return load_typed(response.read())

    def info(self) -> Any:
        return self._gateway.request("GET", self._path)

    def upgrade(self, code: str | os.PathLike[str], **options: Any) -> int:
        """Replaces the app's code while it runs, and returns the new version number."""
        return int(self._post("upgrade", app_request(self._gateway, code, options))["version"])

    def configure(self, **settings: Any) -> None:
        self._post("configure", dump_fields(settings))

    def grant(self, name: str) -> str:
        """Returns a credential that lets `name` call an app whose `access` setting is "invited"."""
        return str(self._post("grant", json.dumps(name).encode()))

    def revoke(self, name: str) -> None:
        self._post("revoke", json.dumps(name).encode())

    def restart(self, **options: Any) -> None:
        """Restarts an app after half or more of the tabs that hold its state are permanently lost.

        The app continues from the most advanced log of calls that an online tab holds. If there is
        none, `fromSnapshot=True` lets it continue from the last known snapshot. A restart begins a
        new, numbered history of calls, and `history=n` switches back to an earlier one.
        """
        self._post("restart", dump_fields(options) if options else None)

    def end(self) -> None:
        self._post("end")

    def _call_path(self) -> str:
        saved = self._saved_credential
        if (credential := load_secret(saved) if saved else self._credential) is None:
            raise LullError(
                "This app was pickled without its credential. "
                "Set LULL_CREDENTIAL, or call lull.app(id, credential).",
                "refused",
            )
        query = {"form": "typed", **({"credential": credential} if credential else {})}
        return Sensitive(f"{self._path}/call?{urllib.parse.urlencode(query)}")

    def _post(self, action: str, body: bytes | None = None) -> Any:
        return self._gateway.request("POST", f"{self._path}/{action}", body)


def app_request(gateway: Gateway, code: str | os.PathLike[str], options: dict[str, Any]) -> bytes:
    if isinstance(code, os.PathLike):
        code = pathlib.Path(code).read_text(encoding="utf-8-sig")
    if not isinstance(code, str):
        raise LullError("An app is JavaScript or a compiled program; Python cannot be hosted.")
    return dump_fields(with_uploads(gateway, {**options, "code": code}))
