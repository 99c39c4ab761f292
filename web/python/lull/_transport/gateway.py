"""Finds or starts a gateway that serves the right site, and sends HTTP requests to it.

A gateway is the process (`lull gateway`) that connects a program to a Lull network.
"""

from __future__ import annotations

import base64
import contextlib
import hashlib
import http.client
import json
import os
import re
import sys
import threading
import urllib.parse
from collections.abc import Iterable
from typing import Any

from lull._base.errors import PACKAGE, LullError, notify
from lull._base.interruptible import InterruptibleConnection
from lull._base.secrets import Sensitive, load_secret, save_secret
from lull._base.unknown_names import notice_near_misses
from lull._transport.command import check_version
from lull._transport.gateway_process import advertised_gateway, start_gateway
from lull._transport.shared_site import find_shared_site

_JSON = "application/json"
_ACCEPT = "application/vnd.lull.attachments, application/*;q=0.5"
_PROBE_TIMEOUT_SECONDS = 60
_EMBEDDED_NOTICE = "No site is named or running, so this machine computes alone."


class DefaultSite(str):
    """The type of `lull.site` when the user has not set it, in which case any gateway will do."""


class Gateway:
    def __init__(self, site: str, network: str | None = None, saved_link: str = "") -> None:
        """Creates a client for the helper process that talks to `site`, but does not connect."""
        self._site = site if isinstance(site, DefaultSite) else Sensitive(site)
        # A pickle has a private network's digest and a reference to its link, but never its key.
        self._network = network or _network_digest(site)
        self._saved_link = saved_link
        self._lock = threading.Lock()
        self._address: str | None = None
        self._info: dict[str, Any] = {}

    def __reduce__(self) -> tuple[Any, ...]:
        """Pickles the gateway without secrets, so that jobs and apps can go to another process.

        That process makes its own connection.
        """
        site = re.sub(r"#.*|(?<=//)[^/#]*@", "", str(self._site))
        if self._network is None:
            return Gateway, (self._site if isinstance(self._site, DefaultSite) else site,)
        return Gateway, (site, self._network, self._saved_link or save_secret(self._site))

    @property
    def is_connected(self) -> bool:
        return self._address is not None

    def connect(self, needs_site: bool = False) -> None:
        """With `needs_site`, it never falls back to a browser that computes on this machine."""
        self._connect(needs_site=needs_site)

    def post_briefly(self, path: str, body: bytes | None, seconds: float) -> None:
        """Sends a POST request with a timeout of `seconds`, and never starts a gateway.

        It is meant for work that can continue without the gateway.
        """
        try:
            _send(self._address or "", "POST", path, body, timeout=seconds).close()
        except (OSError, http.client.HTTPException) as error:
            raise LullError(f"Lost the connection to the gateway: {error}", "unreachable") from None

    def origin(self) -> str:
        """Returns the origin of the site's URL, which contains no key or password."""
        self._connect()
        return str(self._info["site"])

    def reports(self, fact: str) -> bool:
        """Whether the gateway's description of itself has this flag, such as "embedded"."""
        self._connect()
        return bool(self._info.get(fact))

    def is_private(self) -> bool:
        """Whether all donors are either the user's own cores or invited to a private network."""
        return self.reports("embedded") or self.reports("network")

    def is_temporary(self) -> bool:
        """Whether the site, with all its jobs, ends with this process."""
        return self.reports("embedded") and self.reports("attached")

    def request(
        self, method: str, path: str, body: bytes | Iterable[bytes] | None = None, type: str = _JSON
    ) -> Any:
        with self.open(method, path, body, type) as response:
            return json.loads(response.read())

    def open(
        self, method: str, path: str, body: bytes | Iterable[bytes] | None = None, type: str = _JSON
    ) -> http.client.HTTPResponse:
        address = self._connect()
        try:
            try:
                return _send(address, method, path, body, type)
            except ConnectionRefusedError:
                # Nothing was sent, so the request is safe to repeat.
                return _send(self._connect(instead_of=address), method, path, body, type)
        except (OSError, http.client.HTTPException) as error:
            raise LullError(f"Lost the connection to the gateway: {error}", "unreachable") from None

    def put(self, data: bytes, name: str) -> Any:
        path = f"/objects?name={urllib.parse.quote(name)}"
        return self.request("POST", path, data, "application/octet-stream")

    def uploads(self) -> list[str]:
        """Returns a description of each upload in progress, without connecting to a gateway first.

        The list is empty if no gateway is connected.
        """
        with contextlib.suppress(LullError):
            return [] if self._address is None else list(self.request("GET", "/uploads"))
        return []

    def python_versions(self) -> list[str]:
        """Returns the versions of the site's Python and packages, cached from the first request."""
        self._connect()
        if "pythonVersions" not in self._info:
            self._info["pythonVersions"] = self.request("GET", "/python-versions")
        return list(self._info["pythonVersions"])

    def sole_copies(self) -> list[str]:
        """Returns the ids of the jobs and files of which the gateway has the only copy.

        It never starts a gateway to find out.
        """
        if self._address is None:
            return []
        try:
            with _send(self._address, "GET", "/sole-copies", timeout=_PROBE_TIMEOUT_SECONDS) as got:
                found = json.loads(got.read())
        except (LullError, OSError, http.client.HTTPException):
            return []
        return [*found["jobs"], *found["files"]]

    def _connect(self, instead_of: str | None = None, needs_site: bool = False) -> str:
        with self._lock:
            if self._address is None or self._address == instead_of:
                address, info = self._find(needs_site)
                check_version("The gateway", info.get("version", "0.6.0 or earlier"), info["site"])
                self._address, self._info = address, info
                if self._info.get("embedded"):
                    notify(_EMBEDDED_NOTICE)
            return self._address

    def _find(self, needs_site: bool) -> tuple[str, dict[str, Any]]:
        address: str | None
        if address := Sensitive(os.environ.get("LULL_GATEWAY", "")):
            info = _probe(address)
            if not self._is_served_by(info):
                raise LullError(
                    f"The gateway in LULL_GATEWAY (for {info['site']}) does not serve the site or "
                    "private network in lull.site. Unset one of the two.",
                    "refused",
                )
            return address, info
        shared = find_shared_site()
        if shared and isinstance(self._site, DefaultSite) and not self._info:
            # The choice is permanent, so that work never moves from this site to a public network.
            self._site, self._network = shared.link, _network_digest(shared.link)
            notify(f'Using the site of "lull share" at {shared.origin}.')
        if address := advertised_gateway():
            with contextlib.suppress(LullError):
                info = _probe(address)
                if self._is_served_by(info) and not info.get("attached"):
                    return address, info
        if self._info and not _serves(self._info, self._site, self._network, exactly=True):
            # A new gateway would silently move the work to another site or network.
            raise LullError(
                f"The gateway for {self._info['site']} has stopped. Start it again.", "unreachable"
            )
        is_named = needs_site or not isinstance(self._site, DefaultSite)
        certificate = shared.certificate if shared and shared.link == self._link() else None
        address = start_gateway(self._link(), is_named, sys.modules[PACKAGE].local, certificate)
        return address, _probe(address)

    def _link(self) -> str:
        """Returns the site's address, or the invite link if the network is private.

        It raises if that link is unavailable, as the bare address would lead to the public network.
        """
        if not self._saved_link:
            return self._site
        link = load_secret(self._saved_link) or current_gateway()._site
        if _network_digest(link) != self._network:
            raise LullError(
                f"This was pickled in a private network at {self._site}, without its key. "
                "Set LULL_URL or lull.site to the invite link.",
                "refused",
            )
        return link

    def _is_served_by(self, info: dict[str, Any]) -> bool:
        is_default = isinstance(self._site, DefaultSite)
        return is_default or _serves(info, self._site, self._network, exactly=False)


