"""Finds this user's running `lull share`, as web/client/node/shared-site.ts does."""

from __future__ import annotations

import json
import socket
import urllib.parse
from typing import NamedTuple

from lull._base.secrets import Sensitive, config_folder

_CONNECT_TIMEOUT_SECONDS = 2


class SharedSite(NamedTuple):
    """The address and invite link of the site that `lull share` is serving."""

    origin: str
    link: Sensitive
    certificate: str | None
    """The fingerprint of the site's certificate, if that is self-signed."""


def find_shared_site() -> SharedSite | None:
    """Returns the site that this user's `lull share` is serving, or None.

    `lull share` records its address in a file, which stays behind if the process is killed. The
    address is therefore used only if its port accepts a connection.
    """
    try:
        site = json.loads((config_folder() / "shared-site.json").read_bytes())
        url = urllib.parse.urlsplit(site["link"])
        port = url.port or (443 if url.scheme == "https" else 80)
        socket.create_connection((url.hostname, port), _CONNECT_TIMEOUT_SECONDS).close()
    except (OSError, ValueError, LookupError, TypeError):
        return None
    origin = f"{url.scheme}://{url.netloc}"
    return SharedSite(origin, Sensitive(site["link"]), site.get("certificate"))