_gateways: dict[tuple[Any, ...], Gateway] = {}
# A private link without its key gets a digest that no gateway has, and a new gateway refuses it.
_PRIVATE_LINK = r"#join=([0-9a-f]*)|#j|[?&]private(?!.*#join=)"
# A typo in one of these names is an error. For example, LULL_URL may hold an invite link, without
# which jobs would go to a public network.
_PROTECTIVE_VARIABLES = ("LULL_URL",)
_CLIENT_VARIABLES = (*_PROTECTIVE_VARIABLES, "LULL_GATEWAY", "LULL_IDENTITY", "LULL_CERTIFICATE")


def current_gateway() -> Gateway:
    """Returns the `Gateway` for the current value of `lull.site`, which may change between jobs."""
    notice_near_misses(os.environ, _CLIENT_VARIABLES, "variable", _PROTECTIVE_VARIABLES)
    site = sys.modules[PACKAGE].site
    if isinstance(site, DefaultSite):
        attributes = dict(vars(sys.modules[PACKAGE]))
        assigned = [name for name, value in attributes.items() if type(value) is str]
        notice_near_misses(assigned, ["site"], "setting", ["site"])
        site = os.environ.get("LULL_URL") or site
    return _gateways.setdefault((site, type(site), os.environ.get("LULL_GATEWAY")), Gateway(site))


def _serves(info: dict[str, Any], site: str, network: str | None, exactly: bool) -> bool:
    """Whether a running gateway, described by `info`, is connected to this site and network."""
    # Unless `exactly` is set, a bare address also matches a gateway that has an invite link.
    is_same_network = info.get("network") == network or not (network or exactly)
    return is_same_network and _origin(info["site"]) == _origin(site)


def _origin(url: str) -> tuple[str, str | None, int]:
    parts = urllib.parse.urlsplit(url)
    host = "localhost" if parts.hostname in ("127.0.0.1", "::1") else parts.hostname
    return parts.scheme, host, parts.port or (443 if parts.scheme == "https" else 80)


def _network_digest(url: str) -> str | None:
    invite = re.search(_PRIVATE_LINK, urllib.parse.unquote(url).lower())
    return hashlib.sha256(f"gateway {invite[1]}".encode()).hexdigest() if invite else None


def _probe(address: str) -> dict[str, Any]:
    try:
        with _send(address, "GET", "/", timeout=_PROBE_TIMEOUT_SECONDS) as response:
            info: dict[str, Any] = json.loads(response.read())
            return {**info, "site": info["site"]}
    except (OSError, http.client.HTTPException, ValueError, KeyError) as error:
        raise LullError(f"The gateway does not respond: {error}", "unreachable") from None


def _connection_to(address: str, timeout: float | None) -> http.client.HTTPConnection:
    parts = urllib.parse.urlsplit(address)
    try:
        port = parts.port or 80
    except ValueError:
        # The original message would quote the text in the port's place, which may be the token.
        raise ValueError("its address has an invalid port") from None
    connect = InterruptibleConnection if sys.platform == "win32" else http.client.HTTPConnection
    return connect(parts.hostname or "", port, timeout)


def _headers_for(address: str, type: str | None) -> dict[str, str]:
    parts = urllib.parse.urlsplit(address)
    token = base64.b64encode(f"{parts.username}:{parts.password}".encode()).decode()
    headers = {"Authorization": f"Basic {token}", "Accept": _ACCEPT, "Connection": "close"}
    return headers if type is None else {**headers, "Content-Type": type}


def _send(
    address: str,
    method: str,
    path: str,
    body: bytes | Iterable[bytes] | None = None,
    type: str = _JSON,
    timeout: float | None = None,
) -> http.client.HTTPResponse:
    connection = _connection_to(address, timeout)
    connection.request(method, path, body, _headers_for(address, None if body is None else type))
    response = connection.getresponse()
    if response.status >= 400:
        with response:
            error = json.loads(response.read())
        raise LullError(error["message"], error["code"])
    return response
